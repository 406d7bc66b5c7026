using HyperToken.Messaging.Wire;
using HyperToken.Overlay.LifeCycle;

namespace HyperToken.Messaging.Log;

/// <summary>
/// An operator's request about the subscriptions of all nodes. Each may be answered with a <see cref="SteeringRefused"/>.
/// </summary>
internal closed record SteeringRequest
{
    /// <summary>Takes the answer on the log's thread. It is null for a success without a result.</summary>
    public Action<object?> Answer { get; init; } = static _ => { };
}

/// <summary>Lists the subscriptions of all nodes. Answered with a <see cref="SurveyResult"/>.</summary>
internal sealed record SurveySubscriptions : SteeringRequest;

internal closed record SubscriptionRequest(CursorName Name) : SteeringRequest;

/// <summary>Lists a subscription's failed and parked messages. Answered with an array of <see cref="FailedMessage"/>.</summary>
internal sealed record ListFailedMessages(CursorName Name) : SubscriptionRequest(Name);

/// <summary>Retries or skips one message, or with no id all parked ones. Answered with the number of messages affected.</summary>
internal sealed record RetryOrSkipMessages(CursorName Name, ulong? Id, bool IsRetry) : SubscriptionRequest(Name);

/// <summary>Replaces a subscription's cursor, which may drop messages that it has not confirmed.</summary>
internal closed record ReplaceCursor(CursorName Name) : SubscriptionRequest(Name)
{
    /// <summary>Whether to go on although the subscription may run on a silent node, or keeps unhandled messages.</summary>
    public bool IsForced { get; init; }
}

/// <summary>Moves a subscription to a point in time. Later messages are redelivered, and earlier ones are skipped.</summary>
internal sealed record RewindSubscription(CursorName Name, TimeSpan Lookback) : ReplaceCursor(Name);

internal sealed record DeleteSubscription(CursorName Name) : ReplaceCursor(Name);

/// <summary>Deletes all messages of a durable topic. Answered with a <see cref="PurgeResult"/>.</summary>
internal sealed record PurgeTopic(string Topic) : SteeringRequest;

/// <summary>The outcome of a purge.</summary>
/// <param name="Count">The number of purged messages.</param>
/// <param name="SilentNodes">The members that have not responded. Messages that only they know of are not purged.</param>
internal sealed record PurgeResult(long Count, IReadOnlyList<string> SilentNodes)
{
    /// <summary>Says why messages may be left, or is null if all members have responded.</summary>
    public string? Warning => LifeCycleText.OfSilence(SilentNodes) is { } silence
        ? $"The topic had at least {Count} messages, and those are purged. But {silence}, and messages that are known only there stay. "
            + "Run the purge again when all members respond."
        : null;
}

internal sealed record SteeringRefused(string Reason);

/// <summary>The subscriptions that the nodes run or keep a cursor of.</summary>
/// <param name="Subscriptions">For each subscription, the report of the node that runs it, or else the newest cursor.</param>
/// <param name="Unresponsive">
/// The members of the cluster that have not responded. Outside a cluster, the neighbours that have not responded.
/// </param>
internal sealed record SurveyResult(IReadOnlyList<SurveyedSubscription> Subscriptions, IReadOnlyList<string> Unresponsive);

/// <param name="Info">The subscription.</param>
/// <param name="Source">The peer that has described it, or null for this peer.</param>
/// <param name="SourceName">That peer's display name.</param>
internal sealed record SurveyedSubscription(SubscriptionInfo Info, Overlay.Identity.PeerId? Source, string SourceName)
{
    /// <summary>A clause that names the silent nodes on which the subscription may run, or null if it cannot run on one.</summary>
    public string? Doubt { get; init; }
}
