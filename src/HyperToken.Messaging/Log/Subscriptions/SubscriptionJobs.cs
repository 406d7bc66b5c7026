using System.Runtime.CompilerServices;
using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Wiring;

namespace HyperToken.Messaging.Log;

/// <summary>Translates between the signals of a named subscription and the jobs of its subscriber's <see cref="Worker"/>.</summary>
internal static class SubscriptionJobs
{
    /// <summary>
    /// Creates the job for a message. If the subscriber cannot read the message, the host adds a notice for that delivery instead, and
    /// <see cref="SignalOf"/> reports the confirmation of that notice as <see cref="Outcome.Unreadable"/>.
    /// </summary>
    public static Job Of(MessageDelivered delivered, HostHandle content, object? orderingKey, Instant now) =>
        new(new HostHandle(delivered.DeliveryNumber), content)
        {
            OrderingKey = orderingKey,
            DeliveryNumber = delivered.DeliveryNumber,
            IsProbe = delivered.IsProbe,
            IsPossibleDuplicate = delivered.MayBeRepeated,
            Failures = delivered.Failures,
            Suspicion = delivered.Suspicion,
            NotBefore = delivered.RetryDelay > TimeSpan.Zero ? now + delivered.RetryDelay : Instant.Zero,
        };

    /// <summary>Passes on a signal about a message that the worker has already.</summary>
    public static void Apply(SubscriberSignal signal, Worker worker, Instant now)
    {
        switch (signal)
        {
            case DeliveryWithdrawn withdrawn:
                worker.Withdraw(new HostHandle(withdrawn.DeliveryNumber));
                break;
            case DeliveryRecalled recalled:
                worker.Recall(new HostHandle(recalled.DeliveryNumber));
                break;
            case RetryRequested retry:
                worker.RetryNow(new HostHandle(retry.DeliveryNumber));
                break;
            case RetriesOffered:
                worker.OnRetriesOffered(now);
                break;
            case SingleRunRecorded recorded:
                worker.OnSingleRunRecorded(new HostHandle(recorded.DeliveryNumber));
                break;
        }
    }

    /// <summary>Creates the id for a gap's notice. Two gaps may be equal, so the box gives each its own identity.</summary>
    public static HostHandle IdOf(LogGap gap) => new(new StrongBox<LogGap>(gap));

    /// <summary>Returns the signal that reports an outcome to the subscription, or null if none is needed.</summary>
    public static NodeSignal? SignalOf(SubscriptionKey key, Job job, Outcome outcome) => (job.Id.Target, outcome.Kind) switch
    {
        (long deliveryNumber, OutcomeKind.Confirmed) when job.IsNotice => new DeliverySettled(key, deliveryNumber, Outcome.Unreadable),
        (long deliveryNumber, _) => new DeliverySettled(key, deliveryNumber, outcome),
        (StrongBox<LogGap> { Value: { } gap }, OutcomeKind.Confirmed) => new GapDelivered(key, gap),
        _ => null,
    };
}
