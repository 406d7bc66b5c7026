using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Records;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Finds the last hop of a message that cannot get closer to its target. The message is "handed over" to one of the supernodes that the
/// target's <see cref="LocateRecord"/> names, or to a neighbour of a target that this peer cannot dial. A peer that gets a message this way
/// either reaches the target itself or reports a failure, so an outdated record cannot cause loops.
/// </summary>
internal sealed class LeafRouter(PeerId self, LeafLocator locator)
{
    private readonly Dictionary<PeerId, List<Route>> _awaitingSearch = [];

    /// <summary>The number of messages that wait for a search for their target.</summary>
    public int AwaitingSearchCount => _awaitingSearch.Sum(waiting => waiting.Value.Count);

    /// <summary>
    /// Whether this peer got the message because of a locate record. It did if the sender is not a leaf and is closer to the target than
    /// this peer: in ordinary routing, only the hop from a leaf to its supernode can lead away from the target.
    /// </summary>
    public bool IsHandedOver(Route route, PeerNeighbours neighbours) =>
        route.From is { } from && !IsLeaf(from, neighbours) && route.Frame.Target.CompareDistance(from.Id, self) < 0;

    /// <summary>Whether this peer is a server, and the message is its own or comes straight from a leaf.</summary>
    public static bool IsFirstServer(Route route, PeerNeighbours neighbours) =>
        !neighbours.IsLeaf && (route.From is not { } from || IsLeaf(from, neighbours));

    /// <summary>Returns the next peer to hand a message over to, or null if none is known.</summary>
    public Contact? NextSupernode(Route route, Turn turn) =>
        route.LeafDelivery is not null || TryBegin(route, turn) ? route.LeafDelivery!.Next(route, self, turn.Neighbours) : null;

    /// <summary>Searches for the target's supernodes. Returns false if that is not this peer's job, or would not help.</summary>
    public bool TrySearch(Route route, Turn turn)
    {
        if (route.LeafDelivery is not { MaySearch: true })
            return false;
        if (!locator.Search(route.Frame.Target, turn))
        {
            route.HasMetBusyPeer = true;
            return false;
        }

        GetOrAddSearchWaiters(route.Frame.Target).Add(route);
        return true;
    }

    /// <summary>Removes and returns the messages that waited for this search.</summary>
    public IReadOnlyList<Route> TakeLocated(LocateResult located)
    {
        if (!_awaitingSearch.Remove(located.Leaf, out var waiting))
            return [];

        foreach (var route in waiting)
            route.LeafDelivery!.StartRound(located.Supernodes);

        return waiting;
    }

    /// <summary>Stops waiting for the search for a message's target.</summary>
    public void Forget(Route route)
    {
        if (_awaitingSearch.TryGetValue(route.Frame.Target, out var searching) && searching.Remove(route) && searching.Count == 0)
            _awaitingSearch.Remove(route.Frame.Target);
    }

    private static bool IsLeaf(Contact contact, PeerNeighbours neighbours) =>
        contact.Mode == ContactMode.Leaf
        || (neighbours.Role is { } role && (Has(role.PrimaryLeaves, contact) || Has(role.StandbyLeaves, contact)));

    private static bool Has(IReadOnlyList<Contact> contacts, Contact contact) => contacts.Any(other => other.Id == contact.Id);

    /// <summary>
    /// Starts a delivery by locate record. Only two peers on the path search for the record: the one closest to the target, and
    /// the first server on the path, once its next hops have failed or stay silent. Otherwise a message to a nonexistent id would
    /// cause a search at every hop.
    /// </summary>
    private bool TryBegin(Route route, Turn turn)
    {
        if (turn.Neighbours.IsLeaf || IsHandedOver(route, turn.Neighbours))
            return false;
        if (route.WasReturned && !IsFirstServer(route, turn.Neighbours))
            return false;

        route.LeafDelivery = new LeafDelivery();
        if (locator.KnownSupernodesOf(route.Frame.Target, turn.Now) is { } supernodes)
            route.LeafDelivery.StartRound(supernodes);

        return true;
    }

    private List<Route> GetOrAddSearchWaiters(in PeerId leaf)
    {
        if (!_awaitingSearch.TryGetValue(leaf, out var waiting))
        {
            waiting = [];
            _awaitingSearch.Add(leaf, waiting);
        }

        return waiting;
    }
}

/// <summary>The last hops of a message to a leaf: the supernodes to try, and the number of searches made.</summary>
internal sealed class LeafDelivery
{
    /// <summary>Two rounds: one with the supernodes known or found first, and one more if the leaf has left all of them.</summary>
    private const int MaxRounds = 2;

    private IReadOnlyList<Contact> _supernodes = [];
    private int _rounds;

    /// <summary>Whether to search for the leaf. A second search is worthwhile only if the first one found supernodes.</summary>
    public bool MaySearch => _rounds == 0 || (_rounds < MaxRounds && _supernodes.Count > 0);

    /// <summary>Starts a new round with these supernodes, which may be none.</summary>
    public void StartRound(IReadOnlyList<Contact> supernodes)
    {
        _supernodes = supernodes;
        _rounds++;
    }

    /// <summary>Returns the next supernode to try: those with an open link first, and among equals the leaf's primary.</summary>
    public Contact? Next(Route route, PeerId self, PeerNeighbours neighbours) => _supernodes
        .Where(supernode => supernode.Id != self && supernode.Id != route.From?.Id && !route.HasTried(supernode))
        .OrderByDescending(supernode => neighbours.HasLink(supernode.Id))
        .FirstOrDefault();
}
