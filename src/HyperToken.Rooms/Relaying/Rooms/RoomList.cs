using HyperToken.Overlay.Relaying;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// The rooms in this relay's memory, and the lobby for clients outside rooms. Creates rooms, schedules their deadlines, and removes them.
/// </summary>
internal sealed class RoomList(RelaySettings settings, RoomEnds ends, Evictions evictions, RelayCounters counters)
{
    private readonly Dictionary<string, Room> _rooms = [];
    private readonly Dictionary<ulong, Room> _byId = [];
    private readonly SortedSet<Room> _byDeadline = new(Comparer<Room>.Create((one, other) =>
        one.ScheduledAt != other.ScheduledAt ? one.ScheduledAt.CompareTo(other.ScheduledAt) : string.CompareOrdinal(one.Code, other.Code)));

    /// <summary>The clients of this relay that are in no room.</summary>
    public Audience Lobby { get; } = new();

    public RoomBudget Budget { get; } = new(settings.Rooms);

    public ForwardingContext Forwarding { get; } = new(settings.Rooms, counters);

    public RoomEnds Ends => ends;

    /// <summary>Reports that a kept state has expired, in memory or in the folder.</summary>
    public Action<string, StampRange, Instant>? RetentionEnded { get; set; }

    /// <summary>Whether this relay may have yet to hear that a room has ended. A visit then leaves the room dormant.</summary>
    public Func<string, Instant, bool> MayHaveMissedEnd { private get; set; } = static (_, _) => false;

    public IReadOnlyCollection<Room> All => _rooms.Values;

    /// <summary>
    /// The codes of rooms whose retained state has changed or expired since it was last saved. Null if the relay saves no rooms.
    /// </summary>
    public HashSet<string>? UnsavedCodes { get; set; }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => _byDeadline.Min?.ScheduledAt ?? Instant.Never;

    public Room? Find(string code) => _rooms.GetValueOrDefault(code);

    public Room? Find(ulong id) => _byId.GetValueOrDefault(id);

    public bool HasState(string code) => Find(code)?.State.IsEmpty == false;

    /// <summary>Finds or creates a room. Call <see cref="AdvanceRoom"/> afterwards.</summary>
    public Room GetOrCreate(string code)
    {
        if (_rooms.TryGetValue(code, out var room))
            return room;

        room = new Room(code, settings, Budget, counters, NoteChange);
        return _rooms[code] = _byId[room.Id] = room;
    }

    /// <summary>Records the <see cref="RoomName"/> that a client, another relay or a file has for a room.</summary>
    public void Bind(Room room, string digest, Instant now)
    {
        if (digest.Length is 0 or > RoomName.DigestLength || digest == room.NameDigest)
            return;

        var isContested = RoomName.Conflict(room.NameDigest, digest);
        room.NameDigest = isContested ? RoomName.Contested : digest;
        NoteChange(room);
        foreach (var client in isContested ? room.OwnClients : [])
            evictions.Add(client, EvictionReason.RoomContested, now);
    }

    /// <summary>Does everything that is due.</summary>
    public void Advance(Instant now)
    {
        while (NextDeadline <= now)
            AdvanceRoom(_byDeadline.Min!, now);
    }

    /// <summary>
    /// Runs a room's due work, and then reschedules the room or removes it if it has expired. Call it after every change.
    /// </summary>
    public void AdvanceRoom(Room room, Instant now)
    {
        room.Members.Advance(now);
        room.History.Advance(now);
        room.News.Advance(now);
        room.News.MemberListAudience.Tree?.Advance(room.Size, now);
        room.News.MemberCountAudience.Tree?.Advance(room.Size, now);
        room.IsDormant = room.IsDormant && (room.IsEmpty || MayHaveMissedEnd(room.Code, now));
        if (room.IsEmpty)
            AdvanceEmpty(room, now);
        else
            room.ExpiresAt = Instant.Never;

        if (room.Exists || room.AwaitsMembers(now))
            Schedule(room, room.NextDeadline);
        else
            Remove(room);
    }

    /// <summary>Frees the memory of a room without clients.</summary>
    public void Remove(Room room)
    {
        Schedule(room, Instant.Never);
        room.Members.Clear();
        room.History.Clear();
        room.ClearState();

        // The room may have been removed already.
        if (Find(room.Code) != room)
            return;

        _rooms.Remove(room.Code);
        _byId.Remove(room.Id);
    }

    private void AdvanceEmpty(Room room, Instant now)
    {
        if (!room.AwaitsMembers(now))
            room.History.Clear();

        room.State.DropSnapshot();
        room.News.Flush();
        room.ExpiresAt = Instant.Min(room.ExpiresAt, now + room.StateRetention);
        if (room.IsRetained && now < room.ExpiresAt)
            return;

        if (room.IsRetained)
            RetentionEnded?.Invoke(room.Code, room.State.Stamps, now);

        NoteChange(room);
        room.ClearState();
    }

    private void NoteChange(Room room)
    {
        if (room.IsRetained)
            UnsavedCodes?.Add(room.Code);
    }

    private void Schedule(Room room, Instant deadline)
    {
        if (deadline == room.ScheduledAt)
            return;
        if (room.ScheduledAt != Instant.Never)
            _byDeadline.Remove(room);

        room.ScheduledAt = deadline;
        if (deadline != Instant.Never)
            _byDeadline.Add(room);
    }
}
