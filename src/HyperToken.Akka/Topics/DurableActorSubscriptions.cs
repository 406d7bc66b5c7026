using Akka.Actor;
using HyperToken.TopicHosts;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Subscribers;

namespace HyperToken.Topics;

/// <summary>Attaches actors to named subscriptions and groups, and detaches them. Any thread may call it.</summary>
internal sealed class DurableActorSubscriptions(HyperTokenPeer peer, TopicsHandle handle)
{
    public void SubscribeNamed(string topic, string name, IActorRef subscriber, SubscriptionStart start) =>
        _ = ReportRejectionAsync(StartFeeding(NamedKey(topic, name), subscriber, start), subscriber);

    public Task SubscribeNamedAsync(string topic, string name, IActorRef subscriber, SubscriptionStart start) =>
        StartFeeding(NamedKey(topic, name), subscriber, start).WaitUntilStartedAsync();

    public Task UnsubscribeNamedAsync(string topic, string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentException.ThrowIfNullOrEmpty(name);
        var key = new SubscriptionKey(topic, name);
        handle.Feeders.Find(key, actor: null)?.Subscriber.Core.Stop();
        return peer.Messaging.StopSubscriptionAsync(key);
    }

    public void SubscribeGroup(string topic, string group, IActorRef member) =>
        _ = ReportRejectionAsync(StartFeeding(GroupKey(topic, group), member, SubscriptionStart.Now), member);

    public Task SubscribeGroupAsync(string topic, string group, IActorRef member) =>
        StartFeeding(GroupKey(topic, group), member, SubscriptionStart.Now).WaitUntilStartedAsync();

    public Task UnsubscribeGroupAsync(string topic, string group, IActorRef member)
    {
        ArgumentNullException.ThrowIfNull(member);
        return handle.Feeders.Find(GroupKey(topic, group), member)?.Subscriber.StopAsync() ?? Task.CompletedTask;
    }

    /// <summary>Warns if a topic contains wildcards. These calls take them literally, which is most likely not intended.</summary>
    public void WarnIfPattern(string topic, string call)
    {
        if (TopicOrPattern.HasWildcard(topic))
        {
            peer.Extension.LimitLog.WarnOf(
                $"pattern {call}",
                $"{call} takes '{topic}' as the name of one topic. For a pattern, call ReadAsync or HandleAsync with a Name or a Group.");
        }
    }

    /// <summary>Sends the actor a failure if its subscription is rejected. A call without a task cannot report that otherwise.</summary>
    private static async Task ReportRejectionAsync(SubscriberHost subscription, IActorRef actor)
    {
        await subscription.WaitUntilStartedAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (subscription.StartFailure is { } cause)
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

    private SubscriberHost StartFeeding(SubscriptionKey key, IActorRef actor, SubscriptionStart start)
    {
        var parameter = key.IsGroup ? "member" : "subscriber";
        ArgumentNullException.ThrowIfNull(actor, parameter);
        if (actor is IActorRefScope { IsLocal: false })
            throw new ArgumentException(
                $"The {parameter} must be an actor of this node: confirmations cannot cross the network.", parameter);

        WarnIfPattern(key.Topic, key.IsGroup ? nameof(SubscribeGroup) : nameof(SubscribeNamed));
        var setup = SubscriberSetup.OfActor(peer.Log.Settings) with { Start = start };
        return handle.Feeders.Subscribe(key, actor, () => new SubscriberHost(peer.Messaging.Context, handle, key, setup));
    }
}
