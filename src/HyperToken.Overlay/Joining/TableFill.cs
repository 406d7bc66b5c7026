using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;

namespace HyperToken.Overlay.Joining;

/// <summary>
/// Fills a routing table by lookups: first the peer's own id, then every thin sub-prefix (an eighth of a bucket, with too few contacts) of
/// the farther buckets, then its own id again if that may find more. This follows Maymounkov and Mazières 2002, section 2.3, but looks up
/// eight points per bucket instead of one. A bucket filled from a single point holds only the neighbours of that point, while broadcast
/// trees need contacts in all parts of a bucket.
/// </summary>
internal sealed class TableFill
{
    private readonly PeerId _self;
    private readonly KademliaSettings _settings;
    private readonly RandomSource _random;
    private int _bucket = PeerId.Bits - 1;
    private int _lowestBucketToFill = PeerId.Bits;
    private PeerId _farthestNeighbour;
    private int _round;
    private int _pending;
    private bool _foundThin;
    private Step _step;

    public TableFill(PeerId self, KademliaSettings settings, RandomSource random)
    {
        _self = self;
        _settings = settings;
        _random = random;
    }

    /// <summary>The next kind of lookup.</summary>
    private enum Step
    {
        OwnId,
        SubPrefixes,
        OwnIdAgain,
        Done,
    }

    /// <summary>The sub-prefixes in an order that covers a bucket evenly, even if the bucket fills up early.</summary>
    private static ReadOnlySpan<byte> SubPrefixOrder => [0, 4, 2, 6, 1, 5, 3, 7];

    /// <summary>The number of lookups that have completed.</summary>
    public int Lookups { get; private set; }

    public int Queries { get; private set; }

    /// <summary>Whether the self-lookup found any contact.</summary>
    public bool WasAnswered { get; private set; }

    /// <summary>Whether more contacts answered the first self-lookup than failed. If not, the table is unreliable.</summary>
    public bool IsReliable { get; private set; }

    /// <summary>
    /// Whether contacts failed during or just before the fill. The neighbours' first responses may then have been incomplete.
    /// </summary>
    public bool HasFailures { get; set; }

    public bool HasPending => _pending > 0;

    public bool IsDone => _step == Step.Done && _pending == 0;

    /// <summary>
    /// Takes the next lookup, which the caller must start. Returns null if the fill is done, <paramref name="parallelism"/> lookups are
    /// running, or others have to end first. The bucket is -1 for a self-lookup, which looks up the peer's own id.
    /// </summary>
    public (PeerId Target, int Width, int Bucket)? Next(NeighbourSnapshot table, int parallelism)
    {
        if (_pending >= parallelism)
            return null;

        switch (_step)
        {
            case Step.OwnId or Step.OwnIdAgain when _pending == 0:
                _step++;
                return CountAsPending((_self, _settings.K, -1));
            case Step.SubPrefixes when Lookups > 0:
                if (NextThin(table) is { } thin)
                    return CountAsPending(thin);
                if (_pending > 0)
                    return null;

                // Without a second self-lookup, neighbours in a lossy network may miss each other, and broadcasts then reach some of them
                // only by repair. If no sub-prefix was thin, the first self-lookup is recent enough.
                _step = _foundThin && (HasFailures || HasManyNewNeighbours(table)) ? Step.OwnIdAgain : Step.Done;
                return Next(table, parallelism);
            default:
                return null;
        }
    }

    public void OnLookupCompleted(LookupResult result)
    {
        _pending--;
        Lookups++;
        Queries += result.Queries;
        HasFailures |= result.Failures > 0;
        if (Lookups == 1)
        {
            IsReliable = result.Closest.Count > result.Failures;

            // Fewer than k results mean that the lookup found every reachable peer, so no bucket is left to fill.
            _farthestNeighbour = result.Closest.Count < _settings.K ? _self : result.Closest[^1].Id;
            _lowestBucketToFill = result.Closest.Count < _settings.K ? PeerId.Bits : _self.DistanceTo(_farthestNeighbour).BucketIndex;
        }

        WasAnswered |= result.Closest.Count > 0;
        if (!WasAnswered)
            _step = Step.Done;
    }

    private (PeerId Target, int Width, int Bucket) CountAsPending((PeerId Target, int Width, int Bucket) lookup)
    {
        _pending++;
        return lookup;
    }

    /// <summary>
    /// Whether the neighbourhood has grown by a quarter since the first lookup. Many peers are then joining at once, and may have missed
    /// each other.
    /// </summary>
    private bool HasManyNewNeighbours(NeighbourSnapshot table)
    {
        var threshold = _settings.K + (_settings.K / 4) + 1;
        return table.Count >= threshold && _self.CompareDistance(table.Closest(_self, threshold)[^1].Id, _farthestNeighbour) <= 0;
    }

    /// <summary>
    /// Finds the next sub-prefix with too few contacts. The buckets take turns, so that each lookup starts from the results of the previous
    /// lookup in its bucket. Buckets closer than the k-th closest contact are skipped: the self-lookup has found all peers there.
    /// </summary>
    private (PeerId Target, int Width, int Bucket)? NextThin(NeighbourSnapshot table)
    {
        Span<int> counts = stackalloc int[KademliaSettings.SubPrefixes];
        for (; _round < KademliaSettings.SubPrefixes; _round++, _bucket = PeerId.Bits - 1)
        {
            while (_bucket >= _lowestBucketToFill)
            {
                var bucket = _bucket--;
                var subPrefix = SubPrefixOrder[_round];
                var entries = table.Bucket(bucket);
                if (entries.Length >= _settings.K)
                    continue;

                KBucket.CountSubPrefixes(_self, entries, counts);
                if (counts[subPrefix] >= _settings.ThinBelow)
                    continue;

                _foundThin = true;
                return (
                    Distance.InBucket(bucket, subPrefix, KademliaSettings.SubPrefixBits, _random).From(_self),
                    _settings.RefreshWidth,
                    bucket);
            }
        }

        return null;
    }
}
