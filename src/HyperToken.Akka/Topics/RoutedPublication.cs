using Akka.Actor;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Topics;
using HyperToken.Publishing;

namespace HyperToken.Topics;

/// <summary>An object that goes only to the nodes that listen. Its task ends with their number, this node included.</summary>
/// <param name="route">Who gets it.</param>
/// <param name="name">The topic, or the name of the actors.</param>
/// <param name="message">The object, for the actors of this node.</param>
/// <param name="sender">The sender that they see.</param>
/// <param name="payload">The object for other nodes.</param>
internal sealed class RoutedPublication(Route route, string name, object message, IActorRef? sender, ReadOnlyMemory<byte> payload)
    : Publication<int>(TopicMessage.MessageType, payload)
{
    private int _receivers;

    /// <summary>Its broadcast, if the caller needs one whoever listens.</summary>
    public Publication? Broadcast { get; init; }

    public override void Succeed(EnvelopeBody message, int sentTo) => Succeed();

    /// <summary>Gives the object to the router and to this node's actors. Call it in the topics' actor.</summary>
    public void Send(TopicHost host)
    {
        if (route == Route.Topic || (route == Route.TopicIfHeard && IsHeard(host)))
            Publish(host);
        else if (route == Route.TopicIfHeard)
            Succeed();
        else
            SendToActors(host);
    }

    private bool IsHeard(TopicHost host) => host.Router.Registry.SubscribersOf(name).Any(each => each.Registration.Kind != RegistrationKind.Queue);

    private void SendToActors(TopicHost host)
    {
        var listeners = route is Route.OneOfEachQueue or Route.AllOfEachQueue
            ? host.Router.Registry.SubscribersOf(name).Select(each => each.Registration).Where(each => each.Kind == RegistrationKind.Queue).Distinct()
            : [new Registration(RegistrationKind.Actor, name)];
        _receivers = listeners.Sum(to => route is Route.AllActors or Route.OtherNodesActors or Route.AllOfEachQueue ? SendToAll(host, to) : SendToOne(host, to));
        Succeed();
    }

    private void Publish(TopicHost host)
    {
        var (others, needsBroadcast) = host.Router.Publish(name, Payload, isBroadcastAnyway: Broadcast is not null);
        _receivers = others + (host.Subscriptions.Tell(name, message, sender, delivery: null) || needsBroadcast ? 1 : 0);
        if (needsBroadcast)
            host.Peer.Publish(Broadcast ?? new SelectiveBroadcast(Payload, this) { OnDisk = host.Peer.Log.HasFile ? (1, TimeSpan.FromHours(1)) : null });
        if (!needsBroadcast || Broadcast is not null)
            Succeed();
    }

    private int SendToOne(TopicHost host, Registration to)
    {
        var node = host.Router.SendToOne(to, Payload, prefersOwn: route == Route.OwnActorOrOne);
        if (node == host.Context.Self)
            host.Subscriptions.Tell(to, message, sender, isForAll: false);

        return node is null ? 0 : 1;
    }

    private int SendToAll(TopicHost host, Registration to) =>
        host.Router.SendToAll(to, Payload) + (route != Route.OtherNodesActors && host.Subscriptions.Tell(to, message, sender, isForAll: true) ? 1 : 0);

    private void Succeed() => Result.TrySetResult(_receivers);
}

/// <summary>The receivers of a <see cref="RoutedPublication"/>.</summary>
internal enum Route
{
    Topic,

    /// <summary>As <see cref="Topic"/>, but an object without subscribers is not kept for late ones, so it can be sent again.</summary>
    TopicIfHeard,
    OneActor,
    OwnActorOrOne,
    AllActors,
    OtherNodesActors,
    OneOfEachQueue,
    AllOfEachQueue,
}

/// <summary>The broadcast of an object of a selective topic, for logs and older peers.</summary>
internal sealed class SelectiveBroadcast : Publication
{
    private readonly RoutedPublication? _caller;

    /// <param name="payload">The object.</param>
    /// <param name="caller">Waits for the broadcast; null if the object was published earlier.</param>
    public SelectiveBroadcast(ReadOnlyMemory<byte> payload, RoutedPublication? caller)
        : base(TopicMessage.MessageType, payload) => (_caller, IsPatient) = (caller, true);

    public override void Succeed(EnvelopeBody message, int sentTo) => _caller?.Succeed(message, sentTo);

    public override void Fail(Exception cause) => _caller?.Fail(cause);
}
