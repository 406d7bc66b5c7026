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

    public static void RunToEnd(SimulatedService service, RandomFaults faults, Func<bool> isPublishing)
    {
        var subscriptions = service.History.Subscriptions;
        var stillSubscribing = service.Nodes.Where(node => node.Subscribers.Any(subscriber => !subscriber.HasBegun));
        while (isPublishing() || service.Now < faults.EndAt + (3 * Step) || !(IsSettled() || IsStalled()))
            service.RunFor(Step);

        foreach (var node in stillSubscribing)
            service.RecordViolation(SubscriptionChecker.Progress, $"a subscription of {node.Process.History} has not begun");
        service.History.Finish(service.Now);

        bool IsSettled() => !stillSubscribing.Any() && subscriptions.All(each => each.Missing().All(lost => lost.Excuse is not null));

        bool IsStalled() => service.Now >= Instant.Max(faults.EndAt, subscriptions.Max(each => each.LastProgressAt)) + StallTimeout;
    }
}
