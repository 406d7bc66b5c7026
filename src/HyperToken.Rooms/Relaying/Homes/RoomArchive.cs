using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Tracks the states that outlive their room's last member. If the host has a folder for them, it saves the changed ones, and a room that
/// nobody uses leaves the memory.
/// </summary>
internal sealed class RoomArchive(RoomSettings settings, RoomList rooms, RoomSnapshots snapshots)
{
    /// <summary>A room counts as at least this large, which bounds the memory of the list too.</summary>
    private const int MinStoredBytes = 16 << 10;

    /// <summary>The rooms that are only in the folder.</summary>
    private readonly Dictionary<string, KeptState> _stored = [];
    private readonly Dictionary<ulong, string> _storedCodes = [];
    private IRoomFolder? _folder;
    private SaveQueue? _saves;

    /// <summary>While the host lists the folder: the rooms whose files were looked at.</summary>
    private HashSet<string>? _listed;
    private long _storedBytes;
    private Instant _nextExpiry = Instant.Never;

    /// <inheritdoc cref="ObsoleteStates.JudgeFile"/>
    public Func<ListedRoom, Instant, FileRemoval?> JudgeFile { private get; set; } = static (_, _) => null;

    public bool HasFolder => _folder is not null;

    public int UnsavedCount => _saves?.Count ?? 0;

    /// <inheritdoc cref="SaveQueue.IsUrgent"/>
    public bool IsSaveUrgent => _saves?.IsUrgent == true;

    public bool IsListing => _listed is not null;

    /// <summary>Whether the folder had rooms at the relay's start.</summary>
    public bool HasFoundRooms { get; private set; }

    public bool IsNearlyFull => _storedBytes > RoomBudget.WarningShare * settings.MaxFolderBytes;

    public IReadOnlyDictionary<string, KeptState> Stored => _stored;

    public IEnumerable<string> Codes => rooms.All.Where(room => room.IsRetained).Select(room => room.Code).Concat(_stored.Keys);

    /// <summary>Begins to use a folder. Its rooms can be opened before the host has listed them.</summary>
    public void Use(IRoomFolder folder, RoomEndList ends, Instant now)
    {
        rooms.Ends.Restore(ends, now);
        _folder = folder;
        _listed = [];
        _saves = new SaveQueue(rooms.Ends);
        rooms.UnsavedCodes = _saves.Changed;
    }

    public void OnListed(IReadOnlyCollection<ListedRoom> files, Instant now)
    {
        HasFoundRooms = files.Count > 0;
        foreach (var file in files.Where(each => !_listed!.Contains(each.Code)))
            AddUnlessObsolete(file, now);

        _listed = null;
    }

    /// <summary>Whether this relay may have anything of a room.</summary>
    public bool MayHave(string code, Instant now) => rooms.Find(code) is not null || !TryList(code, now) || _stored.ContainsKey(code);

    public string? CodeOf(ulong room) => rooms.Find(room)?.Code ?? _storedCodes.GetValueOrDefault(room);

    /// <summary>Describes a kept state. Unlike <see cref="Find"/>, it looks for a file that is not listed yet.</summary>
    public KeptState? Describe(string code, Instant now)
    {
        TryList(code, now);
        return Find(code);
    }

    public KeptState? Find(string code) => _stored.TryGetValue(code, out var stored) ? stored
        : rooms.Find(code) is { IsRetained: true } room ? KeptState.Of(room)
        : null;

    /// <summary>Returns a room's state in parts without loading it, or nothing if it cannot be read.</summary>
    public IEnumerable<RoomWrites> Read(string code, int partBytes, Instant now) => _stored.ContainsKey(code)
        ? TryRead(code, now, out var copy) && copy is not null ? RoomSnapshots.Split(copy, partBytes) : []
        : rooms.Find(code) is { } room ? snapshots.Of(room, partBytes, now) : [];

