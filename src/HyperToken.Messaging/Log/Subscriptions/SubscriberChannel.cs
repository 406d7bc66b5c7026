using System.Runtime.CompilerServices;
using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Status;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Offers one subscription's messages and gaps to its current subscriber, and records the outcomes. The next subscriber receives the
/// messages that the previous one handed back.
/// </summary>
internal sealed class SubscriberChannel(LogContext context, SubscriptionKey key, DeliveryWindow window, MessageLoader loader)
{
    /// <summary>A subscription is stalled when messages wait behind a failed one, and none was confirmed for this long.</summary>
    private static readonly TimeSpan StalledAfter = TimeSpan.FromSeconds(5);

    private readonly OutageRecovery _recovery = new(context, window);
    private Queue<Delivery> _redeliveries = [];
    private ConsumerRequest? _subscriber;

    /// <summary>Whether the previous subscriber may have yet to hand back its messages.</summary>
    private bool _awaitsReturns;
    private Instant _lastProgressAt;
    private bool _isSlowedDown;

    /// <summary>Whether the subscriber needs <see cref="IConsumer.OnRetriesOffered"/> after the pending redeliveries.</summary>
    private bool _owesRetriesOffered;

    public OpenGaps Gaps { get; } = new(context, window);

    public UnreadableMessages Unreadable { get; } = new();

    /// <summary>The number of gaps since the start.</summary>
    public long GapCount { get; private set; }

    /// <summary>The number of failed attempts since the start.</summary>
    public long FailureCount { get; private set; }

    public IConsumer? Consumer => _subscriber?.Consumer;

    public bool IsAttached => _subscriber is not null;

    public bool HasOrderingKeys => _subscriber?.KeyOf is not null;

    /// <summary>Whether returned messages wait until a save of the cursor extends their <see cref="DeliveryLimit"/>.</summary>
    public bool HasPendingRedeliveries => _redeliveries.TryPeek(out var next) && !next.IsLoading;

    public bool IsStalled => window.IsFullOfParked
        || (HasOnlyFailedLately && (window.Open.Count > window.FailingCount || !window.HasCapacity || _isSlowedDown));

    public bool HasOnlyFailedLately => window.FailingCount > 0 && context.Now - _lastProgressAt >= StalledAfter;

    /// <summary>
    /// Returns the oldest unconfirmed message if its subscriber has had it for two time-outs without reporting an outcome.
    /// </summary>
    public StuckMessage? FindStuck()
    {
        if (_subscriber is null || window.Open.FirstOrDefault() is not { IsInFlight: true, Message: not null } oldest)
            return null;

        var timeout = _subscriber.Timeout > context.Settings.ConfirmTimeout ? _subscriber.Timeout.Value : context.Settings.ConfirmTimeout;
        var waited = context.Now - Instant.Min(context.Now, Instant.Max(oldest.AvailableSince, window.OldestSince));
        return waited >= 2 * timeout ? new StuckMessage(oldest.Stamp.Id, waited) : null;
    }

    /// <summary>Returns a message's ordering key. That of an unloaded message was determined before.</summary>
    public object? KeyOf(Delivery delivery) =>
        (delivery.OrderingKey ??= new StrongBox<object?>(_subscriber?.KeyOf?.Invoke(delivery.Message!))).Value;

    public void OnLoaded(Delivery delivery, EnvelopeBody message)
    {
        window.SetMessage(delivery, message);

        // A new subscriber may compute another key.
        delivery.OrderingKey = null;
        if (delivery.IsInFlight)
            Consumer?.OnLoaded(delivery.Number, message);
    }

    /// <summary>Gives up an unloaded message that was reported as a gap. A durable one is still delivered if it turns up.</summary>
    public void OnLost(Delivery delivery)
    {
        Skip(delivery);
        if (delivery.Track.Stream is not DurableStream)
            return;

        delivery.Track.Unreadable.Add(delivery.Sequence, delivery.Sequence);
        delivery.Track.Lost.Add(delivery.Sequence, delivery.Sequence);
    }

    public void Attach(ConsumerRequest subscriber)
    {
        Detach();
        _subscriber = subscriber;
        window.Size = subscriber.Window;
        _awaitsReturns = true;
        _lastProgressAt = context.Now;
        Gaps.Reset();
        foreach (var gap in Gaps.All)
            Consumer?.OnGap(gap);
    }

    public void Detach()
    {
        Consumer?.OnEnded(refusal: null);
        _subscriber = null;
        _redeliveries.Clear();
        ClearCrashRecords();
    }

    public void BeginSingleRuns(Delivery[] deliveries)
    {
        foreach (var delivery in deliveries)
            Consumer?.OnSingleRunRecorded(delivery.Number);
    }

    /// <summary>A process that was told to stop may end during an attempt, through no fault of the message.</summary>
    public void ClearCrashRecords() => BeginSingleRuns(window.CrashRecords.Clear());

