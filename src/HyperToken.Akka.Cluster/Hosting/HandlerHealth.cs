using Akka.Actor;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Status;
using HyperToken.Operations;
using HyperToken.TopicHosts;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace HyperToken.Clustering.Hosting;

/// <summary>
/// Judges the named subscriptions of this node, and the groups that it dispatches. It asks no other node, so a probe stays cheap, and one
/// bad message does not fail all members of a group at once.
/// </summary>
internal static class HandlerHealth
{
    private const int MaxListed = 5;

    public static async Task<HealthCheckResult> CheckAsync(ActorSystem system, TimeSpan maxDelay, CancellationToken stop)
    {
        if (ClusterPeer.Find(system) is not { Peer.Stopped.IsCancellationRequested: false } node)
            return HealthCheckResult.Unhealthy("The HyperToken peer is not running.");

        var report = await node.Peer.InspectAsync().WaitAsync(stop).ConfigureAwait(false);
        return Judge(report.Log.Subscriptions, node.Topics.Handle.GroupTypes.ListGroups(), maxDelay);
    }

    public static HealthCheckResult Judge(IReadOnlyList<SubscriptionReport> reports, SubscriptionKey[] groups, TimeSpan maxDelay)
    {
        SubscriptionReport[] troubled =
            [.. reports.Where(each => IsBlocked(each) || IsLate(each) || each.Parked > 0).OrderByDescending(IsBlocked)];
        if (troubled.Length > 0)
        {
            var remedies = SubscriptionTroubles.Of(LogReport.Idle with { Subscriptions = troubled });
            return new HealthCheckResult(
                IsBlocked(troubled[0]) ? HealthStatus.Unhealthy : HealthStatus.Degraded,
                string.Join(' ', remedies.Concat(troubled.Take(MaxListed).SelectMany(DetailsOf))));
        }

        var elsewhere = Array.FindAll(groups, key => !reports.Any(each => (each.Topic, each.Name) == (key.DisplayTopic, key.DisplayName)));
        return HealthCheckResult.Healthy(
            elsewhere.Length == 0 ? null : $"Only the dispatcher's node checks {string.Join(", ", elsewhere.Take(MaxListed))}.");

        bool IsLate(SubscriptionReport report) => report.Delay > maxDelay;

        // The causes stay out: they may hold the application's data, and a health endpoint is often open.
        IEnumerable<string> DetailsOf(SubscriptionReport report)
        {
            if (report.State == SubscriptionState.CursorNotSaved)
                yield return $"Subscription '{report.Name}' is paused, because its cursor cannot be saved.";
            if (IsLate(report))
                yield return $"Subscription '{report.Name}' of '{report.Topic}' is {(long)report.Delay.TotalSeconds} s behind.";
            if (report.OldestFailure is { IsParked: true } parked)
                yield return $"The oldest parked message of '{report.Name}' is {ObjectStamp.FormatId(parked.Id)}.";
        }
    }

    private static bool IsBlocked(SubscriptionReport report) =>
        report.IsStalled || report.IsStuck || report.State == SubscriptionState.CursorNotSaved;
}
