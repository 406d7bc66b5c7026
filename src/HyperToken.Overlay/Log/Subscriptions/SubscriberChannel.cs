using HyperToken.Overlay.Handlers;
using HyperToken.Overlay.Wiring;

namespace HyperToken.Overlay.Log;

/// <summary>
/// Offers one subscription's messages and gaps to its current subscriber, and records the outcomes. The next subscriber receives the
/// messages that the previous one handed back.
/// </summary>
internal sealed class SubscriberChannel(LogContext context, SubscriptionKey key, DeliveryWindow window)
{
    /// <summary>A subscription is stalled when messages wait behind a failed one, and none was confirmed for this long.</summary>
    private static readonly TimeSpan StalledAfter = TimeSpan.FromSeconds(5);

    private readonly Queue<Delivery> _toOffer = [];
    private StartSubscription? _subscriber;
    private bool _awaitsReturns;
    private Instant _movedAt;

    public OpenGaps Gaps { get; } = new(context, window);

    /// <summary>The number of gaps since the start.</summary>
    public long GapCount { get; private set; }

    /// <summary>The number of failed attempts since the start.</summary>
    public long FailureCount { get; private set; }

    public bool IsAttached => _subscriber is not null;

    /// <summary>Whether returned messages are waiting for a longer lease.</summary>
    public bool HasMoreToOffer => _toOffer.Count > 0;

    public bool IsStalled => window.IsFullOfParked
        || (window.FailingCount > 0 && (window.Open.Count > window.FailingCount || !window.HasRoom)
            && context.Now - _movedAt >= StalledAfter);

    /// <summary>Returns the oldest open message if its subscriber has had it for two time-outs without reporting an outcome.</summary>
    public StuckMessage? FindStuck()
    {
        if (_subscriber is null || window.Open.FirstOrDefault() is not { IsOut: true } oldest)
            return null;

        var timeout = _subscriber.Timeout > context.Settings.ConfirmTimeout ? _subscriber.Timeout.Value : context.Settings.ConfirmTimeout;
        var waited = context.Now - Instant.Min(context.Now, Instant.Max(oldest.DueAt, window.OldestSince));
        return waited >= 2 * timeout ? new StuckMessage(oldest.Stamp.Id, waited) : null;
    }

    public bool Is(HostRef subscriber) => _subscriber?.Subscriber == subscriber;

    public void Attach(StartSubscription subscriber)
    {
        Detach();
        (_subscriber, window.Size, _awaitsReturns, _movedAt) = (subscriber, subscriber.Window, true, context.Now);
        Gaps.Reset();
        foreach (var gap in Gaps.All)
            Tell(new GapFound(gap));
    }

    public void Detach()
    {
        Tell(new SubscriptionEnded());
        _subscriber = null;
        _toOffer.Clear();
    }

    public void Tell(SubscriberSignal signal)
    {
        if (_subscriber is not null)
            context.Signal(signal.For(key, _subscriber.Subscriber));
    }

    /// <summary>Offers a message that was just read, unless it was parked in an earlier run.</summary>
    public void Deliver(Delivery delivery)
    {
        var (track, number) = (delivery.Track, delivery.Message.Sequence);
        track.Unreadable.Remove(number, number);
        if (track.Failures.Remove(number, out var failure))
            (delivery.Failure, delivery.IsMarked) = (failure, true);

        window.Add(delivery);
        if (!delivery.IsParked)
            Offer(delivery);
    }

    /// <summary>
    /// Redelivers the returned messages. Returns false while any of them still awaits redelivery, because later messages must not overtake
    /// it.
    /// </summary>
    public bool TryOfferAgain()
    {
        if (_awaitsReturns && window.Open.Any(delivery => delivery.IsOut))
            return false;

        foreach (var delivery in _awaitsReturns ? window.Open : [])
            _toOffer.Enqueue(delivery);

        for (_awaitsReturns = false; _toOffer.TryPeek(out var next); _toOffer.Dequeue())
        {
            if (window.Find(next.Number) is not { IsOut: false, IsParked: false })
                continue;

            // The lease was released while there was no subscriber.
            if (next.Message.Sequence > next.Track.Lease.Granted)
                return false;

            Offer(next);
        }

        return true;
    }

    public void Settle(long number, Outcome outcome)
    {
        if (window.Find(number) is not { } delivery)
            return;

        delivery.IsOut &= outcome.Kind == OutcomeKind.Failed;
        if (outcome.Kind == OutcomeKind.Returned)
            return;

        delivery.IsMarked = true;
        delivery.Track.Lease.Use(delivery.Message.Sequence);
        switch (outcome.Kind)
        {
            case OutcomeKind.Confirmed:
                // A late confirmation may come from an earlier subscriber, while the current one has the message too.
                Remove(delivery, isWithdrawn: delivery.Offers > 1);
                break;
            case OutcomeKind.Parked when key.IsTransient:
                Remove(delivery, isWithdrawn: false);
                context.Counters.Dropped++;
                context.Warn("parks without a name", $"A reader of '{key.ShownTopic}' drops message {delivery.Stamp}, " +
                    $"because only a named subscription or a group can park messages. {outcome.Cause}");
                break;
            case OutcomeKind.Failed or OutcomeKind.Parked:
                OnFailed(delivery, outcome);
                break;
            case OutcomeKind.Unreadable:
                OnUnreadable(delivery);
                break;
        }
    }