    /// <summary>Offers a message that was just read, unless it was parked in an earlier run.</summary>
    public void Deliver(Delivery delivery)
    {
        var track = delivery.Track;
        var number = delivery.Sequence;
        track.Unreadable.Remove(number, number);
        track.Unseen.Remove(number, number);
        if (track.RestoredFailures.Remove(number, out var failure))
        {
            delivery.Failure = failure with { Id = delivery.Stamp.Id };
            delivery.IsPossibleDuplicate = true;
        }

        // A message whose retry is not due even now was with no handler.
        var isPostponed = failure is { IsParked: false } && failure.RemainingDelayAt(context.Now) > TimeSpan.Zero;
        delivery.WasInFlightAtCrash = number <= track.LimitAtCrash && !isPostponed;
        window.Add(delivery);
        if (failure is { Crashes: > 0, At.Micros: 0 })
            OnFailed(delivery, delivery.Failure! with { At = context.Now });
        if (failure is { MayBeOutage: true })
            _recovery.OnMarked();
        if (!delivery.IsParked)
            Offer(delivery);
    }

    /// <summary>Opens the parked messages that are due for another attempt. <see cref="TryRedeliver"/> offers them.</summary>
    public void RetryAfterOutage()
    {
        foreach (var victim in _recovery.TakeVictims())
        {
            Retry(victim);
            _owesRetriesOffered = true;
        }

        if (_recovery.TakeProbe() is not { } probe)
            return;

        // It keeps its count of attempts, so that one more failure parks it again.
        window.SetFailure(probe, probe.Failure! with { RetryDelay = TimeSpan.Zero, IsParked = false });
        _redeliveries.Enqueue(probe);
        _owesRetriesOffered = true;
    }

    /// <summary>
    /// Redelivers the returned messages. Returns false while any of them still awaits redelivery, or is still with the previous subscriber,
    /// because later messages must not overtake it.
    /// </summary>
    public bool TryRedeliver()
    {
        if (_awaitsReturns && window.Open.Any(delivery => delivery.IsInFlight))
            return false;

        if (_awaitsReturns)
            _redeliveries = new Queue<Delivery>(window.Open.OrderBy(delivery => delivery.Number));

        for (_awaitsReturns = false; _redeliveries.TryPeek(out var next); _redeliveries.Dequeue())
        {
            if (window.Find(next.Number) is not { IsInFlight: false, IsParked: false })
                continue;

            // The limit was released while there was no subscriber.
            if (next.Sequence > next.Track.Limit.GrantedUpTo)
                return false;
            if (next.Message is null)
            {
                loader.RequestFirstOf(_redeliveries);
                return false;
            }

            Offer(next);
        }

        if (_owesRetriesOffered)
            Consumer?.OnRetriesOffered();

        _owesRetriesOffered = false;
        return true;
    }

    public void Settle(long number, Outcome outcome)
    {
        _owesRetriesOffered |= outcome.AwaitsRetries;
        if (window.Find(number) is not { } delivery)
            return;
        if (outcome.Kind == OutcomeKind.NeedsMessage)
        {
            OnMessageNeeded(delivery);
            return;
        }

        window.CrashRecords.End(delivery);
        delivery.WasInFlightAtCrash |= outcome.WasInFlightAtCrash;
        if (outcome.Kind == OutcomeKind.SingleRunBegins)
            window.CrashRecords.Begin(delivery, outcome.IsLastAttempt);
        if (outcome.Kind == OutcomeKind.Hangs)
            OnHanging(delivery);

        // A failed message stays in flight, because the subscriber's worker or the group's dispatcher retries it.
        delivery.IsInFlight &= outcome.Kind == OutcomeKind.Failed || outcome.IsInterim;
        if (outcome.Kind is OutcomeKind.Returned or OutcomeKind.Deferred || outcome.IsInterim)
            return;

        delivery.IsPossibleDuplicate = true;
        delivery.Track.Limit.Use(delivery.Sequence);
        switch (outcome.Kind)
        {
            case OutcomeKind.Confirmed or OutcomeKind.Unwanted:
                if (outcome.Kind == OutcomeKind.Confirmed)
                {
                    _isSlowedDown = false;
                    window.StopLookingAhead();
                    _recovery.OnConfirmed(delivery);
                }

                // A late confirmation may come from an earlier subscriber, while the current one has the message too.
                Remove(delivery, notifiesSubscriber: delivery.OfferCount > 1);
                break;
            case OutcomeKind.Parked when key.IsTransient:
                Remove(delivery, notifiesSubscriber: false);
                context.Counters.Dropped++;
                context.Warn("parks without a name", $"A reader of '{key.DisplayTopic}' drops message {delivery.Stamp}, " +
                    $"because only a named subscription or a group can park messages. {outcome.Cause}");
                break;
            case OutcomeKind.Failed or OutcomeKind.Parked:
                OnFailed(delivery, outcome);
                break;
            // A durable topic would release the oldest unreadable message if the cursor dropped it for this one.
            case OutcomeKind.Unreadable
                when delivery.Track is { Stream: DurableStream, Unreadable.Ranges.Count: >= Track.MaxUnreadableRanges }:
                OnFailed(delivery, new Outcome(OutcomeKind.Parked) { Cause = UnreadableMessages.Cause });
                break;
            case OutcomeKind.Unreadable:
                OnUnreadable(delivery);
                break;
        }
    }

