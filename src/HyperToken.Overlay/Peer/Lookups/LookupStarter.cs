using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Starts a peer's lookups: numbers them, picks their first contacts, and remembers which of them fill the routing table.
/// </summary>
internal sealed class LookupStarter
{
    private readonly KademliaSettings _settings;
    private readonly int _meshReplySize;
    private readonly double _dialRoundTrips;
    private HashSet<uint>? _tableFills;
    private uint _lastNumber;

    public LookupStarter(PeerSettings settings, PeerCounters counters)
    {
        _settings = settings.Kademlia;
        _dialRoundTrips = settings.MaxCostlyLinks > 0 ? settings.Broadcast.Tree.DialRoundTrips : 0;

        // A peer in a full mesh needs to know every other peer, so its maintenance asks for as many contacts as a frame can hold.
        _meshReplySize = settings.Strategy == RoutingStrategy.Naive ? Math.Min(settings.MaxNaiveLinks, FrameCodec.MaxContacts) : 0;
        Counters = counters;
        Conditions = new LookupConditions(_settings);
    }

    /// <summary>The recent failures, to which latency-sensitive lookups adapt.</summary>
    public LookupConditions Conditions { get; }

    /// <summary>The peer's counters.</summary>
    public PeerCounters Counters { get; }

    /// <summary>The number of the next lookup.</summary>
    public uint NextNumber => _lastNumber + 1;

    /// <summary>Returns a number that no lookup will have.</summary>
    public uint TakeNumber() => ++_lastNumber;

    /// <summary>Starts a lookup and returns its number.</summary>
    /// <param name="purpose">What the result is for.</param>
    /// <param name="target">The id to search for.</param>
    /// <param name="width">The number of closest contacts that must answer.</param>
    /// <param name="neighbours">The contacts to begin with.</param>
    /// <param name="output">Receives the signal.</param>
    /// <param name="range">See <see cref="LookupRequested.Range"/>.</param>
    public uint Start(
        LookupPurpose purpose, in PeerId target, int width, PeerNeighbours neighbours, IPeerOutput output, LookupRange? range = null)
    {
        // Hostile peers around the target can fill one bucket, so a lookup of a whole range of ids also needs contacts from another bucket.
        var count = range is not null ? _settings.AnswerSize : _settings.InitialContactsFor(width);
        IReadOnlyList<Contact> seeds = neighbours.Role is { IsLeaf: true } leaf ? leaf.Supernodes : neighbours.Table.Closest(target, count);

        // Maintenance is not latency-sensitive, and should cost as little as possible. A range lookup may query only a limited number of
        // contacts, so it does not replace unresponsive ones.
        var timing = purpose == LookupPurpose.Maintenance
            ? null
            : LookupTiming.Of(neighbours.Table, _settings, width, _dialRoundTrips) with
            {
                ReplacesSilent = range is null,
                WaitsForAll = range?.WaitsForAll ?? true,
                Spares = range is null ? Conditions.SparesFor(width) : 0,
                RetriesAll = range is not null || Conditions.IsLossy,
            };
        return Start(purpose, target, width, seeds, output, range, timing);
    }

    /// <summary>Starts a lookup that checks an earlier result with short responses, and finds any peers that are closer now.</summary>
    public void StartFrom(IReadOnlyList<Contact> closest, LookupPurpose purpose, in PeerId target, IPeerOutput output)
    {
        Counters.Lookups++;
        output.Signal(new LookupRequested(++_lastNumber, purpose, target, closest.Count, _settings.Alpha, closest.Count, closest));
    }

    /// <summary>Starts a lookup that begins with one contact alone, and so finds only the peers of that contact's network.</summary>
    public void StartThrough(Contact entry, in PeerId target, int width, IPeerOutput output) =>
        Start(LookupPurpose.Maintenance, target, width, [entry], output, beginsAtLeaves: true);

    /// <summary>
    /// Starts a lookup that fills the routing table. It begins with the table's closest contacts and <paramref name="extra"/>.
    /// </summary>
    public void StartTableFill(
        in PeerId target, int width, NeighbourSnapshot table, IReadOnlyList<Contact> extra, IPeerOutput output, bool isRoutine = false)
    {
        IReadOnlyList<Contact> seeds = extra.Count == 0
            ? table.Closest(target, _settings.InitialContactsFor(width))
            : [.. table.Closest(target, _settings.InitialContactsFor(width)), .. extra];

        // Remember the number before the request goes out: a host may run the whole lookup synchronously.
        (_tableFills ??= []).Add(NextNumber);
        Start(LookupPurpose.Maintenance, target, width, seeds, output, isRoutine: isRoutine);
    }

    /// <summary>Whether the lookup was one that fills the routing table. It is forgotten, so a second call returns false.</summary>
    public bool TryEndTableFill(uint number) => _tableFills?.Remove(number) ?? false;

    private uint Start(
        LookupPurpose purpose,
        in PeerId target,
        int width,
        IReadOnlyList<Contact> seeds,
        IPeerOutput output,
        LookupRange? range = null,
        LookupTiming? timing = null,
        bool isRoutine = false,
        bool beginsAtLeaves = false)
    {
        var number = ++_lastNumber;
        Counters.Lookups++;

        // A range lookup for a claim is latency-sensitive, and all of the closest contacts have to respond anyway. A lookup without timing
        // is maintenance, and a bucket refresh if its width is below k. With one query at a time, a refresh finds as many contacts with a
        // third of the queries.
        var alpha = range is not null ? Math.Max(_settings.Alpha, _settings.K)
            : timing is not null ? Conditions.Alpha
            : width < _settings.K ? 1
            : _settings.Alpha;

        // A latency-sensitive lookup queries k contacts at once. If each listed the whole mesh, the responses would time out on a slow
        // connection.
        var wanted = Math.Max(timing is null ? _meshReplySize : 0, _settings.ResponseSizeFor(width));
        output.Signal(new LookupRequested(number, purpose, target, width, alpha, wanted, seeds)
        {
            Range = range,
            Timing = timing,
            RoutineWanted = isRoutine ? Math.Max(_meshReplySize, _settings.K) : null,
            BeginsAtLeaves = beginsAtLeaves,
        });
        return number;
    }
}