    /// <summary>Skips a message as if it were confirmed.</summary>
    public void Skip(Delivery delivery)
    {
        delivery.Track.Lease.Use(delivery.Message.Sequence);
        Remove(delivery, isWithdrawn: true);
    }

    /// <summary>Redelivers a parked message with a new attempt count, or ends the retry delay of a failed message.</summary>
    public void Retry(Delivery delivery)
    {
        if (delivery.Failure is not { } failure)
            return;

        window.SetFailure(
            delivery, failure with { Attempts = failure.IsParked ? 0 : failure.Attempts, Pause = TimeSpan.Zero, IsParked = false });
        if (delivery.IsOut)
            Tell(new DeliveryHurried(delivery.Number));
        else if (IsAttached)
            _toOffer.Enqueue(delivery);
    }

    public void OnGap(LogGap gap)
    {
        GapCount++;
        Gaps.Add(gap);
        Tell(new GapFound(gap));
        if (!gap.IsUnreadable)
            context.Warn($"gap {key}", $"Subscription {key} {Describe(gap)}. A file keeps them longer: see hypertoken.log.");
    }

    /// <inheritdoc cref="OpenGaps.RemoveHeard"/>
    public void ForgetHeardGaps(bool isEnding)
    {
        if (IsAttached)
            Gaps.RemoveHeard(isEnding);
    }

    private static string Describe(LogGap gap) => gap switch
    {
        { Last: 0, Publisher: { } publisher } =>
            $"may have missed the last messages of {publisher.ShortId}, which stopped while no node could reach it",
        { Last: 0 } => "has missed an unknown number of broadcasts, which no peer keeps any more",
        { First: 0 } => $"has missed {gap.Last} objects that {gap.Publisher?.ShortId} has dropped before it learned of the subscription",
        _ => $"has missed broadcasts {gap.First} to {gap.Last} of {gap.Publisher?.ShortId ?? "a publisher"}, which no peer keeps any more",
    };

    private void Offer(Delivery delivery)
    {
        var pause = delivery.Failure?.PauseLeftAt(context.Now) ?? TimeSpan.Zero;
        (delivery.IsOut, delivery.Offers, delivery.DueAt) = (true, delivery.Offers + 1, context.Now + pause);
        Tell(new MessageDelivered(delivery.Number, delivery.Message, delivery.IsMarked)
        {
            At = delivery.At,
            Failures = delivery.Failure?.Attempts ?? 0,
            Pause = pause,
        });
    }

    private void Remove(Delivery delivery, bool isWithdrawn)
    {
        window.Remove(delivery);
        _movedAt = context.Now;
        if (isWithdrawn)
            Tell(new DeliveryWithdrawn(delivery.Number));
    }

    private void OnFailed(Delivery delivery, Outcome outcome)
    {
        var (stamp, attempts) = (delivery.Stamp, (delivery.Failure?.Attempts ?? 0) + 1);
        _movedAt = window.FailingCount == 0 ? context.Now : _movedAt;
        window.SetFailure(
            delivery, new Failure(stamp.Id, attempts, outcome.Cause, context.Now, outcome.Pause, outcome.Kind == OutcomeKind.Parked));
        delivery.DueAt = context.Now + outcome.Pause;
        FailureCount++;
        var (kind, news) =
            window.IsFullOfParked ? ("full", "is parked, and the subscription stops until parked messages are retried or skipped")
            : delivery.IsParked ? ("parked", "is parked")
            : IsStalled ? ("stalled", "holds up later ones until it succeeds or is skipped")
            : ("failed", FormattableString.Invariant($"will be redelivered in {outcome.Pause.TotalSeconds:0.###} s"));
        context.Warn(
            $"{kind} {key}", $"Message {stamp} of subscription {key} has failed in attempt {attempts}, and {news}. {outcome.Cause}");
    }

    /// <summary>Skips the message, because it would block all later ones. The next process may be able to read it.</summary>
    private void OnUnreadable(Delivery delivery)
    {
        var (message, unreadable) = (delivery.Message, delivery.Track.Unreadable);
        Remove(delivery, isWithdrawn: false);
        unreadable.Add(message.Sequence, message.Sequence);
        if (unreadable.Ranges.Count > Track.MaxUnreadableRanges)
        {
            unreadable.Remove(unreadable.First, unreadable.Ranges[0].Last);
            context.Warn(
                $"too many unreadable {key}", $"Subscription {key} has too many unreadable messages, and will not offer the oldest again.");
        }

        // A named subscriber has already delivered a gap in place of the message.
        var gap = new LogGap(message.Origin, message.Sequence, message.Sequence, IsUnreadable: true) { Message = message };
        GapCount++;
        Gaps.Add(gap);
        if (!key.IsGroup)
        {
            Gaps.OnTold(gap);
            return;
        }

        Tell(new GapFound(gap));
        context.Warn($"unreadable {key}",
            $"No member of {key} can read message {delivery.Stamp}. It is a gap, and the next dispatcher tries again. " +
            "This is logged once a minute: 'hypertoken status' counts all gaps.");
    }
}
