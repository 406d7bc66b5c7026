using Akka.Actor;
using HyperToken.Handlers;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Topics;

namespace HyperToken.Topics;

/// <content>Subscriptions and groups that survive restarts.</content>
public sealed partial class HyperTokenTopics
{
    /// <inheritdoc />
    public ISubscriptionAdmin Subscriptions => new SubscriptionAdmin(Peer, Handle.Reader);

    /// <inheritdoc />
    public IAsyncEnumerable<Confirmable<T>> ReadAsync<T>(
        string topic, SubscriptionOptions<T> options, CancellationToken cancellationToken = default)
    {
        var factory = new SubscriberFactory<T>(this, topic, options);
        return new MessageLoop<T>(() => factory.Create(runsSideBySide: false), options, cancellationToken);
    }

    /// <inheritdoc />
    public Task<IAsyncDisposable> HandleAsync<T>(
        string topic, SubscriptionOptions<T> options, Func<Confirmable<T>, CancellationToken, Task> handler)
    {
        ArgumentNullException.ThrowIfNull(handler);
        return new HandlerRunner<T>(new SubscriberFactory<T>(this, topic, options).Create(runsSideBySide: true), handler, options.OnGap)
            .StartAsync();
    }

    /// <summary>
    /// Has an actor get every object of a topic since its last confirmation, also after a restart of this node: at least once, and in order for
    /// each publisher. The first time, it begins now.
    /// </summary>
    /// <param name="topic">The topic, at most 256 characters.</param>
    /// <param name="name">The subscription's name on this node, at most 256 characters. A later subscriber of that name replaces this one.</param>
    /// <param name="subscriber">
    /// An actor of this node. It receives each object as a <see cref="Confirmable"/>, and a <see cref="SubscriptionGap"/> for those that are lost.
    /// If the subscription cannot begin, it receives a <see cref="Status.Failure"/>.
    /// </param>
    public void SubscribeNamed(string topic, string name, IActorRef subscriber) => SubscribeNamed(topic, name, subscriber, SubscriptionStart.Now);

    /// <summary>Does the same as <see cref="SubscribeNamed(string, string, IActorRef)"/>, and says where it begins the first time.</summary>
    public void SubscribeNamed(string topic, string name, IActorRef subscriber, SubscriptionStart start) =>
        _ = TellRefusalAsync(StartFeeding(NamedKey(topic, name), subscriber, start), subscriber);

    /// <summary>Does the same as <see cref="SubscribeNamed(string, string, IActorRef)"/>. The task ends when the subscription would survive a crash.</summary>
    /// <remarks>In a cluster that is after the node has joined, so do not await it in a step of the start that comes before.</remarks>
    public Task SubscribeNamedAsync(string topic, string name, IActorRef subscriber) => SubscribeNamedAsync(topic, name, subscriber, SubscriptionStart.Now);

    /// <summary>Does the same as <see cref="SubscribeNamedAsync(string, string, IActorRef)"/>, and says where it begins the first time.</summary>
    public Task SubscribeNamedAsync(string topic, string name, IActorRef subscriber, SubscriptionStart start) =>
        StartFeeding(NamedKey(topic, name), subscriber, start).BegunAsync();

    /// <summary>Ends a named subscription. It waits up to 3 seconds for open confirmations, and saves its cursor for the next subscriber.</summary>
    public Task UnsubscribeNamedAsync(string topic, string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentException.ThrowIfNullOrEmpty(name);
        var key = new SubscriptionKey(topic, name);
        Handle.Feeders.Find(key, actor: null)?.Subscriber.Stop();
        return Peer.StopSubscriptionsAsync(new StopSubscriptions(key));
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
    public void SubscribeGroup(string topic, string group, IActorRef member) =>
        _ = TellRefusalAsync(StartFeeding(GroupKey(topic, group), member, SubscriptionStart.Now), member);

    /// <summary>Does the same as <see cref="SubscribeGroup"/>. The task ends when the group has begun, and the other nodes know the member.</summary>
    /// <remarks>In a cluster that is after the node has joined, so do not await it in a step of the start that comes before.</remarks>
    public Task SubscribeGroupAsync(string topic, string group, IActorRef member) =>
        StartFeeding(GroupKey(topic, group), member, SubscriptionStart.Now).BegunAsync();

    /// <summary>Takes a member out of its group. It waits up to 3 seconds for open confirmations, and then gives those objects to other members.</summary>
    public Task UnsubscribeGroupAsync(string topic, string group, IActorRef member)
    {
        ArgumentNullException.ThrowIfNull(member);
        return Handle.Feeders.Find(GroupKey(topic, group), member)?.Subscriber.StopAsync() ?? Task.CompletedTask;
    }

    /// <summary>Such a name is a legal topic, but most likely a mistake.</summary>
    internal void WarnIfPattern(string topic, string call)
    {
        if (LoggedTopic.HasWildcard(topic))
        {
            Peer.Extension.Limits.WarnOf(
                $"pattern {call}",
                $"{call} takes '{topic}' as the name of one topic. For a pattern, call ReadAsync or HandleAsync with a Name or a Group.");
        }
    }

    /// <summary>A call without a task has no other way to say that the actor will get nothing.</summary>
    private static async Task TellRefusalAsync(Subscriber subscription, IActorRef actor)
    {
        await subscription.BegunAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (subscription.Refusal is { } cause)
        {
            var failure = new InvalidOperationException($"Subscription {subscription.Key} cannot begin: {cause.Message}", cause);
            actor.Tell(new Status.Failure(failure), ActorRefs.NoSender);
        }
    }

    private static SubscriptionKey NamedKey(string topic, string name)
    {
        NamedSubscriber.CheckName(name, nameof(name));
        NamedSubscriber.CheckName(topic, nameof(topic));
        return new SubscriptionKey(topic, name);
    }

    private static SubscriptionKey GroupKey(string topic, string group)
    {
        NamedSubscriber.CheckName(topic, nameof(topic));
        NamedSubscriber.CheckName(group, nameof(group));
        return new SubscriptionKey(topic, group) { IsGroup = true };
    }

    private Subscriber StartFeeding(SubscriptionKey key, IActorRef actor, SubscriptionStart start)
    {
        var parameter = key.IsGroup ? "member" : "subscriber";
        ArgumentNullException.ThrowIfNull(actor, parameter);
        if (actor is IActorRefScope { IsLocal: false })
            throw new ArgumentException(
                $"The {parameter} must be an actor of this node: confirmations cannot cross the network.", parameter);

        WarnIfPattern(key.Topic, key.IsGroup ? nameof(SubscribeGroup) : nameof(SubscribeNamed));
        var setup = SubscriberSetup.OfActor(Peer.Log.Settings) with { Start = start };
        return Handle.Feeders.Subscribe(
            key, actor, () => key.IsGroup ? new GroupMember(Peer, Handle, key, setup) : new NamedSubscriber(Peer, Handle, key, setup));
    }
}
