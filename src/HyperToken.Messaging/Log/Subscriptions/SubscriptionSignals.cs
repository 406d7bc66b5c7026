using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Wiring;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Status;

namespace HyperToken.Messaging.Log;

/// <summary>Begins a subscription, or gives it another subscriber.</summary>
/// <param name="Key">Its name.</param>
/// <param name="Subscriber">The subscriber, or none for a group.</param>
/// <param name="At">The time of the request, by the peer's clock.</param>
/// <param name="Lookback">How long before that time the subscription starts if it has no cursor.</param>
internal sealed record StartSubscription(SubscriptionKey Key, HostHandle Subscriber, Instant At, TimeSpan Lookback) : NodeSignal
{
    /// <inheritdoc cref="DeliveryWindow.Size"/>
    public required int Window { get; init; }

    /// <summary>The subscriber's own time-out for a message, if it has one.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>The subscriber that knows the messages' ordering keys, or none. See <see cref="LogContext.KeyOf"/>.</summary>
    public HostHandle OrderedBy { get; init; }
}

/// <summary>Stops subscriptions gracefully, and then replies to the caller.</summary>
/// <param name="Key">The subscription, or null for all but those of groups.</param>
internal sealed record StopSubscriptions(SubscriptionKey? Key) : NodeRequest
{
    /// <summary>If set, a subscription ends only while it has this subscriber.</summary>
    public HostHandle Subscriber { get; init; }
}

/// <summary>The subscription continues without a subscriber.</summary>
internal sealed record SubscriberStopped(HostHandle Subscriber) : NodeSignal;

/// <summary>Reports the outcome of a <see cref="MessageDelivered"/>.</summary>
internal sealed record DeliverySettled(SubscriptionKey Key, long DeliveryNumber, Outcome Outcome) : NodeSignal;

/// <summary>The subscriber, or a member of the group, has received a <see cref="GapFound"/>.</summary>
internal sealed record GapDelivered(SubscriptionKey Key, LogGap Gap) : NodeSignal;

/// <summary>Reports to the operator where a subscription or a group begins on this node.</summary>
internal sealed record CursorResolved(SubscriptionKey Key, SubscriptionOrigin Origin) : NodeSignal;

internal enum SubscriptionOrigin
{
    Cursor,

    /// <summary>There is no cursor, according to a node that would know of one.</summary>
    New,

    /// <summary>There is no cursor, but no node remembers enough to distinguish a first start from a lost cursor.</summary>
    NewOrLost,

    /// <summary>The subscription had started afresh, and its earlier cursor has been found since.</summary>
    LateCursor,

    /// <summary>An operator has moved the cursor to a point in time.</summary>
    Rewound,
}

/// <summary>A signal from a subscription to its subscriber.</summary>
internal abstract record SubscriberSignal : NodeSignal
{
    public SubscriptionKey Key { get; private set; }

    public HostHandle Subscriber { get; private set; }

    /// <summary>Addresses the signal, before it is sent.</summary>
    public SubscriberSignal For(SubscriptionKey key, HostHandle subscriber)
    {
        (Key, Subscriber) = (key, subscriber);
        return this;
    }
}

/// <summary>The cursor is saved, so the subscription survives a crash from now on.</summary>
internal sealed record SubscriptionBegun : SubscriberSignal
{
    /// <summary>Whether the subscription resumes from an earlier cursor, and so ignores the requested start.</summary>
    public bool HadCursor { get; init; }
}

/// <param name="DeliveryNumber">Identifies the delivery in <see cref="DeliverySettled"/>. A redelivery has the same number.</param>
/// <param name="Message">The message.</param>
/// <param name="MayBeRepeated">Whether the subscription may have delivered it before.</param>
internal sealed record MessageDelivered(long DeliveryNumber, EnvelopeBody Message, bool MayBeRepeated) : SubscriberSignal
{
    /// <summary>The time of its arrival, since 1970.</summary>
    public Instant At { get; init; }

    /// <summary>The number of attempts that have failed.</summary>
    public int Failures { get; init; }

    /// <inheritdoc cref="Failure.Crashes"/>
    public int Crashes { get; init; }

    public Suspicion Suspicion { get; init; }

    /// <inheritdoc cref="Delivery.IsProbe"/>
    public bool IsProbe { get; init; }

    /// <summary>The time that has to pass before the next attempt.</summary>
    public TimeSpan RetryDelay { get; init; }
}

/// <summary>The subscription needs no outcome of a delivery any more.</summary>
internal sealed record DeliveryWithdrawn(long DeliveryNumber) : SubscriberSignal;

/// <summary>The subscription wants a message back if that still waits behind another with its key.</summary>
internal sealed record DeliveryRecalled(long DeliveryNumber) : SubscriberSignal;

/// <summary>The saved cursor names the message, so its <see cref="SingleRun"/> may begin.</summary>
internal sealed record SingleRunRecorded(long DeliveryNumber) : SubscriberSignal;

/// <summary>An operator wants the next attempt at a failed message now.</summary>
internal sealed record RetryRequested(long DeliveryNumber) : SubscriberSignal;

/// <summary>The subscription has offered all parked messages that it retries by itself for now, which may be none.</summary>
internal sealed record RetriesOffered : SubscriberSignal;

internal sealed record GapFound(LogGap Gap) : SubscriberSignal;

/// <summary>The subscription waits for pending confirmations, so the subscriber should take no new messages.</summary>
internal sealed record SubscriptionStopping : SubscriberSignal;

/// <summary>
/// No more messages follow, and the subscriber must hand back all that it holds. A refusal says why the subscription could not start.
/// </summary>
internal sealed record SubscriptionEnded(string? Refusal = null) : SubscriberSignal;
