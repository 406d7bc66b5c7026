using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// The writes of a <see cref="RoomClient"/> that may not have reached its relay: those since shortly before it lost its connection. The
/// state cannot tell them, because it forgets old deletions and knows no authors.
/// </summary>
internal sealed class RecentWrites
{
    /// <summary>More keys than a state can have.</summary>
    private const int Capacity = 100_000;

    private readonly Queue<(string Key, double Stamp, bool IsDeletion, Instant At)> _writes = [];

    public void Add(StateEntry entry, Instant now)
    {
        if (_writes.Count == Capacity)
            _writes.Dequeue();

        _writes.Enqueue((entry.Key, entry.Stamp, entry.Value.Length == 0, now));
    }

    /// <summary>Notes that the connection works, so that earlier writes have arrived.</summary>
    public void OnConnected(Instant now)
    {
        while (_writes.TryPeek(out var oldest) && oldest.At + Departure.ConnectionLost.Grace < now)
            _writes.Dequeue();
    }

    /// <summary>Returns the last write of each key.</summary>
    public Dictionary<string, (double Stamp, bool IsDeletion)> ByKey()
    {
        Dictionary<string, (double, bool)> last = [];
        foreach (var (key, stamp, isDeletion, _) in _writes)
            last[key] = (stamp, isDeletion);

        return last;
    }
}
