using System.Security.Cryptography;
using System.Text;
using Akka.Event;
using Google.Protobuf;
using HyperToken.Overlay;
using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Wire.Messages;
using HyperToken.Storage;

namespace HyperToken.Relay.Rooms;

/// <summary>
/// Stores the room state that outlives its last member, in one file per room. Files are replaced atomically, so a crash leaves either the
/// old or the new version. A file holds <see cref="Magic"/>, the SHA-256 of the rest, and a <c>RoomWrites</c> of <c>relay.proto</c>.
/// </summary>
internal sealed class RoomFileStore(string path, RoomArchive archive, ILoggingAdapter log) : IRoomFolder
{
    private const string Extension = ".room";

    /// <summary>The files that the listing could not read. The archive asks for them only after the listing has ended.</summary>
    private readonly HashSet<string> _unlisted = [];
    private Task<string[]> _saving = Task.FromResult<string[]>([]);
    private Task<List<(string, KeptState)>>? _listing;
    private bool _isFailing;
    private bool _isUnreadable;
    private volatile bool _isStopped;

    private static ReadOnlySpan<byte> Magic => "hypertoken-room 1\n"u8;

    /// <summary>Creates the folder if it is missing. Only its owner may read it, because a room's code grants access to the room.</summary>
    public static void Prepare(string path)
    {
        if (OperatingSystem.IsWindows())
            Directory.CreateDirectory(path);
        else
            Directory.CreateDirectory(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    /// <summary>Starts to list the stored rooms. That reads every file, so the relay serves its clients meanwhile.</summary>
    public Task Open(Instant now)
    {
        archive.Use(this);
        var files = FindFiles();
        return _listing = Task.Run(() => List(files, now));
    }

    public bool TryRead(string code, out RoomWrites? state)
    {
        _isUnreadable = !TryRead(Path.Combine(path, NameOf(code)), warnsOfDisk: !_isUnreadable, out state);
        if (!_isUnreadable && _listing is null)
            _unlisted.Remove(NameOf(code));

        return !_isUnreadable;
    }

    public bool IsUnlisted(string code) => _unlisted.Count > 0 && _unlisted.Contains(NameOf(code));

    /// <summary>Reports finished work, and starts to save the changed rooms, unless a save is in progress.</summary>
    public void SaveSoon(Instant now)
    {
        if (_listing is { IsCompleted: true } listing)
        {
            _listing = null;
            archive.OnListed(listing.GetAwaiter().GetResult());
        }

        if (!_saving.IsCompleted)
            return;

        archive.EndSave(_saving.GetAwaiter().GetResult(), now);
        var copies = archive.BeginSave(now);
        _saving = copies is [] ? Task.FromResult<string[]>([]) : Task.Run(() => Save(copies));
    }

    /// <summary>Saves the changed rooms for the last time. Failures are only logged.</summary>
    public void Close(Instant now)
    {
        _saving.Wait();
        SaveSoon(now);
        _isStopped = true;
        _saving.Wait();
    }

    private static string NameOf(string code) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(code)).AsSpan(0, 16)) + Extension;

    private static RoomWrites Read(ReadOnlySpan<byte> bytes)
    {
        if (!bytes.StartsWith(Magic))
            throw new InvalidDataException("Its line ends were converted, or it is not a room's file, or it has a later version.");

        var rest = bytes[Magic.Length..];
        return rest.Length >= SHA256.HashSizeInBytes && rest.StartsWith(SHA256.HashData(rest[SHA256.HashSizeInBytes..]))
            ? RoomWrites.Parser.ParseFrom(rest[SHA256.HashSizeInBytes..])
            : throw new InvalidDataException("It is damaged.");
    }

    private static void Write(string file, RoomWrites copy)
    {
        var bytes = copy.ToByteArray();
        AtomicFile.Write(file, [.. Magic, .. SHA256.HashData(bytes), .. bytes], isPrivate: true);
    }

    private string[] FindFiles()
    {
        try
        {
            foreach (var draft in Directory.GetFiles(path, $"*{Extension}.*{AtomicFile.TemporaryExtension}"))
                File.Delete(draft);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            log.Debug("Unfinished files of rooms cannot be deleted: {Cause}", exception.Message);
        }

        try
        {
            return Directory.GetFiles(path, $"*{Extension}");
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            log.Warning("The folder {Folder} for the state of rooms cannot be used: {Cause}", path, exception.Message);
            return [];
        }
    }

    private List<(string, KeptState)> List(string[] files, Instant now)
    {
        var rooms = new List<(string, KeptState)>();
        foreach (var file in files.TakeWhile(_ => !_isStopped))
        {
            if (!TryRead(file, warnsOfDisk: true, out var state))
                _unlisted.Add(Path.GetFileName(file));
            else if (state is not null)
                rooms.Add((state.Room, KeptState.Of(state, now)));
        }

        return rooms;
    }

    private bool TryRead(string file, bool warnsOfDisk, out RoomWrites? state)
    {
        state = null;
        try
        {
            var copy = Read(File.ReadAllBytes(file));

            // Nothing would ever replace or delete a misnamed file, so its state would come back at each start.
            state = Path.GetFileName(file) == NameOf(copy.Room)
                ? copy
                : throw new InvalidDataException($"It is a copy. To use it, stop the relay and name it {NameOf(copy.Room)}.");
            return true;
        }
        catch (IOException missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            return true;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            var isDamaged = exception is InvalidDataException or InvalidProtocolBufferException;
            if (isDamaged || warnsOfDisk)
                log.Warning("The state in {File} is not used: {Cause}", file, exception.Message);

            return isDamaged;
        }
    }

    /// <returns>The codes of the rooms to retry.</returns>
    private string[] Save((string Code, RoomWrites? Copy)[] copies)
    {
        var failed = new List<string>();
        foreach (var (code, copy) in copies)
        {
            var file = Path.Combine(path, NameOf(code));
            try
            {
                if (copy is not null)
                    Write(file, copy);
                else if (File.Exists(file))
                    File.Delete(file);
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                if (!_isFailing && failed.Count == 0)
                    log.Warning(
                        "The state of rooms cannot be stored in {Folder}; the relay keeps trying: {Cause}", path, exception.Message);

                failed.Add(code);
            }
        }

        _isFailing = failed.Count > 0;
        return [.. failed];
    }
}
