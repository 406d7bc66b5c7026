using HyperToken.Messaging.Topics;
using static HyperToken.Overlay.Durations;

namespace HyperToken.Messaging;

/// <summary>The order in which a node stops, and how its steps share the time.</summary>
internal static class GracefulStop
{
    /// <summary>The longest wait for messages that make progress. The largest message takes half of it at 1 Mbit/s.</summary>
    public static readonly TimeSpan MaxSendTime = TimeSpan.FromMinutes(5);

    /// <summary>Stops a node gracefully. The host waits for each step before it takes the next.</summary>
    /// <param name="node">The node.</param>
    /// <param name="host">Carries out the steps.</param>
    /// <param name="wait">About how long the peer waits for the acknowledgements of its last messages.</param>
    /// <param name="handOverLimit">How long it may hand over before that. It may use the rest for messages that make progress.</param>
    public static IEnumerable<TWait> StepsOf<TWait>(MessagingNode node, IStopHost<TWait> host, TimeSpan wait, TimeSpan handOverLimit)
    {
        var began = host.Now;
        var configuredWait = node.Setup.Publish.ConfiguredLeaveWait;
        var handingOver = host.HandOver(handOverLimit);

        // First, because subscribers may publish while they handle their last messages.
        yield return host.StopSubscriptions();

        // Topics and relays still need broadcasts for their own last steps.
        if (!node.HasTopics && !host.HasRelay)
            host.RefuseMessages();

        yield return handingOver;
        if (configuredWait - host.HandOverTime is { } rest && rest < wait)
            wait = PeerDeparture.TimeLeft(wait, used: wait - rest);

        if (node.HasTopics)
        {
            var topicsBegan = host.Now;
            yield return host.TakeBufferedObjects(wait);

            // The topics still have to pass these objects to plain subscribers. A full topic must leave time for the hand-over.
            if (node.Setup.Log.DurableTopics.Count > 0)
                yield return host.FinishDurableCalls(wait / 2);

            // The topics may use up the time that further broadcasts would need.
            host.RefuseMessages();
            yield return host.LeaveTopics(deadline: topicsBegan + wait);
            wait = PeerDeparture.TimeLeft(wait, used: host.Now - topicsBegan);
        }

        yield return host.NotifyOperators();
        host.RefuseMessages();
        var timeLeft = handOverLimit - Longer(host.HandOverTime, host.Now - began);
        yield return host.LeaveNetwork(wait, sendLimit: configuredWait is null ? Longer(wait, Shorter(timeLeft, MaxSendTime)) : wait);
    }
}

/// <summary>Carries out the steps of a <see cref="GracefulStop"/>.</summary>
/// <typeparam name="TWait">The host's means of waiting for a step, such as a task.</typeparam>
internal interface IStopHost<out TWait>
{
    Instant Now { get; }

    bool HasRelay { get; }

    /// <summary>How long the hand-over took, once it has ended. It may have begun before the stop.</summary>
    TimeSpan HandOverTime { get; }

    /// <summary>Drains the node: other nodes take over what it keeps for them.</summary>
    TWait HandOver(TimeSpan limit);

    /// <inheritdoc cref="MessagingNode.StopSubscriptions"/>
    TWait StopSubscriptions();

    /// <summary>Refuses all further messages of the application.</summary>
    void RefuseMessages();

    /// <summary>Publishes the objects that the application has sent without waiting, and that are in no queue of the node yet.</summary>
    TWait TakeBufferedObjects(TimeSpan limit);

    /// <summary>Refuses further objects for durable topics, and waits for the outcomes of the earlier ones.</summary>
    TWait FinishDurableCalls(TimeSpan limit);

    /// <inheritdoc cref="TopicComponent.Leave"/>
    TWait LeaveTopics(Instant deadline);

    /// <summary>Tells those who watch the network that this node stops on purpose.</summary>
    TWait NotifyOperators();

    /// <summary>Runs the <see cref="PeerDeparture"/>. Beyond its wait, the peer stays only while its messages make progress.</summary>
    TWait LeaveNetwork(TimeSpan wait, TimeSpan sendLimit);
}
