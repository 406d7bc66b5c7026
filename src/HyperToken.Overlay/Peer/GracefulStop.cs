using HyperToken.Messaging.Topics;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.LifeCycle;
using static HyperToken.Overlay.Durations;

namespace HyperToken.Messaging;

/// <summary>
/// The order in which a node stops, and how its steps share the time. It first <i>drains</i>: other nodes take over what it keeps, while
/// it still works. Then it <i>stops</i>: it refuses messages, sends its last ones, and says goodbye.
/// </summary>
internal static class GracefulStop
{
    /// <summary>The longest wait for messages that make progress. The largest message takes half of it at 1 Mbit/s.</summary>
    public static readonly TimeSpan MaxSendTime = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Does all that takes long ahead of <see cref="Stop"/>, for a host whose time to stop is short. The application may go on
    /// publishing. The steps run side by side, and the host waits for all of them.
    /// </summary>
    /// <param name="node">The node.</param>
    /// <param name="host">Carries out the steps.</param>
    /// <param name="limit">How long the drain and the backlog may take.</param>
    public static IEnumerable<TWait> Drain<TWait>(MessagingNode node, IStopHost<TWait> host, TimeSpan limit)
    {
        yield return host.Drain(limit);

        // A time that the user has set fits into the stop itself.
        if (node.Setup.Publish.ConfiguredLeaveWait is null)
            yield return host.SendBacklog(Shorter(limit, MaxSendTime));

        yield return host.StopSubscriptions();
    }

    /// <summary>Stops a node, and first drains it unless it has. The host waits for each step before it takes the next.</summary>
    /// <param name="node">The node.</param>
    /// <param name="host">Carries out the steps.</param>
    /// <param name="wait">About how long the peer waits for the acknowledgements of its last messages.</param>
    /// <param name="drainLimit">How long it may drain before that. It may use the rest for messages that make progress.</param>
    public static IEnumerable<TWait> Stop<TWait>(MessagingNode node, IStopHost<TWait> host, TimeSpan wait, TimeSpan drainLimit)
    {
        var began = host.Now;
        var configuredWait = node.Setup.Publish.ConfiguredLeaveWait;
        var draining = host.Drain(drainLimit);

        // First, because subscribers may publish while they handle their last messages.
        yield return host.StopSubscriptions();

        // Topics and relays still need broadcasts for their own last steps.
        if (!node.HasTopics && !host.HasRelay)
            host.RefuseMessages();

        yield return draining;
        if (configuredWait - host.DrainTime is { } rest && rest < wait)
            wait = StopWait.TimeLeft(wait, used: wait - rest);

        if (node.HasTopics)
        {
            var topicsBegan = host.Now;
            yield return host.TakeBufferedObjects(wait);

            // The topics still have to pass these objects to plain subscribers. A full topic must leave time for the hand-over.
            if (node.HasLog && node.Setup.Log.DurableTopics.Count + node.Setup.Announced.All.Count > 0)
                yield return host.FinishDurableCalls(wait / 2);

            // The topics may use up the time that further broadcasts would need.
            host.RefuseMessages();
            yield return host.StopTopics(deadline: topicsBegan + wait);
            wait = StopWait.TimeLeft(wait, used: host.Now - topicsBegan);
        }

        yield return host.NotifyOperators();
        host.RefuseMessages();
        var timeLeft = drainLimit - Longer(host.DrainTime, host.Now - began);
        yield return host.StopPeer(wait, sendLimit: configuredWait is null ? Longer(wait, Shorter(timeLeft, MaxSendTime)) : wait);
    }
}

/// <summary>Carries out the steps of a <see cref="GracefulStop"/>.</summary>
/// <typeparam name="TWait">The host's means of waiting for a step, such as a task.</typeparam>
internal interface IStopHost<out TWait>
{
    Instant Now { get; }

    bool HasRelay { get; }

    /// <summary>How long the drain took, once it has ended. It may have begun before the stop.</summary>
    TimeSpan DrainTime { get; }

    /// <summary>Begins a <see cref="SuccessorSearch"/> and a <see cref="DrainWait"/>. A second call waits for the first.</summary>
    TWait Drain(TimeSpan limit);

    /// <summary>Waits while <see cref="SendWait.HasBacklog"/> holds.</summary>
    TWait SendBacklog(TimeSpan limit);

    /// <inheritdoc cref="MessagingNode.StopSubscriptions"/>
    TWait StopSubscriptions();

    /// <summary>Refuses all further messages of the application.</summary>
    void RefuseMessages();

    /// <summary>Publishes the objects that the application has sent without waiting, and that are in no queue of the node yet.</summary>
    TWait TakeBufferedObjects(TimeSpan limit);

    /// <summary>Refuses further objects for durable topics, and waits for the outcomes of the earlier ones.</summary>
    TWait FinishDurableCalls(TimeSpan limit);

    /// <inheritdoc cref="TopicComponent.Stop"/>
    TWait StopTopics(Instant deadline);

    /// <summary>Tells those who watch the network that this node stops on purpose.</summary>
    TWait NotifyOperators();

    /// <summary>Runs the <see cref="StopWait"/>, and then says goodbye to the neighbours.</summary>
    TWait StopPeer(TimeSpan wait, TimeSpan sendLimit);
}
