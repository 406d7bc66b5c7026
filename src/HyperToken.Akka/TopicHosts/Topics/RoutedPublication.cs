using Akka.Actor;
using HyperToken.FanOut;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Topics;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.TopicHosts;

/// <summary>An object that goes only to the nodes with subscribers. Its task returns their number, this node included.</summary>
/// <param name="route">Selects the receivers.</param>
/// <param name="own">The object. Its topic may be the name of actors.</param>
internal sealed class RoutedPublication(TopicRoute route, OwnObject own)
    : Publication<int>(TopicMessage.MessageType, own.Payload), INoSerializationVerificationNeeded
{
    private bool _isDeliveredHere;

    /// <summary>Whether the call may complete before the object is routed, because the caller needs no count of receivers.</summary>
    public bool MayCompleteBeforeRouting { get; init; }

    /// <summary>The object's broadcast, if the caller needs one regardless of subscribers.</summary>
    public Publication? Broadcast { get; init; }

    /// <inheritdoc cref="RoutedObject.Scope"/>
    public RouteScope? Scope { get; init; }

    public RoutedObject RoutedObject =>
        new(route, own.Topic, Payload, _isDeliveredHere ? null : own, IsBroadcastAnyway: Broadcast is not null)
        {
            Scope = Scope,
        };

    /// <summary>The number of nodes that get it, once it is routed.</summary>
    public int ReceiverCount { get; set; }

    public override void Succeed(EnvelopeBody message, int sentTo) => Succeed();

    /// <summary>Completes the call. A topic's local subscribers get the object now, and all other receivers when it is routed.</summary>
    public void Admit(TopicsHandle topics)
    {
        _isDeliveredHere = route == TopicRoute.Topic;
        if (_isDeliveredHere)
            topics.DeliverLocally(own);

        Succeed();
    }

    public void Succeed() => Result.TrySetResult(ReceiverCount);
}

/// <summary>The additional broadcast of a <see cref="RoutedPublication"/>, for logs.</summary>
internal sealed class SelectiveBroadcast : Publication
{
    private readonly RoutedPublication? _caller;

    /// <param name="payload">The object.</param>
    /// <param name="caller">The publication that completes with this broadcast; null if the object was published earlier.</param>
    public SelectiveBroadcast(ReadOnlyMemory<byte> payload, RoutedPublication? caller)
        : base(TopicMessage.MessageType, payload)
    {
        _caller = caller;
        WaitsIndefinitely = true;
    }

    public override void Succeed(EnvelopeBody message, int sentTo) => _caller?.Succeed(message, sentTo);

    public override void Fail(Exception cause) => _caller?.Fail(cause);
}
