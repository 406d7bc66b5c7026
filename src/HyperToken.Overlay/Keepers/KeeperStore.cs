using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Keepers;

/// <summary>
/// The values that a peer keeps for other peers: one for each key, until it expires. A full store evicts the keys farthest from the peer's
/// id, because a search for such a key finds closer keepers first.
/// </summary>
/// <typeparam name="TValue">The value of a key.</typeparam>
internal sealed class KeeperStore<TValue>(PeerId self, int maxKeys, long maxBytes)
    where TValue : struct, IKeptValue
{
    // No two keys have the same distance, so neither order has ties.
    private static readonly Comparer<Entry> ClosestFirst = Comparer<Entry>.Create(static (left, right) =>
        left.Distance.CompareTo(right.Distance));
    private static readonly Comparer<Entry> EarliestFirst = Comparer<Entry>.Create(static (left, right) =>
    {
        var byExpiry = left.Expiry.CompareTo(right.Expiry);
        return byExpiry != 0 ? byExpiry : left.Distance.CompareTo(right.Distance);
    });

    private readonly Dictionary<PeerId, (TValue Value, Entry Entry)> _byKey = [];
    private readonly SortedSet<Entry> _byExpiry = new(EarliestFirst);
    private readonly SortedSet<Entry> _byDistance = new(ClosestFirst);

    public int Count => _byKey.Count;

    /// <summary>The total length of the values.</summary>
    public long Bytes { get; private set; }

    /// <summary>The earliest expiry of a value, or null if the store is empty.</summary>
    public Instant? NextExpiry { get; private set; }

    public IEnumerable<(PeerId Key, TValue Value)> All => _byKey.Select(static pair => (pair.Key, pair.Value.Value));

    /// <summary>Returns the value of a key, even if it has expired, or null.</summary>
    public TValue? Find(in PeerId key) => _byKey.TryGetValue(key, out var kept) ? kept.Value : null;

    /// <summary>Whether a value of this length fits after replacing the key's current value and evicting all farther keys.</summary>
    public bool HasCapacityFor(in PeerId key, int length)
    {
        var (keys, bytes) = Find(key) is { } replaced ? (Count, Bytes + length - replaced.Length) : (Count + 1, Bytes + length);
        if (Fits(keys, bytes))
            return true;

        var distance = self.DistanceTo(key);
        foreach (var farther in _byDistance.Reverse().TakeWhile(entry => entry.Distance > distance))
        {
            keys--;
            bytes -= farther.Length;
            if (Fits(keys, bytes))
                return true;
        }

        return false;
    }

    /// <summary>Adds or replaces the value of a key. The caller has checked <see cref="HasCapacityFor"/>.</summary>
    /// <returns>The evicted values of other keys.</returns>
    public List<TValue> Set(TValue value)
    {
        var entry = new Entry(value.Key, self.DistanceTo(value.Key), value.Expiry, value.Length);
        if (_byKey.TryGetValue(entry.Key, out var replaced))
            Take(replaced.Entry);

        List<TValue> evicted = [];
        while (!Fits(Count + 1, Bytes + entry.Length))
            evicted.Add(Take(_byDistance.Max!));

        _byKey.Add(entry.Key, (value, entry));
        _byExpiry.Add(entry);
        _byDistance.Add(entry);
        Bytes += entry.Length;
        NextExpiry = _byExpiry.Min?.Expiry;
        return evicted;
    }

    /// <summary>Removes and returns the first expired value, or null.</summary>
    public TValue? TakeExpired(Instant now) => NextExpiry <= now ? Take(_byExpiry.Min!) : null;

    private TValue Take(Entry entry)
    {
        _byKey.Remove(entry.Key, out var kept);
        _byExpiry.Remove(entry);
        _byDistance.Remove(entry);
        Bytes -= entry.Length;
        NextExpiry = _byExpiry.Min?.Expiry;
        return kept.Value;
    }

    private bool Fits(int keys, long bytes) => keys <= maxKeys && bytes <= maxBytes;

    private sealed record Entry(PeerId Key, Distance Distance, Instant Expiry, int Length);
}

/// <summary>A value in a <see cref="KeeperStore{TValue}"/>.</summary>
internal interface IKeptValue
{
    PeerId Key { get; }

    Instant Expiry { get; }

    /// <summary>The bytes that count towards the store's limit.</summary>
    int Length { get; }
}
