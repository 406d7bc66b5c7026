using HyperToken.Messaging.Handlers;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Takes the messages of a subscription: a named subscriber, or the dispatcher of a group. It reports the outcome of each to
/// <see cref="SubscriptionTable.Settle"/>, under its <see cref="Job.Number"/>. The log calls it on its own thread.
/// </summary>
internal interface IConsumer
{
    /// <summary>The cursor is saved, so the subscription survives a crash from now on.</summary>
    /// <param name="hadCursor">Whether the subscription resumes from an earlier cursor, and so ignores the requested start.</param>
    void OnBegun(bool hadCursor);

    void Offer(Job job);

    /// <summary>Answers <see cref="OutcomeKind.NeedsMessage"/>. If the message is lost, its job is withdrawn instead.</summary>
    void OnLoaded(long number, EnvelopeBody message);

    /// <summary>The subscription needs no outcome of a job any more.</summary>
    void Withdraw(long number);

    /// <summary>The subscription wants a job back if that still waits behind another with its key.</summary>
    void Recall(long number);

    /// <summary>The saved cursor names the message, so its <see cref="SingleRun"/> may begin.</summary>
    void OnSingleRunRecorded(long number);

    /// <summary>An operator wants the next attempt at a failed message now.</summary>
    void RetryNow(long number);

    /// <summary>The subscription has offered all parked messages that it retries by itself for now, which may be none.</summary>
    void OnRetriesOffered();

    /// <summary>Once the application has received the gap, <see cref="SubscriptionTable.OnGapDelivered"/> has to be called.</summary>
    void OnGap(LogGap gap);

    /// <summary>The subscription waits for pending confirmations, so the consumer should begin no new messages.</summary>
    void Stop();

    /// <summary>No more messages follow, and the consumer must hand back all that it holds.</summary>
    /// <param name="refusal">Why the subscription could not start, or null.</param>
    void OnEnded(string? refusal);
}

/// <summary>A request to begin a subscription, or to give it another consumer.</summary>
/// <param name="Key">The subscription.</param>
/// <param name="Consumer">Takes its messages.</param>
/// <param name="At">The time of the request, by the peer's clock.</param>
/// <param name="Lookback">How long before that time the subscription starts if it has no cursor.</param>
internal sealed record ConsumerRequest(SubscriptionKey Key, IConsumer Consumer, Instant At, TimeSpan Lookback)
{
    /// <inheritdoc cref="DeliveryWindow.Size"/>
    public required int Window { get; init; }

    /// <summary>The subscriber's own time-out for a message, if it has one.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>Returns a message's ordering key, if there are keys. It deserializes, so the log calls it only behind a failure.</summary>
    public Func<EnvelopeBody, object?>? KeyOf { get; init; }
}
