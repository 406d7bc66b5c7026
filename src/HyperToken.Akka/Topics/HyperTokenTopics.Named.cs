using Akka.Actor;
using HyperToken.Log;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Topics;

namespace HyperToken.Topics;

/// <content>Subscriptions and groups that survive restarts.</content>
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
        return Peer.StopSubscriptionsAsync(new StopSubscriptions(new SubscriptionKey(topic, name)));
    }

    /// <summary>
    /// Makes an actor a member of a group. One member of each group gets each object of the topic, on whatever node, at least once. If it stops or does
    /// not confirm in time, another one gets the object, marked as a possible repetition. Like a named subscription, a group goes on where it was.
    /// </summary>
    /// <param name="topic">The topic, at most 256 characters.</param>
    /// <param name="group">The group's name in the whole network, at most 256 characters.</param>
    /// <param name="member">
    /// An actor of this node. It receives each object as a <see cref="Confirmable"/>, and a <see cref="SubscriptionGap"/> for those that are lost.
    /// </param>
    public void SubscribeGroup(string topic, string group, IActorRef member) => Tell(SubscriptionOf(Group(topic, group), Local(member, nameof(member))));

    /// <summary>Does the same as <see cref="SubscribeGroup"/>. The task ends when the group has begun, and the other nodes know the member.</summary>
    /// <remarks>In a cluster that is after the node has joined, so do not await it in a step of the start that comes before.</remarks>
    public Task SubscribeGroupAsync(string topic, string group, IActorRef member) =>
        RequestAsync(SubscriptionOf(Group(topic, group), Local(member, nameof(member))), Timeout.InfiniteTimeSpan);

    /// <summary>Takes a member out of its group. It waits up to 3 seconds for open confirmations, and then gives those objects to other members.</summary>
    public Task UnsubscribeGroupAsync(string topic, string group, IActorRef member) => RemoveAsync(Group(topic, group), member);

    private static Registration Group(string topic, string group)
    {
        LogSubscriber.CheckName(topic, nameof(topic));
        LogSubscriber.CheckName(group, nameof(group));
        return new Registration(RegistrationKind.Member, topic, group);
    }

    private static IActorRef Local(IActorRef actor, string parameter)
    {
        ArgumentNullException.ThrowIfNull(actor, parameter);
        return actor is IActorRefScope { IsLocal: false }
            ? throw new ArgumentException($"The {parameter} must be an actor of this node: confirmations cannot cross the network.", parameter)
            : actor;
    }

    private LogSubscriber SubscriberOf(string topic, string name, IActorRef subscriber)
    {
        LogSubscriber.CheckName(name, nameof(name));
        LogSubscriber.CheckName(topic, nameof(topic));
        return new LogSubscriber(Peer, Handle, new SubscriptionKey(topic, name), Local(subscriber, nameof(subscriber)), isStream: false);
    }
}
