using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using HyperToken.Rooms.Wire;
using HyperToken.Storage;

namespace HyperToken.Relay.Rooms;

/// <summary>
/// The names and formats in a folder for rooms. A file holds a line with its kind and version, the SHA-256 of the rest, and a message of
/// <c>relay.proto</c>. Files are replaced atomically, so a crash leaves either the old or the new version.
/// </summary>
internal sealed class RoomFiles(string folder)
{
    private const string Extension = ".room", EndsName = "ended-rooms.bin", RemovalsName = "removed-users.bin";
    private const string SetAsideName = "set-aside";

    /// <summary>The damaged files that could not be set aside yet, as on a full disk.</summary>
    private readonly ConcurrentDictionary<string, bool> _damaged = [];

    public string Folder => folder;

    public string EndsPath => Path.Combine(folder, EndsName);

    public string RemovalsPath => Path.Combine(folder, RemovalsName);

    public string SetAsideFolder => Path.Combine(folder, SetAsideName);

    private static ReadOnlySpan<byte> RoomMagic => "hypertoken-room 1\n"u8;

    private static ReadOnlySpan<byte> EndsMagic => "hypertoken-ends 1\n"u8;

    private static ReadOnlySpan<byte> RemovalsMagic => "hypertoken-removals 1\n"u8;

    /// <summary>Creates the folder if it is missing. Only its owner may read it, because a room's code grants access to the room.</summary>
    /// <exception cref="IOException">Others have access to the folder, and may need it.</exception>
    public static void Prepare(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path);
            return;
        }

        var folder = Directory.CreateDirectory(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        if (PrivateFiles.IsOpenToOthers(path) && HasOtherUse(folder))
            throw new IOException($"Others can read {path}, which is not only for rooms. If they need not, run 'chmod 700 {path}'.");
    }

    /// <summary>Whether an exception says that the disk has failed, or that a file is damaged.</summary>
    public static bool IsFailure(Exception exception) => exception is IOException or UnauthorizedAccessException or InvalidDataException;

    public static bool IsDamage(Exception exception) => exception is InvalidDataException or InvalidProtocolBufferException;

    /// <summary>The name begins with the digits of <c>RoomEnds.IdOf</c>.</summary>
    public static string NameOf(string code) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(code)).AsSpan(0, 16)) + Extension;

    public static RoomWrites ReadRoom(string path) => RoomWrites.Parser.ParseFrom(ContentOf(File.ReadAllBytes(path), RoomMagic));

    public static RoomEndList ReadEnds(string path) => RoomEndList.Parser.ParseFrom(ContentOf(File.ReadAllBytes(path), EndsMagic));

    public static UserRemovalList ReadRemovals(string path) =>
        UserRemovalList.Parser.ParseFrom(ContentOf(File.ReadAllBytes(path), RemovalsMagic));

    public string PathOf(string code) => Path.Combine(folder, NameOf(code));

    public string[] ListRooms() => Directory.GetFiles(folder, $"*{Extension}");

    /// <remarks>The caller flushes the folder.</remarks>
    public void Write(RoomWrites state) => Write(PathOf(state.Room), RoomMagic, state);

    /// <inheritdoc cref="Write(RoomWrites)"/>
    public void Write(RoomEndList ends) => Write(EndsPath, EndsMagic, ends);

    /// <inheritdoc cref="Write(RoomWrites)"/>
    public void Write(UserRemovalList removals) => Write(RemovalsPath, RemovalsMagic, removals);

    /// <summary>Moves a file to where no relay reads or replaces it, and returns its new path. Equal files take one place.</summary>
    public string SetAside(string path)
    {
        var digest = Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(path)).AsSpan(0, 4));
        var target = Path.Combine(SetAsideFolder, $"{Path.GetFileName(path)}.{digest}");
        Prepare(SetAsideFolder);
        FileRename.Move(path, target, overwrite: true);
        return target;
    }

    /// <summary>Returns null if the disk fails. The file is then set aside before it is replaced.</summary>
    public string? TrySetAsideDamaged(string path)
    {
        try
        {
            return SetAside(path);
        }
        catch (Exception failure) when (IsFailure(failure))
        {
            _damaged[path] = true;
            return null;
        }
    }

    public void DeleteSetAside(IReadOnlyCollection<ulong> rooms)
    {
        const int IdDigits = 16;
        if (rooms.Count == 0)
            return;

        var ids = rooms.Select(room => $"{room:x16}").ToHashSet();
        foreach (var path in _damaged.Keys.Concat(Directory.Exists(SetAsideFolder) ? Directory.GetFiles(SetAsideFolder) : []))
        {
            if (Path.GetFileName(path) is { Length: > IdDigits } name && ids.Contains(name[..IdDigits]))
                File.Delete(path);
        }
    }

    /// <summary>Deletes the temporary files that a crash has left.</summary>
    public void DeleteUnfinished()
    {
        foreach (var name in (string[])[$"*{Extension}", EndsName, RemovalsName])
            Array.ForEach(Directory.GetFiles(folder, $"{name}.*{AtomicFile.TemporaryExtension}"), File.Delete);
    }

    public void Flush()
    {
        if (Directory.Exists(SetAsideFolder))
            DiskFlush.FlushFolder(SetAsideFolder);

        DiskFlush.FlushFolder(folder);
    }

    /// <summary>A relay makes its folder private, which must not happen to one such as /tmp or /var/lib.</summary>
    private static bool HasOtherUse(DirectoryInfo folder) => folder.UnixFileMode.HasFlag(UnixFileMode.StickyBit)
        || folder.EnumerateDirectories().Any(each => each.Name is not (['.', ..] or SetAsideName or "lost+found"));

    private static ReadOnlySpan<byte> ContentOf(ReadOnlySpan<byte> bytes, ReadOnlySpan<byte> magic)
    {
        if (!bytes.StartsWith(magic))
            throw new InvalidDataException("Its line ends were converted, or no relay has written it, or it has a later version.");

        var rest = bytes[magic.Length..];
        return rest.Length >= SHA256.HashSizeInBytes && rest.StartsWith(SHA256.HashData(rest[SHA256.HashSizeInBytes..]))
            ? rest[SHA256.HashSizeInBytes..]
            : throw new InvalidDataException("It is damaged.");
    }

    private void Write(string path, ReadOnlySpan<byte> magic, IMessage message)
    {
        if (_damaged.ContainsKey(path) && File.Exists(path))
            SetAside(path);

        _damaged.TryRemove(path, out _);
        var bytes = message.ToByteArray();
        AtomicFile.WriteInBatch(path, [.. magic, .. SHA256.HashData(bytes), .. bytes], isPrivate: true, overwrite: true);
    }
}