    /// <summary>Brings a room's stored state into memory, if there is one. Returns false if it does not fit, or cannot be read.</summary>
    public bool TryLoad(string code, Instant now)
    {
        if (!TryList(code, now))
            return false;

        ExpireIfDue(code, now);
        if (!_stored.TryGetValue(code, out var stored))
            return true;
        if (!rooms.Budget.HasCapacityFor(stored.Bytes, isRetained: true, isOwn: false) || !TryRead(code, now, out var copy))
            return false;
        if (copy is null)
            return true;

        var isUnchanged = rooms.Find(code) is null && !rooms.UnsavedCodes!.Contains(code);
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

    /// <summary>Forgets a room's file, and has the next save remove it.</summary>
    public void RemoveFile(string code, FileRemoval removal)
    {
        Remove(code);
        _listed?.Add(code);
        _saves?.AddRemoval(code, removal);
    }

    /// <summary>Has the next save delete those files of a room that were set aside.</summary>
    public void EraseSetAside(ulong room) => _saves?.AddErasure(room);

    /// <inheritdoc cref="SaveQueue.AfterSave"/>
    public void AfterSave(string code, Action<Instant> run, Instant now) => AfterSave(code, needsEnds: false, run, now);

    /// <summary>Makes the save urgent that will have a room's present state.</summary>
    public void Hurry(string code) => _saves?.Hurry(code);

    /// <summary>Runs an action once the folder has lost an erased room and remembers the erasure, and never if that fails.</summary>
    public void AfterErasure(string code, Action<Instant> run, Instant now)
    {
        if (TryList(code, now))
            AfterSave(code, needsEnds: true, run, now);
    }

    public FolderChanges BeginSave(Instant now)
    {
        Expire(now);

        // A room that is only in the folder can count as changed too, and its file must not be overwritten unread.
        return _saves!.Begin(_saves.Changed.ToArray().Where(code => TryLoad(code, now))
            .ToDictionary(code => code, code => rooms.Find(code) is { IsRetained: true } room ? snapshots.Of(room, now) : null));
    }

    public void EndSave(FailedChanges failed, Instant now) => _saves!.End(failed, now);

    /// <summary>
    /// Frees the memory of saved rooms. Once the folder is full they stay, until the limit of memory refuses further ones.
    /// </summary>
    public void Unload(Func<string, bool> isOpen, Instant now)
    {
        if (_saves is null)
            return;

        foreach (var room in rooms.All.Where(room => room is { IsEmpty: true, IsRetained: true } && !room.AwaitsMembers(now)))
        {
            if (isOpen(room.Code) || _saves.Contains(room.Code) || _storedBytes >= settings.MaxFolderBytes)
                continue;

            Add(room.Code, KeptState.Of(room));
            rooms.Remove(room);
        }
    }

    private void AfterSave(string code, bool needsEnds, Action<Instant> run, Instant now)
    {
        if (_saves is null)
            run(now);
        else
            _saves.AfterSave(code, needsEnds, run, now);
    }

    private void Expire(Instant now)
    {
        if (now < _nextExpiry)
            return;

        foreach (var (code, _) in _stored.Where(each => each.Value.ExpiresAt <= now))
            ExpireIfDue(code, now);

        _nextExpiry = Instant.EarliestOf(_stored.Values, stored => stored.ExpiresAt);
    }

    private void ExpireIfDue(string code, Instant now)
    {
        if (!_stored.TryGetValue(code, out var state) || now < state.ExpiresAt)
            return;

        RemoveFile(code, FileRemoval.Unneeded);
        rooms.RetentionEnded?.Invoke(code, state.Stamps, now);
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
            AddUnlessObsolete(ListedRoom.Of(copy, now), now);

        return true;
    }

    private bool TryRead(string code, Instant now, out RoomWrites? copy)
    {
        if (!_folder!.TryRead(code, out copy))
            return false;

        if (copy is null)
        {
            Remove(code);
            return true;
        }

        var state = _stored[code];
        copy.LeftMs = (ulong)Math.Max(0, Math.Ceiling((state.ExpiresAt - now).TotalMilliseconds));
        copy.KnownEnds = rooms.Ends.KnownFor(RoomEnds.IdOf(code));
        copy.Stamps = state.Stamps.ToMessage();
        copy.IsDormant = state.IsDormant;
        return true;
    }

    private void AddUnlessObsolete(ListedRoom file, Instant now)
    {
        if (JudgeFile(file, now) is { } removal)
            RemoveFile(file.Code, removal);
        else
            Add(file.Code, file.State);
    }

    private void Add(string code, KeptState state)
    {
        Remove(code);
        _stored.Add(code, state);
        _storedCodes[RoomEnds.IdOf(code)] = code;
        _storedBytes += Math.Max(MinStoredBytes, state.Characters);
        _nextExpiry = Instant.Min(_nextExpiry, state.ExpiresAt);
    }

    private void Remove(string code)
    {
        if (!_stored.Remove(code, out var state))
            return;

        _storedBytes -= Math.Max(MinStoredBytes, state.Characters);
        _storedCodes.Remove(RoomEnds.IdOf(code));
    }
}
