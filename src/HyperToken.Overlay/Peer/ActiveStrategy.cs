using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// The routing strategy that a peer follows now. It determines the plan for the peer's broadcasts, the full mesh (naive strategy), and
/// whether the peer takes part in supernode roles. A change closes no links and drops no messages, because each message names its own plan.
/// </summary>
internal sealed class ActiveStrategy
{
    private readonly PeerSettings _settings;
    private readonly PeerCounters _counters;
    private readonly LookupStarter _lookups;

    public ActiveStrategy(PeerSettings settings, PeerCounters counters, LookupStarter lookups)
    {
        _settings = settings;
        _counters = counters;
        _lookups = lookups;
        Current = settings.Strategy;
        IsAutomatic = Current == RoutingStrategy.Auto;
        HasRole = IsAutomatic || StrategyPlans.HasRoles(Current);
        Mesh = MeshFor(Current);
    }

    /// <summary>The current strategy, or <see cref="RoutingStrategy.Auto"/> until the first one was chosen.</summary>
    public RoutingStrategy Current { get; private set; }

    /// <summary>Whether the strategy follows the size of the network.</summary>
    public bool IsAutomatic { get; private set; }

    /// <summary>Whether the peer takes part in supernode roles. It never stops doing so, because leaves may depend on it.</summary>
    public bool HasRole { get; private set; }

    /// <summary>Whether the peer starts as a leaf instead of a server (a peer that is in routing tables).</summary>
    public bool StartsAsLeaf => StrategyPlans.HasRoles(_settings.Strategy) && !_settings.Supernode.IsPermanent;

    /// <summary>The full mesh of a peer that follows the naive strategy, otherwise null.</summary>
    public MeshLinks? Mesh { get; private set; }

    /// <summary>The plan for the peer's own broadcasts. A full mesh floods only if the application has chosen it by name.</summary>
    public BroadcastPlan Plan =>
        _settings.Broadcast.Plan ?? (IsAutomatic && Mesh is not null ? BroadcastPlan.Tree : StrategyPlans.DefaultPlan(Current));

    /// <summary>Follows the strategy that the application asks for.</summary>
    public void Follow(RoutingStrategy wanted, IReadOnlyList<Contact> seeds, Turn turn)
    {
        IsAutomatic = wanted == RoutingStrategy.Auto;
        if (!HasRole && (IsAutomatic || StrategyPlans.HasRoles(wanted)))
        {
            HasRole = true;
            turn.Signal(new RoleStarted(seeds, Current, IsServer: true));
        }

        if (HasRole)
            turn.Signal(new StrategyWanted(wanted));
        if (!IsAutomatic)
            Change(wanted, networkSize: 0, turn);
    }

    /// <summary>Sets <c>HasRole</c>, because this peer or a neighbour cannot be dialled.</summary>
    /// <returns>Whether the peer now has to start its supernode role.</returns>
    public bool TryStartRole() => !HasRole && (HasRole = true);

    /// <summary>Changes the strategy. A peer that becomes naive opens links to every peer it knows, and to those that they know.</summary>
    /// <param name="strategy">The new strategy, never <see cref="RoutingStrategy.Auto"/>.</param>
    /// <param name="networkSize">The size of the network that led to the choice, or 0 if the application chose.</param>
    /// <param name="turn">The current turn.</param>
    public void Change(RoutingStrategy strategy, int networkSize, Turn turn)
    {
        if (strategy == Current)
            return;

        var from = Current;
        Current = strategy;
        Mesh = MeshFor(strategy);
        if (from != RoutingStrategy.Auto)
            _counters.StrategyChanges++;

        turn.Signal(new StrategyChanged(from, strategy, networkSize, turn.Now + _settings.Broadcast.Repair.Window));
        if (Mesh is null)
            return;

        var self = turn.Neighbours.Table.Self;
        Mesh.RequestLinks(turn.Neighbours.Table.Closest(self, _settings.MaxNaiveLinks), turn);
        _lookups.Start(LookupPurpose.Maintenance, self, _settings.Kademlia.K, turn.Neighbours, turn.Output);
    }

    private MeshLinks? MeshFor(RoutingStrategy strategy) =>
        strategy == RoutingStrategy.Naive ? new MeshLinks(_settings.MaxNaiveLinks) : null;
}

/// <summary>The full mesh of a naive peer. It opens a link to every peer that it discovers, up to a limit.</summary>
internal sealed class MeshLinks
{
    private readonly int _limit;
    private readonly HashSet<PeerId> _wanted = [];

    public MeshLinks(int limit) => _limit = limit;

    /// <summary>
    /// Answers with the closest servers among both the links and the routing table, so that a newcomer can learn the whole mesh from one
    /// query.
    /// </summary>
    public static FindNodeReplyFrame ReplyTo(Contact from, FindNodeFrame find, PeerNeighbours neighbours) =>
        new(find.Request,
        [
            .. neighbours.Linked
                .Concat(neighbours.Table.Closest(find.Target, find.Count))
                .DistinctBy(contact => contact.Id)
                .Where(contact => contact.Id != from.Id && contact.Mode == ContactMode.Server)
                .OrderBy(contact => find.Target.DistanceTo(contact.Id))
                .Take(find.Count),
        ]);

    /// <summary>
    /// Requests the missing links. Each one counts towards the limit until <see cref="StopWaitingFor"/> is called for it.
    /// </summary>
    public void RequestLinks(IReadOnlyList<Contact> contacts, Turn turn)
    {
        foreach (var contact in contacts)
        {
            var hasCapacity = turn.Neighbours.Linked.Count + _wanted.Count < _limit;
            if (hasCapacity && contact.Id != turn.Neighbours.Table.Self && !turn.Neighbours.HasLink(contact.Id) && _wanted.Add(contact.Id))
                turn.Signal(new LinkWanted(contact));
        }
    }

    /// <summary>Forgets the request for a link. Call it when the link has opened, has closed or could not be opened.</summary>
    public void StopWaitingFor(in PeerId id) => _wanted.Remove(id);
}
