using HyperToken.Clustering.Hosting;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Status;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace HyperToken.Clustering.Tests;

public sealed class HandlerHealthTests
{
    private static readonly TimeSpan MaxDelay = TimeSpan.FromMinutes(1);
    private static readonly SubscriptionKey Group = new("orders", "billing") { IsGroup = true };
    private static readonly SubscriptionReport Busy = new("orders", Group.DisplayName, SubscriptionState.Running, 9, MaxDelay, 1, Gaps: 0);
    private static readonly SubscriptionReport Failing =
        Busy with { Failing = 1, OldestFailure = new Failure(0xabc, 1, "No customer.", default, default, IsParked: false) };

    [Fact]
    public void A_subscription_that_cannot_go_on_should_be_unhealthy()
    {
        Check(HealthStatus.Unhealthy, "0abc", Busy with { Parked = 1 }, Failing with { IsStalled = true });
        Check(HealthStatus.Unhealthy, "0def", Busy with { IsStuck = true, StuckAt = new StuckMessage(0xdef, MaxDelay) });
        Check(HealthStatus.Unhealthy, "cursor", Busy with { State = SubscriptionState.CursorNotSaved });
    }

    [Fact]
    public void A_retry_should_be_healthy_until_the_subscription_is_too_far_behind()
    {
        Check(HealthStatus.Healthy, "^$", Failing);
        Check(HealthStatus.Degraded, "120 s behind", Failing with { Delay = 2 * MaxDelay });
    }

    [Fact]
    public void A_member_should_say_that_it_leaves_its_group_to_the_dispatcher() => Check(HealthStatus.Healthy, "dispatcher.*'billing'");

    private static void Check(HealthStatus status, string pattern, params SubscriptionReport[] reports)
    {
        var result = HandlerHealth.Judge(reports, [Group], MaxDelay);
        Assert.Equal(status, result.Status);
        Assert.Matches(pattern, result.Description ?? "");
    }
}
