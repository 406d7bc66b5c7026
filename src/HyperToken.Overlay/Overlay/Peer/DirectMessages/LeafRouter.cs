using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Records;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Carries messages to leaves on their last hops, in a network with locate records. If no known peer is closer to the target, the message
/// is "handed over" to one of the supernodes that the target's <see cref="LocateRecord"/> names. A supernode that gets a message this way
/// either has a link to the leaf or reports a failure, so an outdated record cannot cause loops.
/// </summary>
internal sealed class LeafRouter
{
    private readonly PeerId _self;
    private readonly LeafLocator _locator;
    private readonly TimeSpan _responseTimeout;
    private readonly PeerCounters _counters;
    private readonly Dictionary<PeerId, List<Route>> _awaitingSearch = [];
    private readonly LinkedList<Route> _handedOver = [];

    public LeafRouter(PeerId self, LeafLocator locator, PeerSettings settings, PeerCounters counters)
    {
        _self = self;
        _locator = locator;
        _responseTimeout = settings.RouteTimeout / 5;
        _counters = counters;
    }

    /// <summary>The time at which the earliest silent supernode is given up.</summary>
    public Instant NextDeadline => _handedOver.First?.Value.LeafDelivery!.NextTryAt ?? Instant.Never;

    /// <summary>The number of messages that wait for a search for their target.</summary>
    public int AwaitingSearchCount => _awaitingSearch.Sum(waiting => waiting.Value.Count);

    /// <summary>
    /// Whether this peer got the message because of a locate record. It did if the sender is not a leaf and is closer to the target than
    /// this peer: in ordinary routing, only the hop from a leaf to its supernode can lead away from the target.
    /// </summary>
    public bool IsHandedOver(Route route, PeerNeighbours neighbours) =>
        route.From is { } from && !IsLeaf(from, neighbours) && route.Frame.Target.CompareDistance(from.Id, _self) < 0;

    /// <summary>Sends a message that cannot get closer by id to its target's next supernode, or searches for the supernodes.</summary>
    /// <returns>False if there is no supernode left to try or to wait for.</returns>
    public bool TryNextSupernode(Route route, Turn turn)
    {
        Forget(route);
        if (route.LeafDelivery is null && !TryBegin(route, turn))
            return false;

        var delivery = route.LeafDelivery!;
        if (delivery.Next(route, _self) is { } supernode)
        {
            _counters.RoutesHandedOver++;
            route.Tried.Add(supernode);
            delivery.NextTryAt = turn.Now + _responseTimeout;
            delivery.Waiting = _handedOver.AddLast(route);
            turn.Send(supernode, route.Frame);
            return true;
        }

        if (delivery.MaySearch && _locator.Search(route.Frame.Target, turn))
        {
            GetOrAddSearchWaiters(route.Frame.Target).Add(route);
            return true;
        }

        // A silent supernode may have delivered the message, so keep waiting for its answer.
        return delivery.WasSilent;
    }

    /// <summary>Removes and returns the first message whose supernode has been silent for too long, or null.</summary>
    public Route? TakeTimedOut(Instant now)
    {
        if (_handedOver.First?.Value is not { } route || route.LeafDelivery!.NextTryAt > now)
            return null;

        Forget(route);
        route.LeafDelivery.WasSilent = true;
        return route;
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

    /// <summary>Stops waiting for a supernode's response to a message, or for the search for its target.</summary>
    public void Forget(Route route)
    {
        if (route.LeafDelivery is not { } delivery)
            return;

        if (delivery.Waiting is { } waiting)
            _handedOver.Remove(waiting);

        delivery.Waiting = null;
        if (_awaitingSearch.TryGetValue(route.Frame.Target, out var searching) && searching.Remove(route) && searching.Count == 0)
            _awaitingSearch.Remove(route.Frame.Target);
    }

    private static bool IsLeaf(Contact contact, PeerNeighbours neighbours) =>
        contact.Mode == ContactMode.Leaf
        || (neighbours.Role is { } role && (Has(role.PrimaryLeaves, contact) || Has(role.StandbyLeaves, contact)));

    private static bool Has(IReadOnlyList<Contact> contacts, Contact contact) => contacts.Any(other => other.Id == contact.Id);

    /// <summary>
    /// Starts a delivery by locate record. Only two peers on the path search for the record: the one closest to the target, and
    /// the first supernode on the path, once its next hops have failed. Otherwise a message to a nonexistent id would cause a
    /// search at every hop.
    /// </summary>
    private bool TryBegin(Route route, Turn turn)
    {
        if (turn.Neighbours.IsLeaf || IsHandedOver(route, turn.Neighbours))
            return false;
        if (route.Tried.Count > 0 && route.From is { } from && !IsLeaf(from, turn.Neighbours))
            return false;

        route.LeafDelivery = new LeafDelivery();
        if (_locator.KnownSupernodesOf(route.Frame.Target, turn.Now) is { } supernodes)
            route.LeafDelivery.StartRound(supernodes);

        return true;
    }

    private List<Route> GetOrAddSearchWaiters(in PeerId leaf)
    {
        if (!_awaitingSearch.TryGetValue(leaf, out var waiting))
            _awaitingSearch.Add(leaf, waiting = []);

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

    /// <summary>The message's node in the list of those that wait for a response, or null.</summary>
    public LinkedListNode<Route>? Waiting { get; set; }

    /// <summary>The time at which the next supernode is tried.</summary>
    public Instant NextTryAt { get; set; }

    /// <summary>Whether a supernode never answered. The leaf may have got the message anyway.</summary>
    public bool WasSilent { get; set; }

    /// <summary>Whether to search for the leaf. A second search is worthwhile only if the first one found supernodes.</summary>
    public bool MaySearch => _rounds == 0 || (_rounds < MaxRounds && _supernodes.Count > 0);

    /// <summary>Starts a new round with these supernodes, which may be none.</summary>
    public void StartRound(IReadOnlyList<Contact> supernodes)
    {
        _supernodes = supernodes;
        _rounds++;
    }

    /// <summary>Returns the next supernode to try. The leaf's primary supernode comes first.</summary>
    public Contact? Next(Route route, PeerId self) =>
        _supernodes.FirstOrDefault(supernode => supernode.Id != self && supernode.Id != route.From?.Id && !route.HasTried(supernode));
}
