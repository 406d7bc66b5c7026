using Google.Protobuf;
using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Topics;

/// <summary>
/// Chooses the nodes that get a message for registered actors or for queues (DistributedPubSub's groups), and sends it to them.
/// </summary>
internal sealed class ReceiverSelector(TopicContext context, SessionTable sessions, Registry registry)
{
    private long _round;

    /// <summary>Hands a message to one or all of this node's actors under a registration. Returns false if there are none.</summary>
    public delegate bool DeliverHere(Registration to, bool isForAll);

    /// <summary>Returns the number of nodes that get the message, this one included.</summary>
    public int Send(RoutedObject routed, DeliverHere deliverHere) =>
        RegistrationsOf(routed.Route, routed.Name)
            .Where(to => routed.Scope?.Served.Contains(to) != true)
            .Sum(to => SendTo(to, routed, deliverHere));

    /// <summary>Whether a receiver on another node would miss an object if it were delivered only on this node.</summary>
    public bool IsWantedElsewhere(TopicRoute route, string name) => route switch
    {
        TopicRoute.Topic or TopicRoute.TopicIfSubscribed => registry.ReceiversOf(name) is { Nodes.Length: > 0 } or { NeedsBroadcast: true },
        TopicRoute.AllActors or TopicRoute.AllOfEachQueue or TopicRoute.OtherNodesActors =>
            RegistrationsOf(route, name).Any(to => registry.FindAll(to.Kind, to.Name, to.Label).Any(each => each.Node != context.Self)),
        _ => RegistrationsOf(route, name)
            .Any(to => registry.Find(context.Self, to) is null && registry.FindAll(to.Kind, to.Name, to.Label).Any()),
    };

    /// <summary>Sends a message to one of the nodes with a registration, by round robin. Returns false if there is none.</summary>
    /// <remarks>Without <paramref name="deliverHere"/>, only other nodes are chosen.</remarks>
    public bool SendToOne(Registration to, ReadOnlyMemory<byte> payload, bool prefersOwn, DeliverHere? deliverHere)
    {
        // False sorts first: this node if it is preferred, then responsive nodes, and among those the one chosen longest ago.
        var chosen = registry.FindAll(to.Kind, to.Name, to.Label)
            .Where(each => deliverHere is not null || each.Node != context.Self)
            .MinBy(each => (!prefersOwn || each.Node != context.Self, each.Node.IsSilent, each.LastChosenRound));
        if (chosen is null)
            return false;

        chosen.LastChosenRound = ++_round;
        if (chosen.Node == context.Self)
            deliverHere!(to, isForAll: false);
        else
            sessions.SendOrDrop(chosen.Node, ItemOf(to, payload, isForAll: false));

        return true;
    }

    private static byte[] ItemOf(Registration to, ReadOnlyMemory<byte> payload, bool isForAll) =>
        new SessionItem
        {
            Sent = new SentMessage { To = to.ToMessage(), IsForAll = isForAll, Message = UnsafeByteOperations.UnsafeWrap(payload) },
        }.ToByteArray();

    private int SendTo(Registration to, RoutedObject routed, DeliverHere deliverHere)
    {
        var isForHere = routed.Scope?.IsThisNode != false;
        var isForOthers = routed.Scope?.IsThisNode != true;
        switch (routed.Route)
        {
            case TopicRoute.OtherNodesActors:
            case TopicRoute.OwnActorOrAll when !isForHere || registry.Find(context.Self, to) is null:
                return isForOthers ? SendToOthers(to, routed.Payload) : 0;
            case TopicRoute.AllActors or TopicRoute.AllOfEachQueue:
                return (isForOthers ? SendToOthers(to, routed.Payload) : 0) + (isForHere && deliverHere(to, isForAll: true) ? 1 : 0);
            case var _ when !isForOthers:
                return deliverHere(to, isForAll: false) && routed.Scope!.Served.Add(to) ? 1 : 0;
            default:
                var prefersOwn = routed.Route is TopicRoute.OwnActorOrOne or TopicRoute.OwnActorOrAll;
                return SendToOne(to, routed.Payload, prefersOwn, isForHere ? deliverHere : null) ? 1 : 0;
        }
    }

    private IEnumerable<Registration> RegistrationsOf(TopicRoute route, string name) =>
        route is TopicRoute.OneOfEachQueue or TopicRoute.AllOfEachQueue
            ? registry.SubscribersOf(name).Select(each => each.Registration).Where(each => each.Kind == RegistrationKind.Queue).Distinct()
            : [new Registration(RegistrationKind.Actor, name)];

    private int SendToOthers(Registration to, ReadOnlyMemory<byte> payload)
    {
        var item = ItemOf(to, payload, isForAll: true);
        var others = registry.FindAll(to.Kind, to.Name, to.Label).Where(each => each.Node != context.Self).ToArray();
        foreach (var other in others)
            sessions.SendOrDrop(other.Node, item);

        return others.Length;
    }
}

/// <summary>The receivers of an object that goes only to the nodes with subscribers.</summary>
internal enum TopicRoute
{
    Topic,

    /// <summary>
    /// Like <see cref="Topic"/>, but an object without subscribers is not retained for late subscribers, so the caller can send it
    /// again without causing a duplicate.
    /// </summary>
    TopicIfSubscribed,
    OneActor,

    /// <summary>An actor of this node or, if it has none, one actor of another node.</summary>
    OwnActorOrOne,

    /// <summary>An actor of this node or, if it has none, all actors of the other nodes.</summary>
    OwnActorOrAll,
    AllActors,
    OtherNodesActors,
    OneOfEachQueue,
    AllOfEachQueue,
}
