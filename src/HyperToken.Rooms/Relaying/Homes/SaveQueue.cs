using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>Tracks the changes that a relay's folder lacks, and those who wait for them. The host runs one save at a time.</summary>
internal sealed class SaveQueue(RoomEnds ends)
{
    /// <summary>A save that hangs must not collect waiters for ever. They ask again.</summary>
    private const int MaxWaiters = 100_000;

    private readonly Dictionary<string, FileRemoval> _removals = [];
    private readonly HashSet<ulong> _erased = [];
    private FolderChanges _running = FolderChanges.None;
    private HashSet<string> _saving = [];
    private List<Waiter> _afterThisSave = [];
    private List<Waiter> _afterNextSave = [];
    private bool _isThisSaveUrgent;
    private bool _isNextSaveUrgent;

    /// <summary>The hash of the ends that are saved or being saved; null after a failure.</summary>
    private ulong? _endsHash = ends.Hash;

    /// <summary>The rooms whose states have changed since their last save began.</summary>
    public HashSet<string> Changed { get; } = [];

    public int Count => Changed.Union(_saving).Count();

    /// <summary>Whether the host should begin and end saves as soon as it can, because an application waits.</summary>
    public bool IsUrgent => _isThisSaveUrgent || _isNextSaveUrgent;

    public void Hurry(string code)
    {
        _isThisSaveUrgent |= _saving.Contains(code);
        _isNextSaveUrgent |= Changed.Contains(code);
    }

    public bool Contains(string code) => Changed.Contains(code) || _saving.Contains(code);

    public void AddRemoval(string code, FileRemoval removal)
    {
        Changed.Add(code);
        if (removal >= _removals.GetValueOrDefault(code))
            _removals[code] = removal;
    }

    public void AddErasure(ulong room) => _erased.Add(room);

    /// <summary>Runs an action once a room's present state is saved, and never if that fails.</summary>
    public void AfterSave(string code, bool needsEnds, Action<Instant> run, Instant now)
    {
        var waiters = Changed.Contains(code) || (needsEnds && _endsHash != ends.Hash) ? _afterNextSave
            : _saving.Contains(code) || (needsEnds && _running.Ends is not null) ? _afterThisSave
            : null;
        if (waiters is null)
            run(now);
        else if (waiters.Count < MaxWaiters)
            waiters.Add(new Waiter(code, needsEnds, run));
    }

    /// <param name="states">The changed rooms that can be saved now. A null state has no file.</param>
    public FolderChanges Begin(IReadOnlyDictionary<string, RoomWrites?> states)
    {
        // Otherwise this save would set aside the file of a room that was erased after it had become obsolete.
        foreach (var code in _erased.Count > 0 ? _removals.Keys.Where(each => _erased.Contains(RoomEnds.IdOf(each))).ToArray() : [])
            _removals[code] = FileRemoval.Erased;

        _saving = [.. states.Keys];
        Changed.ExceptWith(_saving);
        _afterThisSave = _afterNextSave.FindAll(waiter => !Changed.Contains(waiter.Code));
        _afterNextSave = [];
        _isThisSaveUrgent = _isNextSaveUrgent;
        _isNextSaveUrgent = false;
        _running = new FolderChanges(
            [.. states.Select(each => TakeChange(each.Key, each.Value))], _endsHash == ends.Hash ? null : ends.Snapshot(), [.. _erased]);
        _endsHash = ends.Hash;
        _erased.Clear();
        return _running;
    }

    public void End(FailedChanges failed, Instant now)
    {
        var failedRooms = failed.Rooms.ToHashSet();
        Changed.UnionWith(failedRooms);
        foreach (var change in _running.Rooms.Where(each => each.Removal is not null && failedRooms.Contains(each.Code)))
            AddRemoval(change.Code, change.Removal!.Value);

        if (failed.HaveEndsFailed)
        {
            _endsHash = null;
            _erased.UnionWith(_running.Erased);
        }

        foreach (var waiter in _afterThisSave.Where(each => !failedRooms.Contains(each.Code) && !(each.NeedsEnds && failed.HaveEndsFailed)))
            waiter.Run(now);

        _running = FolderChanges.None;
        _saving = [];
        _afterThisSave = [];
        _isThisSaveUrgent = false;
    }

    private RoomChange TakeChange(string code, RoomWrites? state) =>
        new(code, _removals.Remove(code, out var removal) ? removal : state is null ? FileRemoval.Unneeded : null, state);

    private sealed record Waiter(string Code, bool NeedsEnds, Action<Instant> Run);
}
