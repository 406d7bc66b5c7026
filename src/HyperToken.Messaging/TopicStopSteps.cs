using HyperToken.Messaging.Topics;
using HyperToken.Overlay.Peer;

namespace HyperToken.Messaging;

/// <summary>The steps that the topics add to a peer's <see cref="GracefulStop"/>.</summary>
internal static class TopicStopSteps
{
    /// <inheritdoc cref="IStopHost{TWait}.FinishProtocols"/>
    public static IEnumerable<TWait> Steps<TWait>(MessagingNode node, ITopicStopHost<TWait> host, TimeSpan limit)
    {
        if (!node.HasTopics)
            yield break;

        var deadline = host.Now + limit;
        yield return host.TakeBufferedObjects(limit);

        // The topics still have to pass these objects to plain subscribers. A full topic must leave time for the hand-over.
        if (node.HasLog && node.Setup.Log.DurableTopics.Count + node.Setup.Announced.All.Count > 0)
            yield return host.FinishDurableCalls(limit / 2);

        // The topics may use up the time that further broadcasts would need.
        host.RefuseMessages();
        yield return host.StopTopics(deadline);
    }
}

/// <summary>Carries out the steps of a <see cref="TopicStopSteps"/>.</summary>
/// <typeparam name="TWait">The host's means of waiting for a step, such as a task.</typeparam>
internal interface ITopicStopHost<out TWait>
{
    Instant Now { get; }

    /// <inheritdoc cref="IStopHost{TWait}.RefuseMessages"/>
    void RefuseMessages();

    /// <summary>Publishes the objects that the application has sent without waiting, and that are in no queue of the node yet.</summary>
    TWait TakeBufferedObjects(TimeSpan limit);

    /// <summary>Refuses further objects for durable topics, and waits for the outcomes of the earlier ones.</summary>
    TWait FinishDurableCalls(TimeSpan limit);

    /// <inheritdoc cref="TopicComponent.Stop"/>
    TWait StopTopics(Instant deadline);
}
