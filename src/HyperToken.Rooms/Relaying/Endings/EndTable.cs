using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>The latest ends of one kind, one for each room. Tables that get the same ends in any order become equal.</summary>
internal sealed class EndTable
{
    public const int Capacity = 10_000;

    private readonly Dictionary<ulong, RoomEnd> _byRoom = [];
    private readonly SortedSet<(long At, ulong Room)> _byAge = [];

    /// <summary>Ends are shared, and must not be changed.</summary>
    public IReadOnlyCollection<RoomEnd> All => _byRoom.Values;

    /// <summary>Earlier ends are forgotten.</summary>
    public long Horizon { get; private set; }

    public ulong Hash { get; private set; }

    public RoomEnd? Find(ulong room) => _byRoom.GetValueOrDefault(room);

    /// <summary>
    /// Returns the time for a new end. It follows the room's last end and the table's oldest, even if the clock is behind.
    /// </summary>
    public long NextTimeOf(ulong room, long date) => Math.Max(date, Math.Max(Horizon, Find(room)?.At ?? _byAge.Min.At) + 1);

    /// <summary>Returns the room's end as the table has it now, or null if nothing has changed.</summary>
    public RoomEnd? Merge(RoomEnd end)
    {
        var known = Find(end.Room);
        var merged = new RoomEnd
        {
            Room = end.Room,
            At = Math.Max(end.At, (known ?? end).At),
            FirstStamp = Math.Min(end.FirstStamp, (known ?? end).FirstStamp),
            LastStamp = Math.Max(end.LastStamp, (known ?? end).LastStamp),
        };
        if (merged.At < Horizon || merged.Equals(known))
            return null;

        Remove(end.Room);
        _byRoom.Add(end.Room, merged);
        _byAge.Add((merged.At, end.Room));
        Hash ^= HashOf(merged);
        if (_byRoom.Count > Capacity)
        {
            Horizon = _byAge.Min.At;
            Remove(_byAge.Min.Room);
        }

        return Find(end.Room);
    }

    public void RaiseHorizon(long horizon)
    {
        Horizon = Math.Max(Horizon, horizon);
        while (_byAge.Count > 0 && _byAge.Min.At < Horizon)
            Remove(_byAge.Min.Room);
    }

    private static ulong HashOf(RoomEnd end) =>
        new RandomSource(end.Room ^ (ulong)end.At).NextBits() + BitConverter.DoubleToUInt64Bits(end.FirstStamp + end.LastStamp);

    private void Remove(ulong room)
    {
        if (!_byRoom.Remove(room, out var end))
            return;

        _byAge.Remove((end.At, room));
        Hash ^= HashOf(end);
    }
}