    /// <summary>Skips a message as if it were confirmed.</summary>
    public void Skip(Delivery delivery)
    {
        delivery.Track.Limit.Use(delivery.Sequence);
        Remove(delivery, notifiesSubscriber: true);
    }

    /// <summary>Redelivers a parked message with a new attempt count, or ends the retry delay of a failed message.</summary>
    public void Retry(Delivery delivery)
    {
        if (delivery.Failure is not { } failure)
            return;

        var retried = failure.IsParked ? failure with { Attempts = 0, IsParked = false, MayBeOutage = false } : failure;
        window.SetFailure(delivery, retried with { RetryDelay = TimeSpan.Zero });
        if (delivery.IsInFlight)
            Consumer?.RetryNow(delivery.Number);
        else if (IsAttached)
            _redeliveries.Enqueue(delivery);
    }

    public void OnGap(LogGap gap)
    {
        GapCount++;
        Gaps.Add(gap);
        Consumer?.OnGap(gap);
        if (!gap.IsUnreadable)
            context.Warn($"gap {key}", $"Subscription {key} {Describe(gap)}. A file keeps them longer: see hypertoken.log.");
    }

    /// <inheritdoc cref="OpenGaps.RemoveProcessed"/>
    public void RemoveProcessedGaps(bool isEnding)
    {
        if (IsAttached)
            Gaps.RemoveProcessed(isEnding);
    }

    private static string Describe(LogGap gap) => gap switch
    {
        { Last: 0, Publisher: { } publisher } =>
            $"may have missed the last messages of {publisher.ShortId}, which stopped while no node could reach it",
        { Last: 0 } => "has missed an unknown number of broadcasts, which no peer keeps any more",
        { IsDurable: true } =>
            $"lacks {gap.Count} durable messages of {gap.Publisher?.ShortId}, which no member has. They follow if a node returns with them",
        { First: 0 } => $"has missed {gap.Last} objects that {gap.Publisher?.ShortId} has dropped before it learned of the subscription",
        _ => $"has missed broadcasts {gap.First} to {gap.Last} of {gap.Publisher?.ShortId ?? "a publisher"}, which no peer keeps any more",
    };

    private void Offer(Delivery delivery)
    {
        var retryDelay = delivery.Failure?.RemainingDelayAt(context.Now) ?? TimeSpan.Zero;
        delivery.IsInFlight = true;
        delivery.OfferCount++;
        delivery.AvailableSince = context.Now + retryDelay;
        var unloads = retryDelay > Job.MaxLoadedDelay || (delivery.Failure is not null && window.HasManyFailing);
        Consumer?.Offer(new Job
        {
            Number = delivery.Number,
            Broadcast = delivery.Message,
            BytesInLog = delivery.Bytes,
            IsToUnload = unloads,
            ArrivedAt = delivery.ArrivedAt,
            IsPossibleDuplicate = delivery.IsPossibleDuplicate,
            IsProbe = delivery.IsProbe,
            Failures = delivery.Failure?.Attempts ?? 0,
            Crashes = delivery.Failure?.Crashes ?? 0,
            Suspicion = delivery.Failure?.Crashes > 0 ? Suspicion.Strong : delivery.WasInFlightAtCrash ? Suspicion.WasInFlight : default,
            NotBefore = retryDelay > TimeSpan.Zero ? context.ToPeerTime(delivery.AvailableSince) : Instant.Zero,
        });
        if (unloads)
            UnloadIfKept(delivery);
    }

    private void UnloadIfKept(Delivery delivery)
    {
        if (delivery.Message is null || !loader.CanLoad(delivery))
            return;
        if (HasOrderingKeys)
            KeyOf(delivery);

        window.SetMessage(delivery, message: null);
    }

    private void OnMessageNeeded(Delivery delivery)
    {
        delivery.AvailableSince = context.Now;
        if (delivery.Message is { } message)
            Consumer?.OnLoaded(delivery.Number, message);
        else
            loader.Request(delivery);
    }

    private void Remove(Delivery delivery, bool notifiesSubscriber)
    {
        window.Remove(delivery);
        _lastProgressAt = context.Now;
        if (notifiesSubscriber)
            Consumer?.Withdraw(delivery.Number);
    }

