using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Records;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Measures;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Peers;
using HyperToken.Simulation.Results;

namespace HyperToken.Simulation.Runs;

/// <summary>Random lookups or searches for random leaves, with their results compared to the actual network.</summary>
internal sealed class LookupPhase
{
    private const int PerSecond = 1_000;
    private readonly SimulatedPeer[] _peers;
    private readonly ClosestPeers _truth;
    private readonly Dictionary<PeerId, PeerId[]> _supernodesOf = [];
    private readonly int _k;
    private readonly Lock _totalsLock = new();

    // A peer may search for the same leaf several times at once. Its searches end in the order in which they began.
    private readonly Dictionary<(int Asker, PeerId Target), Queue<Instant>> _startTimes = [];
    private readonly List<int> _micros = [];
    private long _count;
    private long _queries;
    private long _rounds;
    private long _nearestFound;
    private long _found;
    private long _sought;

    /// <summary>Prepares lookups among the given peers, or among all live ones.</summary>
    public LookupPhase(SimulationWorld world, IEnumerable<SimulatedPeer>? among = null)
    {
        _peers = [.. among ?? world.Alive];
        _k = world.Options.K;
        _truth = new ClosestPeers(_peers.Where(peer => world.Options.Nat == 0 || !peer.IsLeaf).Select(peer => peer.Contact.Id));
        if (!FindsLeaves(world))
            return;

        foreach (var leaf in _peers.Where(peer => peer.IsLeaf))
            _supernodesOf.Add(leaf.Contact.Id, [.. leaf.Local!.Peer.Neighbours.Role!.Supernodes.Select(supernode => supernode.Id)]);
    }

    /// <summary>Returns the number of lookups that have ended.</summary>
    public long Completed() => Volatile.Read(ref _count);

    /// <summary>Schedules the lookups.</summary>
    public void Schedule(SimulationWorld world, int lookups)
    {
        var random = new RandomSource(world.Options.Seed ^ StatelessRandom.Salt("lookups"));
        var requesters = _peers.Where(peer => !peer.IsHostile).Select(peer => peer.Index).ToArray();
        var at = world.Loop.Now;
        var leaves = FindsLeaves(world) ? _peers.Where(peer => peer.IsLeaf).Select(peer => peer.Contact.Id).ToArray() : [];
        for (var i = 0; i < lookups; i++)
        {
            PeerCommand command = leaves.Length > 0
                ? new PeerCommand.Locate(leaves[random.Next(leaves.Length)])
                : new PeerCommand.FindNode(PeerId.Random(random));
            world.Commands.Add(requesters[random.Next(requesters.Length)], at, command);
            at += TimeSpan.FromMicroseconds(1_000_000 / PerSecond);
        }
    }

    /// <summary>Records that a peer starts a lookup or a search, so that its duration can be measured.</summary>
    public void Began(SimulatedPeer requester, in PeerId target, Instant now)
    {
        lock (_totalsLock)
        {
            if (!_startTimes.TryGetValue((requester.Index, target), out var begun))
            {
                begun = new Queue<Instant>();
                _startTimes.Add((requester.Index, target), begun);
            }

            begun.Enqueue(now);
        }
    }

    /// <summary>Records the result of a lookup. Any worker may call this, and the totals do not depend on the order.</summary>
    public void Completed(SimulatedPeer requester, LookupResult result, Instant now)
    {
        var truth = _truth.Of(result.Target, _k, requester.Contact.Id);
        var found = result.Closest.Select(contact => contact.Id).ToHashSet();
        lock (_totalsLock)
        {
            _count++;
            Ended(requester, result.Target, now);
            _queries += result.Queries;
            _rounds += result.Rounds;
            _sought += truth.Length;
            _found += truth.Count(found.Contains);
            if (truth.Length == 0 || found.Contains(truth[0]))
                _nearestFound++;
        }
    }

    /// <summary>
    /// Records the result of a search for a leaf. It is compared with the leaf's attachments at the start of the searches.
    /// </summary>
    public void Completed(SimulatedPeer requester, LocateResult result, Instant now)
    {
        var truth = _supernodesOf[result.Leaf];
        var found = result.Supernodes.Count(supernode => truth.Contains(supernode.Id));
        lock (_totalsLock)
        {
            _count++;
            Ended(requester, result.Leaf, now);
            _queries += result.Queries;
            _rounds += result.Rounds;
            _sought += truth.Length;
            _found += found;
            if (found > 0)
                _nearestFound++;
        }
    }

    /// <summary>Returns the measurements, or null if there are none.</summary>
    public LookupFigures? Figures() => _count == 0
        ? null
        : new LookupFigures(
            (int)_count,
            (double)_queries / _count,
            (double)_rounds / _count,
            (double)_nearestFound / _count,
            _sought == 0 ? 1 : (double)_found / _sought);

    /// <summary>Returns the time that lookups took, or null if there were none.</summary>
    public Latencies? Latencies()
    {
        lock (_totalsLock)
        {
            _micros.Sort();
            return DeliveryStatistics.Percentiles(_micros);
        }
    }

    private void Ended(SimulatedPeer requester, in PeerId target, Instant now)
    {
        if (_startTimes.TryGetValue((requester.Index, target), out var begun) && begun.TryDequeue(out var start))
            _micros.Add((int)((now - start).Ticks / TimeSpan.TicksPerMicrosecond));
    }

    private static bool FindsLeaves(SimulationWorld world) => world.Options.Topology == Topology.Hybrid;
}

/// <summary>Finds the peers of a given set that are really closest to an id. Lookups are measured against it.</summary>
internal sealed class ClosestPeers
{
    private readonly PeerId[] _sorted;

    public ClosestPeers(IEnumerable<PeerId> alive) => _sorted = [.. alive.Order()];

    /// <summary>Returns the peers closest to an id, closest first, except <paramref name="except"/>.</summary>
    public PeerId[] Of(PeerId target, int count, PeerId except)
    {
        // All ids in a branch of the binary tree are closer to each other than to any id outside. Descend towards the target as long as the
        // branch has enough peers, plus one because it may contain the excluded peer.
        int first = 0, last = _sorted.Length;
        for (var bit = PeerId.Bits - 1; bit >= 0; bit--)
        {
            var middle = FirstWithBit(first, last, bit);
            var (nextFirst, nextLast) = HasBit(target, bit) ? (middle, last) : (first, middle);
            if (nextLast - nextFirst < count + 1)
                break;

            first = nextFirst;
            last = nextLast;
        }

        return
        [
            .. _sorted[first..last]
                .Where(id => id != except)
                .OrderBy(id => target.DistanceTo(id))
                .Take(count),
        ];
    }

    /// <summary>Returns the first position in a branch at which this bit is set. All ids of the branch agree in the higher bits.</summary>
    private int FirstWithBit(int first, int last, int bit)
    {
        while (first < last)
        {
            var middle = first + ((last - first) / 2);
            if (HasBit(_sorted[middle], bit))
                last = middle;
            else
                first = middle + 1;
        }

        return first;
    }

    // The XOR distance to the zero id has the same bits as the id itself.
    private static bool HasBit(in PeerId id, int bit) => id.DistanceTo(default).Bit(bit);
}
