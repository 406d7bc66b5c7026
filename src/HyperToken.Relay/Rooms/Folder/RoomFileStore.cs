using Akka.Event;
using HyperToken.Common;
using HyperToken.Overlay;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Rooms.Relaying;
using HyperToken.Rooms.Wire;
using HyperToken.Storage;

namespace HyperToken.Relay.Rooms;

/// <summary>
/// Gives a relay its folder for the room states that outlive their last members. It reads files, and schedules the saves.
/// </summary>
internal sealed class RoomFileStore : IRoomFolder
{
    /// <summary>The archive remembers each room that it has looked for, until a listing succeeds.</summary>
    private const int MaxReadsWithoutListing = 100_000;

    private static readonly TimeSpan HangCheckInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan UrgentInterval = TimeSpan.FromMilliseconds(20);

    private readonly RelayComponent _relay;
    private readonly PeerClock _clock;
    private readonly ILoggingAdapter _log;
    private readonly RoomFiles _files;
    private readonly FolderSharing _sharing;
    private readonly RoomFileWriter _writer;
    private readonly Lock _setAsideLock = new();

    /// <summary>The files that the listing could not read. The archive asks for them only after the listing has ended.</summary>
    private readonly HashSet<string> _unlisted = [];
    private Task<FailedChanges> _saving = Task.FromResult(FailedChanges.None);

    /// <summary>Its result is null if the folder could not be listed.</summary>
    private Task<List<ListedRoom>?>? _listing;
    private volatile bool _hasListingFailed;
    private Instant _urgentSaveAt;
    private int _readsWithoutListing;
    private bool _isUnreadable;
    private bool _hasReadEnds;
    private volatile bool _isStopped;

    public RoomFileStore(string path, RelayComponent relay, PeerClock clock, ILoggingAdapter log)
    {
        _relay = relay;
        _clock = clock;
        _log = log;
        _files = new RoomFiles(path);
        _sharing = new FolderSharing(path, log);
        Disk = new DiskWatch(DiskState.Rooms, path);
        _writer = new RoomFileWriter(_files, _sharing, Disk, clock, log);
    }

    public DiskWatch Disk { get; }

    /// <summary>The time at which <see cref="SaveSoon"/> has to be called for a page that waits.</summary>
    public Instant NextDeadline => Archive.IsSaveUrgent ? _urgentSaveAt : Instant.Never;

    private RoomArchive Archive => _relay.Homes.Archive;

    /// <summary>Starts to list the stored rooms. That reads every file, so the relay serves its clients meanwhile.</summary>
    public Task Open(Instant now)
    {
        if (PrivateFiles.Restrict(_files.Folder) is { } exposure)
            _log.Warning("{Warning}", exposure);

        _sharing.Check();
        _hasReadEnds = TryRead(_files.EndsPath, RoomFiles.ReadEnds, warnsOfDisk: true, out var ends);
        Archive.Use(this, ends ?? new RoomEndList(), now);
        DeleteUnfinished();
        var files = FindFiles();
        if (files is not [])
            return _listing = Task.Run(() => List(files, now));

        // The relay's first heartbeat can then say that it has no rooms, so that the others need not wait for it if it crashes.
        Archive.OnListed([], now);
        return Task.CompletedTask;
    }

    public bool TryRead(string code, out RoomWrites? state)
    {
        if (_hasListingFailed && !TryCountReadWithoutListing())
        {
            state = null;
            return false;
        }

        _isUnreadable = !TryReadRoom(_files.PathOf(code), warnsOfDisk: !_isUnreadable, out state);
        if (!_isUnreadable && _listing is null)
            _unlisted.Remove(RoomFiles.NameOf(code));

        return !_isUnreadable;
    }

    public bool IsUnlisted(string code) => _unlisted.Count > 0 && _unlisted.Contains(RoomFiles.NameOf(code));

    /// <summary>Reports finished work, and starts to save the changed rooms, unless a save is in progress.</summary>
    public void SaveSoon(Instant now)
    {
        _urgentSaveAt = now + UrgentInterval;
        if (_listing is { IsCompleted: true } listing)
            EndListing(listing.GetAwaiter().GetResult(), now);

        if (!TryEndSave(now))
            return;

        if (!_hasReadEnds)
            ReadEndsAgain(now);

        // A list of ends that could not be read must not be replaced.
        var changes = Archive.BeginSave(now);
        _saving = _hasReadEnds
            ? Task.Run(() => _writer.Save(changes))
            : Task.Run(() => _writer.Save(changes with { Ends = null }) with { HaveEndsFailed = changes.Ends is not null });
    }

    /// <summary>Saves the changed rooms for the last time, unless the disk hangs. The life cycle reports what is left.</summary>
    public void Close(Instant now)
    {
        WaitForSave();
        SaveSoon(now);
        _isStopped = true;
        WaitForSave();
        TryEndSave(now);
        _sharing.Dispose();
    }

