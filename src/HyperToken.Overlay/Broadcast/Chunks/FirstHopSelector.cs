using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Broadcast.Chunks;

/// <summary>
/// Chooses the first hop for each chunk of a large message. That peer then broadcasts the chunk. Peers with an open link and low latency
/// are preferred, because the whole network waits for this hop.
/// </summary>
internal sealed class FirstHopSelector
{
    /// <summary>The minimum number of candidates, so that the messages of one origin do not always load the same few peers.</summary>
    private const int MinCandidates = 30;

    /// <summary>A first hop sends a dozen copies of its chunks. Fewer first hops would each send more than the origin does.</summary>
    private const int MinLinkedCandidates = 12;

    private readonly List<Candidate> _candidates = [];
    private readonly RandomSource _random;
    private int _next;

    /// <param name="neighbours">The contacts to choose from, and the links to them.</param>
    /// <param name="timeouts">Estimates the latency of each contact.</param>
    /// <param name="chunkCount">The number of chunks.</param>
    /// <param name="random">The source of randomness.</param>
    public FirstHopSelector(PeerNeighbours neighbours, ResponseTimeouts timeouts, int chunkCount, RandomSource random)
    {
        _random = random;
        var table = neighbours.Table;
        for (var bucket = table.LowestBucket; bucket < PeerId.Bits; bucket++)
        {
            foreach (ref readonly var entry in table.Bucket(bucket))
            {
                if (timeouts.TrustIn(entry) == Trust.Trusted)
                    _candidates.Add(timeouts.ToCandidate(table.Self, entry));
            }
        }

        if (neighbours.AreLinksCostly && _candidates.Count(IsLinked) >= MinLinkedCandidates)
            _candidates.RemoveAll(candidate => !IsLinked(candidate));

        _candidates.Sort(static (left, right) => left.RoundTripMicros.CompareTo(right.RoundTripMicros));
        var limit = Math.Max(MinCandidates, chunkCount);
        if (_candidates.Count > limit)
            _candidates.RemoveRange(limit, _candidates.Count - limit);

        bool IsLinked(Candidate candidate) => neighbours.HasLink(candidate.Contact.Id);
    }

    /// <summary>
    /// Returns the peer for the next chunk, or null if no contact is <see cref="Trust.Trusted"/>. No peer is chosen again until all have
    /// been chosen.
    /// </summary>
    public Contact? Next()
    {
        if (_candidates.Count == 0)
            return null;
        if (_next == _candidates.Count)
            _next = 0;

        var chosen = _next + _random.Next(_candidates.Count - _next);
        (_candidates[_next], _candidates[chosen]) = (_candidates[chosen], _candidates[_next]);
        return _candidates[_next++].Contact;
    }
}
