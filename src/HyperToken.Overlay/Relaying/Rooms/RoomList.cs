namespace HyperToken.Overlay.Relaying;

/// <summary>
/// The rooms of the network, and the lobby for clients outside rooms. Creates rooms, schedules their deadlines, and removes them.
/// </summary>
internal sealed class RoomList(RelaySettings settings, RelayCounters counters)
{
    private readonly Dictionary<string, Room> _rooms = [];
    private readonly SortedSet<Room> _byDeadline = new(Comparer<Room>.Create((one, other) =>
        one.FiledAt != other.FiledAt ? one.FiledAt.CompareTo(other.FiledAt) : string.CompareOrdinal(one.Code, other.Code)));

    /// <summary>The clients of this relay that are in no room.</summary>
    public Audience Lobby { get; } = new();

    public RoomBudget Budget { get; } = new(settings.Rooms);

    public ForwardingContext Forwarding { get; } = new(settings.Rooms, counters);

    public IReadOnlyCollection<Room> All => _rooms.Values;

    /// <summary>
    /// The codes of retained rooms that have changed or expired since the host last cleared this set. Null if the host stores no rooms.
    /// </summary>
    public HashSet<string>? Unsaved { get; set; }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => _byDeadline.Min?.FiledAt ?? Instant.Never;

    public Room? Find(string code) => _rooms.GetValueOrDefault(code);

    public bool HasState(string code) => Find(code)?.State.IsEmpty == false;

    /// <summary>Finds or creates a room. Call <see cref="Settle"/> afterwards.</summary>
    public Room Open(string code)
    {
        if (!_rooms.TryGetValue(code, out var room))
            _rooms.Add(code, room = new Room(code, settings, Budget, counters, NoteChange));

        return room;
    }

    /// <summary>Does everything that is due.</summary>
    public void Advance(Instant now)
    {
        while (NextDeadline <= now)
            Settle(_byDeadline.Min!, now);
    }

    /// <summary>
    /// Runs a room's due work, and then reschedules the room or removes it if it has expired. Call it after every change.
    /// </summary>
    public void Settle(Room room, Instant now)
    {
        room.Members.Advance(now);
        room.History.Advance(now);
        room.News.Advance(now);
        room.News.Listing.Tree?.Advance(room.Size, now);
        room.News.Counting.Tree?.Advance(room.Size, now);
        var isOver = false;
        if (room.IsDeserted)
        {
            room.History.Clear();
            room.State.DropSnapshot();
            room.News.Flush();
            room.EndsAt = Instant.Min(room.EndsAt, now + room.KeepState);
            isOver = room.EndsAt <= now || !room.IsLasting;
        }
        else
        {
            room.EndsAt = Instant.Never;
        }

        File(room, isOver ? Instant.Never : room.NextDeadline);
        if (!isOver || Find(room.Code) != room)
            return;

        _rooms.Remove(room.Code);
        room.ReleaseState();
        NoteChange(room);
    }

    private void NoteChange(Room room)
    {
        if (room.IsLasting)
            Unsaved?.Add(room.Code);
    }

    private void File(Room room, Instant deadline)
    {
        if (deadline == room.FiledAt)
            return;
        if (room.FiledAt != Instant.Never)
            _byDeadline.Remove(room);

        room.FiledAt = deadline;
        if (deadline != Instant.Never)
            _byDeadline.Add(room);
    }
}
