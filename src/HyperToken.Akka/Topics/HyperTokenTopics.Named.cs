using Akka.Actor;
using HyperToken.Log;
using HyperToken.Overlay.Topics;
using HyperToken.Publishing;

namespace HyperToken.Topics;

/// <content>Subscriptions and objects that survive restarts.</content>
public sealed partial class HyperTokenTopics
{
    /// <summary>
    /// Has an actor get every object of a topic since its last confirmation, also after a restart of this node: at least once, and in order for
    /// each publisher. The first time, it begins now.
    /// </summary>
    /// <param name="topic">The topic, at most 256 characters.</param>
    /// <param name="name">The subscription's name on this node, at most 256 characters. A later subscriber of that name replaces this one.</param>
    /// <param name="subscriber">
    /// An actor of this node. It receives each object as a <see cref="Confirmable"/>, and a <see cref="SubscriptionGap"/> for those that are lost.
    /// </param>
    public void SubscribeNamed(string topic, string name, IActorRef subscriber) => SubscribeNamed(topic, name, subscriber, SubscriptionStart.Now);

    /// <summary>Does the same as <see cref="SubscribeNamed(string, string, IActorRef)"/>, and says where it begins the first time.</summary>
    public void SubscribeNamed(string topic, string name, IActorRef subscriber, SubscriptionStart start) => SubscriberOf(topic, name, subscriber).Subscribe(start);

    /// <summary>Does the same as <see cref="SubscribeNamed(string, string, IActorRef)"/>. The task ends when the subscription would survive a crash.</summary>
    /// <remarks>In a cluster that is after the node has joined, so do not await it in a step of the start that comes before.</remarks>
    public Task SubscribeNamedAsync(string topic, string name, IActorRef subscriber) => SubscribeNamedAsync(topic, name, subscriber, SubscriptionStart.Now);

    /// <summary>Does the same as <see cref="SubscribeNamedAsync(string, string, IActorRef)"/>, and says where it begins the first time.</summary>
    public Task SubscribeNamedAsync(string topic, string name, IActorRef subscriber, SubscriptionStart start) =>
        SubscriberOf(topic, name, subscriber).Subscribe(start).BegunAsync();

    /// <summary>Ends a named subscription. It waits up to 3 seconds for open confirmations, and saves its cursor for the next subscriber.</summary>
    public Task UnsubscribeNamedAsync(string topic, string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentException.ThrowIfNullOrEmpty(name);
        return _peer.StopSubscriptionsAsync(subscription => (subscription.Key.Topic, subscription.Key.Name) == (topic, name));
    }

    /// <summary>Publishes an object. The task ends when enough nodes have it in their log files.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="message">The object.</param>
    /// <param name="copies">The number of files, 1 to 8. This node's own counts.</param>
    /// <param name="limit">How long to wait for them, at most an hour.</param>
    /// <inheritdoc cref="HyperTokenPeer.BroadcastStoredAsync" path="/exception"/>
    public Task PublishStoredAsync(string topic, object message, int copies, TimeSpan limit)
    {
        var sender = ActorCell.GetCurrentSelfOrNoSender();
        return _peer.PublishAsync(new PlainPublication(TopicMessage.MessageType, Write(topic, message, sender))
        {
            Echo = (_actor, new TopicActor.Published(topic, message, sender)),
            OnDisk = HyperTokenPeer.CheckCopies(copies, limit),
        });
    }

    internal IMessageFilter FilterOf(string topic)
    {
        LogSubscriber.CheckName(topic, nameof(topic));
        return new TopicFilter(topic, _reader);
    }

    private LogSubscriber SubscriberOf(string topic, string name, IActorRef subscriber)
    {
        LogSubscriber.CheckName(name, nameof(name));
        ArgumentNullException.ThrowIfNull(subscriber);
        return subscriber is IActorRefScope { IsLocal: false }
            ? throw new ArgumentException("The subscriber must be an actor of this node: confirmations cannot cross the network.", nameof(subscriber))
            : new LogSubscriber(_peer, FilterOf(topic), name, subscriber, isStream: false);
    }
}
