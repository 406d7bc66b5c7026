using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Hosting;
using HyperToken.Messaging.Log;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken.Messaging.Topics;

/// <summary>The topics' calls to the peer and to the log. They run later, and so do their callbacks, on the topics' thread.</summary>
internal interface ITopicOutput
{
    /// <summary>Opens a link, unless there is one.</summary>
    void Connect(Contact to);

    /// <summary>Lists the broadcasts that the peer retains. The answer neither overtakes new broadcasts, nor is it overtaken.</summary>
    void ListRetained(Action<IReadOnlyList<Envelope>> onListed);

    /// <summary>Starts the subscription of a group that this node dispatches. Its consumer is called on the topics' thread.</summary>
    void StartSubscription(ConsumerRequest request);

    void StopSubscription(SubscriptionKey group);

    /// <summary>Ends a group's subscription without a last save, which would replace the cursor of the next dispatcher.</summary>
    void AbandonSubscription(SubscriptionKey group);

    void Settle(SubscriptionKey group, long number, Outcome outcome);

    /// <summary>Reads a message from this node's log. The payload is empty if the log lacks it.</summary>
    void ReadPayload(StreamId stream, ulong sequence, Action<ReadOnlyMemory<byte>> onRead);

    /// <inheritdoc cref="INodeComponent.Flush"/>
    void Flush();
}