    /// <summary>Lists the message as failed. The attempt counts only when it ends.</summary>
    private void OnHanging(Delivery delivery)
    {
        var failure = delivery.FailureAfter(new Outcome(OutcomeKind.Failed) { Cause = "Its handler hangs." }, context.Now);
        window.SetFailure(delivery, failure with { Attempts = failure.Attempts - 1 });
        context.Warn($"hangs {key}", $"Message {delivery.Stamp} of subscription {key} hangs in its handler, and blocks its key.");
    }

    private void OnFailed(Delivery delivery, Outcome outcome)
    {
        if (outcome.IsSlowedDown && !_isSlowedDown)
            context.Warn(
                $"outage {key}", $"Every message of subscription {key} fails, so it slows down until one succeeds. {outcome.Cause}");

        _isSlowedDown |= outcome.IsSlowedDown;
        if (outcome.IsSlowedDown && key.IsGroup)
            window.LookFurther();

        var wasOutage = _recovery.IsOutage;
        var mayBeOutage = outcome.IsError && _recovery.OnError(delivery, isParked: outcome.Kind == OutcomeKind.Parked);
        if (_recovery.IsOutage && !wasOutage && outcome.HasAttemptLimit)
        {
            context.Warn($"outage {key}", $"Every message of subscription {key} fails, which may be an outage. It will retry the " +
                $"messages that it parks meanwhile, once one of them succeeds. {outcome.Cause}");
        }

        // Far more messages may be failing than parked, and all of them may use up their attempts.
        var unloads = outcome.Kind == OutcomeKind.Parked ? window.IsFullOfParked : outcome.RetryDelay > Job.MaxLoadedDelay;
        OnFailed(delivery, delivery.FailureAfter(outcome, context.Now) with { MayBeOutage = mayBeOutage });
        if (unloads)
            UnloadIfKept(delivery);
    }

    private void OnFailed(Delivery delivery, Failure failure)
    {
        var wasProbe = delivery.IsProbe;
        _lastProgressAt = window.FailingCount == 0 ? context.Now : _lastProgressAt;
        window.SetFailure(delivery, failure);
        if (failure.Crashes > 0)
            window.CrashRecords.Version++;

        delivery.AvailableSince = context.Now + failure.RetryDelay;
        delivery.WasInFlightAtCrash = false;
        FailureCount++;
        if (failure.MayBeOutage)
            _recovery.OnMarked();

        // One warning stands for all failures of an outage.
        var isNews = failure.Crashes > 0 || !(wasProbe || (_isSlowedDown && !failure.IsParked));
        if (isNews)
            WarnOf(delivery, failure);
    }

    private void WarnOf(Delivery delivery, Failure failure)
    {
        var (kind, consequence) =
            window.IsFullOfParked ? ("full", "is parked, and the subscription stops until parked messages are retried or skipped")
            : delivery.IsParked ? ("parked", "is parked")
            : IsStalled ? ("stalled", "holds up later ones until it succeeds or is skipped")
            : ("failed", FormattableString.Invariant($"will be redelivered in {failure.RetryDelay.TotalSeconds:0.###} s"));
        context.Warn(
            $"{(failure.Crashes > 0 ? "crash" : "")}{kind} {key}",
            $"Message {delivery.Stamp} of subscription {key} has failed in attempt {failure.Attempts}, and {consequence}. {failure.Cause}");
    }

    /// <summary>Skips the message, because it would block all later ones. The next process may be able to read it.</summary>
    private void OnUnreadable(Delivery delivery)
    {
        var number = delivery.Sequence;
        var publisher = delivery.Message?.Origin ?? delivery.Track.Stream.Publisher;
        var unreadable = delivery.Track.Unreadable;
        Remove(delivery, notifiesSubscriber: false);
        Unreadable.Add(delivery, context.Now);
        unreadable.Add(number, number);
        if (unreadable.Ranges.Count > Track.MaxUnreadableRanges)
        {
            unreadable.Remove(unreadable.First, unreadable.Ranges[0].Last);
            context.Warn(
                $"too many unreadable {key}", $"Subscription {key} has too many unreadable messages, and will not offer the oldest again.");
        }

        // The worker of a named subscription has already given its subscriber a gap in place of the message. A group has yet to get one.
        var gap = new LogGap(publisher, number, number, IsUnreadable: true) { Message = delivery.Message };
        GapCount++;
        Gaps.Add(gap);
        if (!key.IsGroup)
        {
            Gaps.OnDelivered(gap);
            return;
        }

        Consumer?.OnGap(gap);
        context.Warn($"unreadable {key}",
            $"No member of {key} can read message {delivery.Stamp}. It is a gap, and the next dispatcher tries again. " +
            "This is logged once a minute: 'hypertoken status' counts all gaps.");
    }
}
