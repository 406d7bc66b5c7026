using Akka.Event;
using HyperToken.Common;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Relay.Rooms;

/// <summary>Applies changes to a folder for rooms, one save at a time and outside the relay's actor.</summary>
internal sealed class RoomFileWriter(RoomFiles files, FolderSharing sharing, DiskWatch disk, PeerClock clock, ILoggingAdapter log)
{
    /// <summary>A room's last save may follow its last member by this much.</summary>
    private static readonly TimeSpan SaveDelay = TimeSpan.FromSeconds(10);

    private string? _failure;
    private int _setAside;

    public FailedChanges Save(FolderChanges changes)
    {
        _failure = null;
        _setAside = 0;
        Try(sharing.Check);
        if (changes.IsEmpty)
            return FailedChanges.None;

        // The ends go first, so that a crash cannot leave a room's end without any trace.
        var haveEndsFailed = changes.Ends is { } ends && !(Try(() => files.DeleteSetAside(changes.Erased)) && Try(() => files.Write(ends)));
        string[] failedRooms = [.. changes.Rooms.Where(change => !Try(() => Apply(change))).Select(change => change.Code)];
        var isFlushed = Try(files.Flush);
        Report();
        return isFlushed ? new FailedChanges(failedRooms, haveEndsFailed) : FailedChanges.AllOf(changes);
    }

    private void Apply(RoomChange change)
    {
        var path = files.PathOf(change.Code);
        if (change.Removal is { } removal && File.Exists(path) && !(sharing.MayBeShared && MayBeNeededByOthers(path, removal)))
            Remove(path, removal);

        if (change.State is { } state)
            files.Write(state);
    }

    private static bool MayBeNeededByOthers(string path, FileRemoval removal) => removal switch
    {
        FileRemoval.Erased => false,
        FileRemoval.Expired => IsWithinRetention(path),
        _ => true,
    };

    /// <summary>A relay of another network may have written the room since this one has listed it.</summary>
    private static bool IsWithinRetention(string path)
    {
        try
        {
            var retention = Room.RetentionFromMilliseconds(RoomFiles.ReadRoom(path).KeepMs);
            return File.GetLastWriteTimeUtc(path) + retention > DateTime.UtcNow + SaveDelay;
        }
        catch (Exception failure) when (failure is FileNotFoundException || RoomFiles.IsDamage(failure))
        {
            return false;
        }
    }

    private void Remove(string path, FileRemoval removal)
    {
        if (removal != FileRemoval.Obsolete)
        {
            File.Delete(path);
            return;
        }

        files.SetAside(path);
        _setAside++;
    }

    private bool Try(Action use)
    {
        using var operation = disk.Begin(clock.Now);
        try
        {
            use();
            return true;
        }
        catch (Exception failure) when (RoomFiles.IsFailure(failure))
        {
            _failure ??= failure.Message;
            return false;
        }
    }

    private void Report()
    {
        if (_failure is not null && disk.Failure is null)
            log.Warning("The state of rooms cannot be stored in {Folder}; the relay keeps trying: {Cause}", files.Folder, _failure);
        else if (_failure is null && disk.Failure is not null)
            log.Info("The state of rooms is stored in {Folder} again", files.Folder);

        disk.Failure = _failure;
        if (_setAside > 0)
        {
            log.Warning(
                "This relay had obsolete files of {Rooms}, which have expired or changed too much while it was away. "
                + "They are set aside in {Folder}",
                LifeCycleText.Count(_setAside, KeptKind.Rooms), files.SetAsideFolder);
        }
    }
}
