using HyperToken.Overlay.Kademlia;

namespace HyperToken.Simulation.Warm;

/// <summary>
/// The contacts chosen so far for one bucket of a generated routing table. They are spread over the bucket's sub-prefixes: eight equal
/// parts of its id range.
/// </summary>
internal ref struct BucketBuilder
{
    private readonly int[] _chosen;
    private readonly ulong _ownerPrefix;
    private readonly int _maxPerSubPrefix;
    private long _packedSubPrefixCounts;
    private int _count;

    public BucketBuilder(int k, ulong prefix, int depth)
    {
        _chosen = new int[k];
        _ownerPrefix = prefix;
        Depth = depth;

        // A lookup stops filling a sub-prefix once it holds its share of the bucket.
        _maxPerSubPrefix = Math.Max(1, (k + KademliaSettings.SubPrefixes - 1) / KademliaSettings.SubPrefixes);
    }

    /// <summary>The number of leading bits that the contacts share with the table's owner.</summary>
    public int Depth { get; }

    public readonly bool IsFull => _count == _chosen.Length;

    public readonly ReadOnlySpan<int> Chosen => _chosen.AsSpan(0, _count);

    /// <summary>Adds a peer unless it is present or the bucket is full.</summary>
    public void TryAdd(int peer, ulong prefix)
    {
        if (IsFull || Chosen.Contains(peer))
            return;

        _chosen[_count++] = peer;
        _packedSubPrefixCounts += 1L << CounterShift(prefix);
    }

    /// <summary>Adds a peer unless its sub-prefix has its share already.</summary>
    public void TryAddEvenly(int peer, ulong prefix)
    {
        if (((_packedSubPrefixCounts >> CounterShift(prefix)) & 0xFF) < _maxPerSubPrefix)
            TryAdd(peer, prefix);
    }

    /// <summary>Fills the rest of the bucket with the peers of a <see cref="PrefixRange"/> that joined first.</summary>
    public void AddEarliest(Generation all, PrefixRange range)
    {
        if (range.Count <= _chosen.Length - _count)
        {
            for (var place = range.First; place < range.First + range.Count; place++)
                TryAdd(all[place], all.PrefixAt(place));

            return;
        }

        // The k earliest peers are always enough to fill the bucket. Peers are indexed in order of joining, so the negated
        // index makes the queue evict the latest one.
        var earliest = new PriorityQueue<int, int>();
        for (var place = range.First; place < range.First + range.Count; place++)
        {
            var peer = all[place];
            if (earliest.Count < _chosen.Length)
                earliest.Enqueue(place, -peer);
            else
                earliest.EnqueueDequeue(place, -peer);
        }

        var places = new List<int>(earliest.Count);
        while (earliest.TryDequeue(out var place, out _))
            places.Add(place);

        for (var i = places.Count - 1; i >= 0; i--)
            TryAdd(all[places[i]], all.PrefixAt(places[i]));
    }

    /// <summary>Returns the position of the counter for a sub-prefix: eight counters of eight bits share one number.</summary>
    private readonly int CounterShift(ulong prefix)
    {
        // The sub-prefix follows the bits shared with the owner and the first bit that differs.
        var remainingBits = (prefix ^ _ownerPrefix) << Depth << 1;
        return (int)(remainingBits >> (64 - KademliaSettings.SubPrefixBits)) * 8;
    }
}
