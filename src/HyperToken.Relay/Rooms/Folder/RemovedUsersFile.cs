using Akka.Event;
using HyperToken.Overlay;
using HyperToken.Rooms.Relaying;
using HyperToken.Rooms.Wire;

namespace HyperToken.Relay.Rooms;

/// <summary>
/// Keeps a relay's removed users in its folder, because their tokens outlive a restart. The relay's actor calls it. Writes run in the
/// background, because the disk may hang.
/// </summary>
internal sealed class RemovedUsersFile(string folder, RemovedUsers users, ILoggingAdapter log)
{
    /// <summary>How long a caller, or a relay that stops, waits for the disk.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly RoomFiles _files = new(folder);

    /// <summary>The latest write. Its result is the cause of its failure, or null.</summary>
    private Task<string?> _saving = Task.FromResult<string?>(null);

    /// <summary>The list for the write that has not begun yet, if there is one.</summary>
    private UserRemovalList? _next;
    private ulong _savingHash;
    private string? _readFailure;

    /// <summary>Whether the file has been read. Until then it is unknown who is removed, and the file must not be replaced.</summary>
    public bool IsRead { get; private set; }

    /// <summary>Reads the file if that is still to do, and starts to write the changes.</summary>
    public void Synchronize(Instant now)
    {
        IsRead = IsRead || TryRead(now);
        var hasFailed = _saving is { IsCompleted: true, Result: not null };
        if (!IsRead || (users.Hash == _savingHash && !hasFailed))
            return;

        _savingHash = users.Hash;
        var isQueued = Interlocked.Exchange(ref _next, new UserRemovalList { Removals = { users.Snapshot(now) } }) is not null;
        if (!isQueued)
            _saving = WriteAfterAsync(_saving);
    }

    /// <summary>Saves the changes so far. The result is the cause of a failure, or null.</summary>
    public Task<string?> SaveAsync(Instant now)
    {
        Synchronize(now);
        return IsRead ? WaitAsync(_saving) : Task.FromResult(_readFailure);
    }

    private static async Task<string?> WaitAsync(Task<string?> saving)
    {
        try
        {
            return await saving.WaitAsync(Patience).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return "The disk does not respond.";
        }
    }

    private bool TryRead(Instant now)
    {
        try
        {
            foreach (var removal in RoomFiles.ReadRemovals(_files.RemovalsPath).Removals)
                users.Merge(removal, now);
        }
        catch (IOException missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            // Nobody has been removed.
        }
        catch (Exception damage) when (RoomFiles.IsDamage(damage))
        {
            _files.TrySetAsideDamaged(_files.RemovalsPath);
            log.Error("{File} is set aside: {Cause} Remove its users again, unless other relays run", _files.RemovalsPath, damage.Message);
        }
        catch (Exception failure) when (RoomFiles.IsFailure(failure))
        {
            if (_readFailure is null)
                log.Warning("The relay refuses all users until it can read {File}: {Cause}", _files.RemovalsPath, failure.Message);

            _readFailure = failure.Message;
            return false;
        }

        return true;
    }

    private async Task<string?> WriteAfterAsync(Task<string?> previous)
    {
        var previousFailure = await previous.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            _files.Write(Interlocked.Exchange(ref _next, null)!);
            _files.Flush();
            return null;
        }
        catch (Exception failure) when (RoomFiles.IsFailure(failure))
        {
            if (previousFailure is null)
                log.Warning("{File} cannot be written; the relay keeps trying: {Cause}", _files.RemovalsPath, failure.Message);

            return failure.Message;
        }
    }
}
