using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Relaying;

/// <summary>
/// Tracks the states that outlive their room's last member. If the host has a folder for them, it saves the changed ones, and a room that
/// nobody uses leaves the memory.
/// </summary>
internal sealed class RoomArchive(RoomSettings settings, RoomList rooms, RoomSnapshots snapshots, RelaySequencer sequencer)
{
    /// <summary>A room counts as at least this large, which bounds the memory of the list too.</summary>
    private const int MinStoredBytes = 16 << 10;

    /// <summary>The rooms that are only in the folder.</summary>
    private readonly Dictionary<string, KeptState> _stored = [];
    private IRoomFolder? _folder;

    /// <summary>While the host lists the folder: the rooms whose files were looked at.</summary>
    private HashSet<string>? _listed;
    private HashSet<string> _saving = [];
    private List<(string Code, Action<Instant> Run)> _afterThisSave = [];
    private List<(string Code, Action<Instant> Run)> _afterNextSave = [];
    private long _storedBytes;
    private Instant _nextExpiry = Instant.Never;

    public bool IsListing => _listed is not null;

    public bool IsNearlyFull => _storedBytes > RoomBudget.WarningShare * settings.MaxFolderBytes;

    public IReadOnlyDictionary<string, KeptState> Stored => _stored;

    public IEnumerable<string> Codes => rooms.All.Where(room => room.IsRetained).Select(room => room.Code).Concat(_stored.Keys);

    /// <summary>Begins to use a folder. Its rooms can be opened before the host has listed them.</summary>
    public void Use(IRoomFolder folder) => (_folder, _listed, rooms.UnsavedCodes) = (folder, [], []);

    public void OnListed(IEnumerable<(string Code, KeptState State)> files)
    {
        foreach (var (code, state) in files.Where(file => !_listed!.Contains(file.Code)))
            Add(code, state);

        _listed = null;

        // The gap makes legacy relays copy the rooms.
        sequencer.Next();
    }

    /// <summary>Whether this relay may have anything of a room.</summary>
    public bool MayHave(string code, Instant now) => rooms.Find(code) is not null || !TryList(code, now) || _stored.ContainsKey(code);

    public KeptState? Describe(string code, Instant now) =>
        TryList(code, now) && _stored.TryGetValue(code, out var stored) ? stored
        : rooms.Find(code) is { IsRetained: true } room ? KeptState.Of(room)
        : null;

    /// <summary>Returns a room's state in parts without loading it, or nothing if it cannot be read.</summary>
    public IEnumerable<RoomWrites> Read(string code, int partBytes, Instant now) => _stored.ContainsKey(code)
        ? TryRead(code, now, out var copy) && copy is not null ? RoomSnapshots.Split(copy, partBytes) : []
        : rooms.Find(code) is { } room ? RoomSnapshots.Of(room, partBytes, now) : [];

    /// <summary>Brings a room's stored state into memory, if there is one. Returns false if it does not fit, or cannot be read.</summary>
    public bool TryLoad(string code, Instant now)
    {
        if (!TryList(code, now))
            return false;
        if (!_stored.TryGetValue(code, out var stored))
            return true;
        if (!rooms.Budget.HasCapacityFor(stored.Bytes, isRetained: true, isOwn: false) || !TryRead(code, now, out var copy))
            return false;
        if (copy is null)
            return true;

        var isUnchanged = rooms.Find(code) is null && copy.LeftMs > 0;
        Remove(code);
        rooms.UnsavedCodes!.Add(code);
        snapshots.Merge(copy, now);
        if (isUnchanged)
            rooms.UnsavedCodes.Remove(code);

        return true;
    }

    /// <summary>Deletes a room that is not open.</summary>
    public void Delete(string code)
    {
        Remove(code);
        if (rooms.Find(code) is { } room)
            rooms.Remove(room);

        rooms.UnsavedCodes?.Add(code);
    }

    /// <summary>Runs an action once a room's present state is saved, and never if that fails.</summary>
    public void AfterSave(string code, Action<Instant> run, Instant now)
    {
        if (rooms.UnsavedCodes?.Contains(code) == true)
            _afterNextSave.Add((code, run));
        else if (_saving.Contains(code))
            _afterThisSave.Add((code, run));
        else
            run(now);
    }

