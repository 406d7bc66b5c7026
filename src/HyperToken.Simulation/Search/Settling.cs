using HyperToken.Overlay;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Services;

namespace HyperToken.Simulation.Search;

/// <summary>The end of a random service's run: the subscriptions get time to catch up, and are then checked.</summary>
internal static class Settling
{
    /// <summary>How long a run waits without progress. It exceeds any time-out after which a subscription moves on.</summary>
    private static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(4);

    private static readonly TimeSpan Step = TimeSpan.FromSeconds(10);

    public static void RunToEnd(SimulatedService service, RandomFaults faults, RandomHandlers handlers, Func<bool> isPublishing)
    {
        var subscriptions = service.History.Subscriptions;
        var stillSubscribing = service.Nodes.Where(node => node.Subscribers.Any(subscriber => !subscriber.HasBegun));
        RunWhile(() => isPublishing() || service.Now < faults.EndAt + (3 * Step));
        CheckHealthyMessages(service, faults, handlers);

        handlers.HaveStoppedFailing = true;
        faults.Record("handlers fixed", TimeSpan.Zero);
        RunWhile(() => service.Now < faults.EndAt + Step || !(IsSettled() || IsStalled()));

        foreach (var node in stillSubscribing)
            service.RecordViolation(SubscriptionChecker.Progress, $"a subscription of {node.Process.History} has not begun");
        service.History.Finish(service.Now);

        void RunWhile(Func<bool> condition)
        {
            while (condition())
                service.RunFor(Step);
        }

        bool IsSettled() => !stillSubscribing.Any() && subscriptions.All(each => each.Missing().All(lost => lost.Excuse is not null));

        bool IsStalled() => service.Now >= Instant.Max(faults.EndAt, subscriptions.Max(each => each.LastProgressAt)) + StallTimeout;
    }

    /// <summary>Waits for the healthy messages while the poison messages still fail. A user's limit gives all messages an order.</summary>
    private static void CheckHealthyMessages(SimulatedService service, RandomFaults faults, RandomHandlers handlers)
    {
        var heldUp = service.History.Subscriptions.Where(_ => service.LogSettings.MaxUnconfirmed is null)
            .SelectMany(each => each.HeldUp(handlers.IsHealthy, handlers.IsReadable), (each, message) => (Subscription: each, message));
        var progress = (Waiting: 0, Confirmed: 0);
        var since = service.Now;
        for (; heldUp.ToArray() is [var (subscription, message), ..] all; service.RunFor(Step))
        {
            // A subscription may first work off messages that it could have lost with an excuse.
            if (progress != (all.Length, subscription.ConfirmedCount))
            {
                progress = (all.Length, subscription.ConfirmedCount);
                since = service.Now;
            }

            if (service.Now >= Instant.Max(since, faults.EndAt) + StallTimeout)
            {
                service.RecordViolation(SubscriptionChecker.NotHeldUp, $"{subscription} lacks {message}");
                return;
            }
        }
    }
}
