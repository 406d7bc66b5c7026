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
internal sealed class RoutedPublication(TopicRoute route, string name, object message, IActorRef? sender, ReadOnlyMemory<byte> payload)
    : Publication<int>(TopicMessage.MessageType, payload)
{
    private int _receivers;

    /// <summary>Its broadcast, if the caller needs one whoever listens.</summary>
    public Publication? Broadcast { get; init; }

    public override void Succeed(EnvelopeBody message, int sentTo) => Succeed();

    /// <summary>Gives the object to the router and to this node's actors. Call it in the topics' actor.</summary>
    public void Send(TopicHost host)
    {
        if (route == TopicRoute.Topic || (route == TopicRoute.TopicIfHeard && host.Router.IsHeard(name)))
        {
            Publish(host);
            return;
        }

        if (route != TopicRoute.TopicIfHeard)
            _receivers = host.Router.Send(route, name, Payload, (to, isForAll) => host.Subscriptions.Tell(to, message, sender, isForAll));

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

    private void Succeed() => Result.TrySetResult(_receivers);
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