    /// <summary>Returns the changed states. A null state means that the room's file is to be deleted.</summary>
    public (string Code, RoomWrites? State)[] BeginSave(Instant now)
    {
        Expire(now);

        // A legacy relay's write can create a room beside its file, which must not be overwritten unread.
        _saving = [.. rooms.UnsavedCodes!.ToArray().Where(code => TryLoad(code, now))];
        rooms.UnsavedCodes!.ExceptWith(_saving);
        (_afterThisSave, _afterNextSave) = (_afterNextSave, []);
        return [.. _saving.Select(code => (code, rooms.Find(code) is { IsRetained: true } room ? RoomSnapshots.Of(room, now) : null))];
    }

    public void EndSave(IReadOnlyCollection<string> failed, Instant now)
    {
        rooms.UnsavedCodes!.UnionWith(failed);
        _saving.ExceptWith(failed);
        foreach (var (_, run) in _afterThisSave.Where(each => _saving.Contains(each.Code)))
            run(now);

        (_saving, _afterThisSave) = ([], []);
    }

    /// <summary>
    /// Frees the memory of saved rooms. Once the folder is full they stay, until the limit of memory refuses further ones.
    /// </summary>
    public void Unload(Func<string, bool> isOpen, Instant now)
    {
        if (rooms.UnsavedCodes is not { } unsaved)
            return;

        foreach (var room in rooms.All.Where(room => room is { IsEmpty: true, IsRetained: true } && !room.AwaitsMembers(now)))
        {
            if (isOpen(room.Code) || unsaved.Contains(room.Code) || _saving.Contains(room.Code) || _storedBytes >= settings.MaxFolderBytes)
                continue;

            Add(room.Code, KeptState.Of(room));
            rooms.Remove(room);
        }
    }

    private void Expire(Instant now)
    {
        if (now < _nextExpiry)
            return;

        foreach (var (code, _) in _stored.Where(each => each.Value.ExpiresAt <= now))
        {
            Remove(code);
            rooms.UnsavedCodes!.Add(code);
        }

        _nextExpiry = Instant.EarliestOf(_stored.Values, stored => stored.ExpiresAt);
    }

    /// <summary>Looks for a room's file, unless it is listed. Returns false if the file cannot be read.</summary>
    private bool TryList(string code, Instant now)
    {
        if (_listed?.Contains(code) ?? _folder?.IsUnlisted(code) != true)
            return true;
        if (!_folder!.TryRead(code, out var copy))
            return false;

        _listed?.Add(code);
        if (copy is not null)
            Add(code, KeptState.Of(copy, now));

        return true;
    }

    private bool TryRead(string code, Instant now, out RoomWrites? copy)
    {
        if (!_folder!.TryRead(code, out copy))
            return false;

        if (copy is null)
            Remove(code);
        else
            copy.LeftMs = (ulong)Math.Max(0, (_stored[code].ExpiresAt - now).TotalMilliseconds);

        return true;
    }

    private void Add(string code, KeptState state)
    {
        Remove(code);
        _stored.Add(code, state);
        _storedBytes += Math.Max(MinStoredBytes, state.Characters);
        (_nextExpiry, sequencer.IsInUse) = (Instant.Min(_nextExpiry, state.ExpiresAt), true);
    }

    private void Remove(string code) =>
        _storedBytes -= _stored.Remove(code, out var state) ? Math.Max(MinStoredBytes, state.Characters) : 0;
}

/// <summary>The folder in which the host saves the states of rooms.</summary>
internal interface IRoomFolder
{
    /// <summary>Reads a room's state, which is null if its file is missing or damaged. Returns false if the disk fails.</summary>
    bool TryRead(string code, out RoomWrites? state);

    /// <summary>Whether a room has a file that nobody could read so far.</summary>
    bool IsUnlisted(string code);
}

/// <summary>Describes a state that outlives its room's last member. Its bytes are those that it takes in memory.</summary>
internal readonly record struct KeptState(ulong Fingerprint, int Bytes, int Characters, TimeSpan Retention, Instant ExpiresAt)
{
    public static KeptState Of(Room room) => Of(room.Code, room.State, room.StateRetention, room.ExpiresAt);

    /// <summary>Describes a file. Its retention restarts, because no clock reliably tells how long the relay was down.</summary>
    public static KeptState Of(RoomWrites file, Instant now)
    {
        var (state, retention) = (new RoomState(), Room.RetentionFromMilliseconds(file.KeepMs));
        foreach (var entry in file.Entries)
            state.Set(entry);

        return Of(file.Room, state, retention, now + retention);
    }

    private static KeptState Of(string code, RoomState state, TimeSpan retention, Instant expiresAt) =>
        new(Room.FingerprintOf(code, state, retention), (int)state.Bytes + Room.Overhead, (int)state.Characters, retention, expiresAt);
}
