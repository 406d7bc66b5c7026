using System.Security.Cryptography;
using System.Text;
using Akka.Event;
using Google.Protobuf;
using HyperToken.Overlay;
using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Relay.Rooms;

/// <summary>
/// Stores the room state that outlives its last member, in one file per room. Files are replaced atomically, so a crash leaves either the
/// old or the new version. A file holds <see cref="Magic"/>, the SHA-256 of the rest, and a <c>RoomWrites</c> of <c>relay.proto</c>.
/// </summary>
internal sealed class RoomFileStore(string path, RoomList rooms, RoomSnapshots snapshots, ILoggingAdapter log)
{
    private const string Extension = ".room";

    private Task<string[]> _saving = Task.FromResult<string[]>([]);
    private bool _isFailing;

    private static ReadOnlySpan<byte> Magic => "hypertoken-room 1\n"u8;

    /// <summary>Creates the folder if it is missing. Only its owner may read it, because a room's code grants access to the room.</summary>
    public static void Prepare(string path)
    {
        if (OperatingSystem.IsWindows())
            Directory.CreateDirectory(path);
        else
            Directory.CreateDirectory(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    /// <summary>
    /// Restores the stored rooms. Their retention time restarts, because no clock reliably tells how long the relay was down.
    /// </summary>
    public void Load(Instant now)
    {
        try
        {
            foreach (var file in Directory.GetFiles(path, $"*{Extension}"))
                Load(file, now);
            foreach (var draft in Directory.GetFiles(path, $"*{Extension}.*{AtomicFile.TemporaryExtension}"))
                File.Delete(draft);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            log.Warning("The folder {Folder} for the state of rooms cannot be used: {Cause}", path, exception.Message);
        }

        // Turns on change tracking only now, so that the restored rooms do not count as unsaved.
        rooms.UnsavedCodes = [];
    }

    /// <summary>Starts to save the changed rooms, unless a save is in progress.</summary>
    public void SaveSoon(Instant now)
    {
        if (!_saving.IsCompleted)
            return;

        var unsaved = rooms.UnsavedCodes!;
        var failedLastTime = _saving.GetAwaiter().GetResult();
        unsaved.UnionWith(failedLastTime);
        if (unsaved.Count == 0)
            return;

        // With no limit on the size of a part, a snapshot has exactly one. A null copy deletes the room's file.
        var copies = unsaved.Select(code =>
            (code, rooms.Find(code) is { IsRetained: true } room ? RoomSnapshots.Of(room, int.MaxValue, now).Single() : null)).ToArray();
        unsaved.Clear();
        _saving = Task.Run(() => Save(copies));
    }

    /// <summary>Saves the changed rooms before it returns. Failures are only logged.</summary>
    public void SaveNow(Instant now)
    {
        _saving.Wait();
        SaveSoon(now);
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

    private void Load(string file, Instant now)
    {
        try
        {
            var copy = Read(File.ReadAllBytes(file));

            // Nothing would ever replace or delete a misnamed file, so its state would come back at each start.
            if (Path.GetFileName(file) != NameOf(copy.Room))
                throw new InvalidDataException($"It is a copy. To use it, stop the relay and name it {NameOf(copy.Room)}.");

            copy.LeftMs = copy.KeepMs;
            snapshots.Merge(copy, now);
            var taken = rooms.Find(copy.Room)?.State.Entries.Count ?? 0;
            if (taken < copy.Entries.Count)
            {
                log.Warning(
                    "Only {Taken} of {Count} keys in {File} fit into hypertoken.relay.room.memory. The next write there loses the others",
                    taken, copy.Entries.Count, file);
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            log.Warning("The state in {File} is not used: {Cause}", file, exception.Message);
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
