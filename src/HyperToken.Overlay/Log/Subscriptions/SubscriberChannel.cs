using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Wiring;

namespace HyperToken.Overlay.Log;

/// <summary>
/// Sends one subscription's messages and gaps to its present subscriber, and sends them again until they are confirmed or heard.
/// </summary>
internal sealed class SubscriberChannel(LogContext context, SubscriptionKey key, DeliveryWindow window)
{
    private StartSubscription? _subscriber;

    public OpenGaps Gaps { get; } = new(context, window);

    /// <summary>The number of gaps since the start.</summary>
    public long GapCount { get; private set; }

    public bool IsAttached => _subscriber is not null;

    public bool Is(HostRef subscriber) => _subscriber?.Subscriber == subscriber;

    public void Attach(StartSubscription subscriber)
    {
        Detach();
        _subscriber = subscriber;
        window.RestartTimeout();
        Gaps.Reset();
        foreach (var gap in Gaps.All)
            Report(gap);

        Redeliver();
    }

    public void Detach()
    {
        Tell(new SubscriptionEnded());
        _subscriber = null;
    }

    public void Tell(SubscriberSignal signal)
    {
        if (_subscriber is not null)
            context.Signal(signal.For(key, _subscriber.Subscriber));
    }

    public void Deliver(EnvelopeBody message, Instant at, Track track, bool mayBeRepeated) =>
        Tell(new MessageDelivered(window.Add(message, at, track).Number, message, mayBeRepeated));

    public void RedeliverIfLate()
    {
        if (_subscriber is not { MayLoseMessages: true } || !window.TakeTimeout())
            return;

        context.Warn(
            $"{key}", $"Subscription {key} has not confirmed a message in time, and gets it again. Does the subscriber call Confirm()?");
        Redeliver();
    }

    /// <summary>A message that the subscriber cannot read is a gap. It would hold up all later ones otherwise.</summary>
    public void Settle(long number, DeliveryOutcome outcome)
    {
        if (window.Find(number) is not { Message: var message } delivery)
            return;

        if (outcome == DeliveryOutcome.Unreadable)
        {
            var gap = new LogGap(message.Origin, message.Sequence, message.Sequence, IsUnreadable: true);
            GapCount++;
            Gaps.Add(gap);
            Gaps.OnTold(gap);
        }

        if (outcome == DeliveryOutcome.Returned)
            delivery.IsReturned = true;
        else
            window.Confirm(delivery);
    }

    public void OnGap(LogGap gap)
    {
        GapCount++;
        Gaps.Add(gap);
        Report(gap);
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
            $"may have missed the last messages of {publisher.ShortId}, which has ended while no node heard it",
        { Last: 0 } => "has missed an unknown number of broadcasts, which no peer keeps any more",
        { First: 0 } => $"has missed {gap.Last} objects that {gap.Publisher?.ShortId} has dropped before it heard of the subscription",
        _ => $"has missed broadcasts {gap.First} to {gap.Last} of {gap.Publisher?.ShortId ?? "a publisher"}, which no peer keeps any more",
    };

    private void Redeliver()
    {
        foreach (var delivery in window.Unconfirmed)
        {
            delivery.IsReturned = false;
            Tell(new MessageDelivered(delivery.Number, delivery.Message, MayBeRepeated: true));
        }
    }

    /// <summary>A group's dispatcher may have no member to tell, so it says when it has told one.</summary>
    private void Report(LogGap gap)
    {
        Tell(new GapFound(gap));
        if (IsAttached && !key.IsGroup)
            Gaps.OnTold(gap);
    }
}
