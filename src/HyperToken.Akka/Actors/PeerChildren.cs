using Akka.Actor;
using HyperToken.Configuration;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;
using HyperToken.Runtime;
using HyperToken.Transport;

namespace HyperToken.Actors;

/// <summary>Starts and watches the children of one incarnation of a <see cref="PeerActor"/>.</summary>
internal sealed class PeerChildren
{
    private readonly IActorContext _context;
    private readonly ChildSetup _setup;
    private readonly ulong _randomSeed;

    public PeerChildren(IActorContext context, ChildSetup setup, TransportSetup transport, InProcessEndpoint endpoint)
    {
        _context = context;
        _setup = setup;
        _randomSeed = transport.RandomSeed;
        TableActor = Start<RoutingTableActor>("routing-table", setup);
        Transport = Start<TransportActor>("transport", transport, endpoint, setup.Links);
    }

    public IActorRef TableActor { get; }

    public IActorRef Transport { get; }

    /// <summary><see cref="ActorRefs.Nobody"/> until the peer has a role.</summary>
    public IActorRef RoleActor { get; private set; } = ActorRefs.Nobody;

    public LookupActors Lookups { get; } = new();

    /// <summary>
    /// Creates an actor's props. Avoids the overload that takes an expression, which would be interpreted again for every lookup.
    /// </summary>
    public static Props PropsOf<TActor>(params object[] arguments)
        where TActor : ActorBase => Props.Create<TActor>(arguments).WithDeploy(Deploy.Local).WithDispatcher(HyperTokenSettings.Dispatcher);

    public void StartRole(NeighbourSnapshot table)
    {
        RoleActor = Start<SupernodeRoleActor>("supernode-role", _setup, _randomSeed);
        RoleActor.Tell(new SignalMessage(new SnapshotPublished(table)));
    }

    public void StartLookup(LookupRequested request) =>
        Lookups.Add(request, Start<KademliaLookupActor>($"lookup-{request.Number}", _setup, request, TableActor));

    /// <summary>Whether the peer must restart when this actor stops.</summary>
    public bool IsEssential(IActorRef actor) => actor.Equals(TableActor) || actor.Equals(Transport) || actor.Equals(RoleActor);

    /// <summary>
    /// Whether a child sent the signal before the peer's actor restarted. Lookup numbers are reused after a restart, and a new lookup must
    /// not get an old result.
    /// </summary>
    public bool IsStale(PeerSignal signal, IActorRef sender) => signal switch
    {
        LookupCompleted completed => !Lookups.IsRunBy(completed.Number, sender),
        SnapshotPublished or TableSettled or TableRestarted or ProbesFinished => !sender.Equals(TableActor),
        RolePublished or RoleChanged or SelfChanged or MeshWanted or MeshUnwanted or StrategyChosen or JoinCompleted =>
            !sender.Equals(RoleActor),
        _ => false,
    };

    private IActorRef Start<TActor>(string name, params object[] arguments)
        where TActor : ActorBase => _context.Watch(_context.ActorOf(PropsOf<TActor>(arguments), name));
}
