using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Wiring;

namespace HyperToken.Overlay.Log;

/// <summary>Begins a subscription, or gives it another subscriber.</summary>
/// <param name="Key">Its name.</param>
/// <param name="Subscriber">The subscriber, or none for a group.</param>
/// <param name="At">The time of the request, by the peer's clock.</param>
/// <param name="Ago">How long before that time it begins if it has no cursor.</param>
internal sealed record StartSubscription(SubscriptionKey Key, HostRef Subscriber, Instant At, TimeSpan Ago) : NodeSignal
{
    /// <summary>Whether a message can get lost in the subscriber, as in an actor that crashes. Then unconfirmed ones come again.</summary>
    public bool MayLoseMessages { get; init; }
}

/// <summary>Ends subscriptions in order, and then answers the caller.</summary>
/// <param name="Key">The subscription, or null for all but those of groups.</param>
internal sealed record StopSubscriptions(SubscriptionKey? Key) : NodeRequest
{
    /// <summary>If set, a subscription ends only while it has this subscriber.</summary>
    public HostRef Subscriber { get; init; }
}

/// <summary>The subscription goes on without a subscriber.</summary>
internal sealed record SubscriberStopped(HostRef Subscriber) : NodeSignal;

/// <summary>Says what has become of a <see cref="MessageDelivered"/>.</summary>
internal sealed record DeliverySettled(SubscriptionKey Key, long Delivery, DeliveryOutcome Outcome) : NodeSignal;

internal enum DeliveryOutcome
{
    Confirmed,

    /// <summary>A stopping subscriber gives it back unhandled.</summary>
    Returned,

    /// <summary>This node cannot read it, and has reported a gap in its place.</summary>
    Unreadable,
}

/// <summary>A member of a group has been told of a <see cref="GapFound"/>.</summary>
internal sealed record GapHeard(SubscriptionKey Key, LogGap Gap) : NodeSignal;

/// <summary>Tells the operator where a subscription or a group begins on this node.</summary>
internal sealed record CursorSought(SubscriptionKey Key, SubscriptionOrigin Origin) : NodeSignal;

internal enum SubscriptionOrigin
{
    Cursor,

    /// <summary>There is no cursor, and a node that would know of one has said so.</summary>
    New,

    /// <summary>There is no cursor, but no node remembers enough to tell a first start from a lost cursor.</summary>
    NewOrLost,

    /// <summary>It had begun anew, and its earlier cursor has turned up since.</summary>
    LateCursor,
}

/// <summary>A signal from a subscription to its subscriber.</summary>
internal abstract record SubscriberSignal : NodeSignal
{
    public SubscriptionKey Key { get; private set; }

    public HostRef Subscriber { get; private set; }

    /// <summary>Addresses the signal, before it is sent.</summary>
    public SubscriberSignal For(SubscriptionKey key, HostRef subscriber)
    {
        (Key, Subscriber) = (key, subscriber);
        return this;
    }
}

/// <summary>The cursor is saved, so the subscription survives a crash from now on.</summary>
internal sealed record SubscriptionBegun : SubscriberSignal;

/// <param name="Delivery">Names the delivery in <see cref="DeliverySettled"/>. A redelivery has the same number.</param>
/// <param name="Message">The message.</param>
/// <param name="MayBeRepeated">Whether the subscription may have delivered it before.</param>
internal sealed record MessageDelivered(long Delivery, EnvelopeBody Message, bool MayBeRepeated) : SubscriberSignal;

internal sealed record GapFound(LogGap Gap) : SubscriberSignal;

/// <summary>The subscription waits for open confirmations, so the subscriber should begin nothing new.</summary>
internal sealed record SubscriptionStopping : SubscriberSignal;

/// <summary>Nothing more will come. There is a reason if the subscription could not begin.</summary>
internal sealed record SubscriptionEnded(string? Refusal = null) : SubscriberSignal;
