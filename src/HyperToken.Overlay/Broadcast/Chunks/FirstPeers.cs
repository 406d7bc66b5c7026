using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Strategy;

namespace HyperToken.Overlay.Broadcast.Chunks;

/// <summary>
/// Chooses the first hop for each chunk of a large message. That peer then broadcasts the chunk. Peers with low latency are preferred,
/// because the whole network waits for this hop.
/// </summary>
internal sealed class FirstPeers
{
    /// <summary>The minimum number of candidates, so that the messages of one origin do not always load the same few peers.</summary>
    private const int Least = 30;

    private readonly List<Candidate> _near = [];
    private readonly RandomSource _random;
    private int _next;

    /// <param name="table">The contacts to choose from.</param>
    /// <param name="timeouts">Estimates the latency of each contact.</param>
    /// <param name="needs">The capabilities that the peers must have.</param>
    /// <param name="chunks">The number of chunks.</param>
    /// <param name="random">The source of randomness.</param>
    public FirstPeers(NeighbourSnapshot table, AnswerTimeouts timeouts, PlanSet needs, int chunks, RandomSource random)
    {
        _random = random;
        for (var bucket = table.LowestBucket; bucket < PeerId.Bits; bucket++)
        {
            foreach (ref readonly var entry in table.Bucket(bucket))
            {
                if (timeouts.TrustIn(entry) == Trust.Trusted && entry.Contact.Plans.HasFlag(needs))
                    _near.Add(timeouts.Assess(table.Self, entry));
            }
        }

        _near.Sort(static (left, right) => left.Micros.CompareTo(right.Micros));
        var most = Math.Max(Least, chunks);
        if (_near.Count > most)
            _near.RemoveRange(most, _near.Count - most);
    }

    /// <summary>
    /// Returns the peer for the next chunk, or null if no contact is trusted. No peer is chosen again until all have been chosen.
    /// </summary>
    public Contact? Next()
    {
        if (_near.Count == 0)
            return null;
        if (_next == _near.Count)
            _next = 0;

        var chosen = _next + _random.Next(_near.Count - _next);
        (_near[_next], _near[chosen]) = (_near[chosen], _near[_next]);
        return _near[_next++].Contact;
    }
}