    /// <summary>A listing that has failed is repeated. Meanwhile the archive looks for the file of each room that is asked for.</summary>
    private void EndListing(List<ListedRoom>? rooms, Instant now)
    {
        if (rooms is null)
        {
            _listing = Task.Run(() => List(FindFiles(), now));
            return;
        }

        _listing = null;
        Archive.OnListed(rooms, now);
    }

    private bool TryCountReadWithoutListing()
    {
        if (_readsWithoutListing == MaxReadsWithoutListing)
            return false;

        _readsWithoutListing++;
        if (_readsWithoutListing == MaxReadsWithoutListing)
            _log.Warning("The folder {Folder} still cannot be listed. Until it can, the relay opens no further rooms", _files.Folder);

        return true;
    }

    private void ReadEndsAgain(Instant now)
    {
        _hasReadEnds = TryRead(_files.EndsPath, RoomFiles.ReadEnds, warnsOfDisk: false, out var ends);
        if (ends is not null)
            _relay.Rooms.Ends.Merge(ends, isFresh: false, now);
    }

    private bool TryEndSave(Instant now)
    {
        var hasEnded = _saving.IsCompleted;
        if (hasEnded)
            Archive.EndSave(_saving.GetAwaiter().GetResult(), now);

        Disk.IsShared = _sharing.IsShared;
        _relay.Drain.SetFolderFailing(Disk.StateAt(_clock.Now).IsFailing, now);
        return hasEnded;
    }

    private void WaitForSave()
    {
        while (!_saving.IsCompleted && !Disk.HangsFor(NodeLifeCycle.Patience, _clock.Now))
            _saving.Wait(HangCheckInterval);
    }

    private void DeleteUnfinished()
    {
        try
        {
            if (!_sharing.MayBeShared)
                _files.DeleteUnfinished();
        }
        catch (Exception exception) when (RoomFiles.IsFailure(exception))
        {
            _log.Debug("Unfinished files of rooms cannot be deleted: {Cause}", exception.Message);
        }
    }

    /// <summary>Returns null if it is unknown what the folder holds.</summary>
    private string[]? FindFiles()
    {
        try
        {
            var files = _files.ListRooms();
            if (_hasListingFailed)
                _log.Info("The folder {Folder} for the state of rooms can be listed again", _files.Folder);

            _hasListingFailed = false;
            return files;
        }
        catch (Exception exception) when (RoomFiles.IsFailure(exception))
        {
            if (!_hasListingFailed)
                _log.Warning("The folder {Folder} for the state of rooms cannot be used: {Cause}", _files.Folder, exception.Message);

            // A folder that does not exist is known to hold nothing.
            _hasListingFailed = exception is not DirectoryNotFoundException;
            return _hasListingFailed ? null : [];
        }
    }

    private List<ListedRoom>? List(string[]? files, Instant now)
    {
        if (files is null)
            return null;

        var rooms = new List<ListedRoom>();
        foreach (var file in files.TakeWhile(_ => !_isStopped))
        {
            if (!TryReadRoom(file, warnsOfDisk: true, out var state))
                _unlisted.Add(Path.GetFileName(file));
            else if (state is not null)
                rooms.Add(ListedRoom.Of(state, now));
        }

        return rooms;
    }

    private bool TryReadRoom(string file, bool warnsOfDisk, out RoomWrites? state)
    {
        var isRead = TryRead(file, RoomFiles.ReadRoom, warnsOfDisk, out state);

        // Nothing would ever replace or delete a misnamed file, so its state would come back at each start.
        if (state is not null && RoomFiles.NameOf(state.Room) is var name && name != Path.GetFileName(file))
        {
            _log.Warning("The state in {File} is not used: It is a copy. To use it, stop the relay and name it {Name}.", file, name);
            state = null;
        }

        return isRead;
    }

    /// <summary>Returns false if the disk fails. A file that is missing or damaged has no content.</summary>
    private bool TryRead<T>(string file, Func<string, T> read, bool warnsOfDisk, out T? content)
        where T : class
    {
        content = null;
        try
        {
            content = ReadOrSetAside(file, read);
            return true;
        }
        catch (IOException missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            return true;
        }
        catch (Exception exception) when (RoomFiles.IsFailure(exception))
        {
            if (warnsOfDisk)
                _log.Warning("The state in {File} is not used: {Cause}", file, exception.Message);

            return false;
        }
    }

    /// <summary>The lock keeps the listing from moving a file that the relay has already set aside and written anew.</summary>
    private T? ReadOrSetAside<T>(string file, Func<string, T> read)
        where T : class
    {
        lock (_setAsideLock)
        {
            try
            {
                return read(file);
            }
            catch (Exception damage) when (RoomFiles.IsDamage(damage))
            {
                var fate = _files.TrySetAsideDamaged(file) is { } target
                    ? $"is set aside as {target}"
                    : "will be set aside when the disk allows";
                _log.Warning("The state in {File} is not used: {Cause} It {Fate}", file, damage.Message, fate);
                return null;
            }
        }
    }
}
