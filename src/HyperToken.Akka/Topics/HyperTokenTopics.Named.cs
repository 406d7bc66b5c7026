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
    /// Subscribes an actor durably to a topic. The actor receives every object since its last confirmation, even after a restart of this
    /// node: at least once, and in order for each publisher. A new subscription starts at the current time.
    /// </summary>
    /// <param name="topic">The topic, at most 256 characters.</param>
    /// <param name="name">Its name on this node, at most 256 characters. A later subscriber of that name replaces this one.</param>
    /// <param name="subscriber">
    /// An actor of this node. It receives each object as a <see cref="Confirmable"/>, and a <see cref="SubscriptionGap"/> for those that are lost.
    /// If the subscription cannot begin, it receives a <see cref="Status.Failure"/>.
    /// </param>
    public void SubscribeNamed(string topic, string name, IActorRef subscriber) => SubscribeNamed(topic, name, subscriber, SubscriptionStart.Now);

    /// <summary>Like <see cref="SubscribeNamed(string, string, IActorRef)"/>, with the start of a new subscription.</summary>
    public void SubscribeNamed(string topic, string name, IActorRef subscriber, SubscriptionStart start) =>
        _ = TellRefusalAsync(StartFeeding(NamedKey(topic, name), subscriber, start), subscriber);

    /// <summary>Like <see cref="SubscribeNamed(string, string, IActorRef)"/>. Completes when the subscription is durable.</summary>
    /// <remarks>In a cluster it completes after the node has joined, so do not await it in an earlier start-up step.</remarks>
    public Task SubscribeNamedAsync(string topic, string name, IActorRef subscriber) => SubscribeNamedAsync(topic, name, subscriber, SubscriptionStart.Now);

    /// <summary>Like <see cref="SubscribeNamedAsync(string, string, IActorRef)"/>, with the start of a new subscription.</summary>
    public Task SubscribeNamedAsync(string topic, string name, IActorRef subscriber, SubscriptionStart start) =>
        StartFeeding(NamedKey(topic, name), subscriber, start).BegunAsync();

    /// <summary>Ends a named subscription. Waits up to 3 seconds for pending confirmations, and saves the cursor.</summary>
    public Task UnsubscribeNamedAsync(string topic, string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentException.ThrowIfNullOrEmpty(name);
        var key = new SubscriptionKey(topic, name);
        Handle.Feeders.Find(key, actor: null)?.Subscriber.Stop();
        return Peer.StopSubscriptionsAsync(new StopSubscriptions(key));
    }

    /// <summary>
    /// Adds an actor to a group. One member of each group, on any node, receives each object of the topic at least once. If that member
    /// stops or does not confirm in time, the object is redelivered to another member and marked as a possible duplicate. Like a named
    /// subscription, a group resumes from its cursor.
    /// </summary>
    /// <param name="topic">The topic, at most 256 characters.</param>
    /// <param name="group">The group's name in the whole network, at most 256 characters.</param>
    /// <param name="member">
    /// An actor of this node. It receives each object as a <see cref="Confirmable"/>, and a <see cref="SubscriptionGap"/> for those that are lost.
    /// </param>
    public void SubscribeGroup(string topic, string group, IActorRef member) =>
        _ = TellRefusalAsync(StartFeeding(GroupKey(topic, group), member, SubscriptionStart.Now), member);

    /// <summary>Like <see cref="SubscribeGroup"/>. Completes when the group has begun and the other nodes know the member.</summary>
    /// <remarks>In a cluster it completes after the node has joined, so do not await it in an earlier start-up step.</remarks>
    public Task SubscribeGroupAsync(string topic, string group, IActorRef member) =>
        StartFeeding(GroupKey(topic, group), member, SubscriptionStart.Now).BegunAsync();

    /// <summary>Removes a member from its group. Objects that it does not confirm within 3 seconds go to other members.</summary>
    public Task UnsubscribeGroupAsync(string topic, string group, IActorRef member)
    {
        ArgumentNullException.ThrowIfNull(member);
        return Handle.Feeders.Find(GroupKey(topic, group), member)?.Subscriber.StopAsync() ?? Task.CompletedTask;
    }

    /// <summary>A name with wildcards is a valid topic, but most likely a mistake.</summary>
    internal void WarnIfPattern(string topic, string call)
    {
        if (LoggedTopic.HasWildcard(topic))
        {
            Peer.Extension.Limits.WarnOf(
                $"pattern {call}",
                $"{call} takes '{topic}' as the name of one topic. For a pattern, call ReadAsync or HandleAsync with a Name or a Group.");
        }
    }

    /// <summary>Sends the actor a failure if its subscription is rejected. A call without a task cannot report that otherwise.</summary>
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
