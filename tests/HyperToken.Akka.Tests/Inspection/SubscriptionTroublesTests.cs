using HyperToken.Messaging.Status;
using HyperToken.Operations;

namespace HyperToken.Tests.Inspection;

public sealed class SubscriptionTroublesTests
{
    private static readonly SubscriptionReport Billing =
        new("orders", "billing (group)", SubscriptionState.Running, Behind: 7, TimeSpan.Zero, Unconfirmed: 0, Gaps: 0);

    [Theory]
    [InlineData(2, false, null)]
    [InlineData(3, false, "keeps failing at message 00000000000000ab, after 3 attempts")]
    [InlineData(1, true, "is stalled behind message 00000000000000ab, after 1 attempt.")]
    public void A_failed_message_should_be_a_trouble_when_it_keeps_failing_or_holds_up_others(int attempts, bool isStalled, string? said)
    {
        var troubles = TroublesOf(Failing(attempts) with { IsStalled = isStalled });

        Assert.Equal(said is null ? 0 : 1, troubles.Count);
        Assert.All(troubles, text => Assert.Contains(said!, text));
        Assert.All(troubles, text => Assert.EndsWith("'hypertoken subscriptions skip billing 00000000000000ab'.", text));
    }

    [Fact]
    public void A_stuck_subscription_should_be_a_trouble_with_its_likely_cause()
    {
        var stuck = Failing(attempts: 1) with { IsStuck = true, StuckAt = new StuckMessage(0xAB, TimeSpan.FromMinutes(5)) };

        Assert.Contains("stuck at message 00000000000000ab for 5 min. Its handler has not returned", Assert.Single(TroublesOf(stuck)));
    }

    [Fact]
    public void A_subscription_without_a_subscriber_should_be_a_trouble_only_with_a_backlog()
    {
        var idle = Billing with { State = SubscriptionState.NoSubscriber };

        Assert.Empty(TroublesOf(Billing, idle with { Behind = 0 }));
        Assert.Contains("is 7 broadcasts behind", Assert.Single(TroublesOf(idle)));
        Assert.Equal(TroublesOf(idle), SubscriptionTroubles.Of(LogReport.Idle with { Unattended = [idle] }));
    }

    [Fact]
    public void A_subscription_that_may_run_on_a_silent_node_should_not_be_proposed_for_deletion()
    {
        var doubtful = Billing with { State = SubscriptionState.NoSubscriber, Doubt = "shop-2 does not respond, and may run it" };

        var trouble = Assert.Single(TroublesOf(doubtful));
        Assert.Contains("unknown: shop-2 does not respond", trouble);
        Assert.DoesNotContain("delete", trouble);
    }

    [Fact]
    public void Many_troubles_with_long_names_should_fit_into_a_status_the_worst_first()
    {
        var parked = Billing with { Parked = 1 };
        var stalled = Failing(int.MaxValue) with { IsStalled = true, Name = $"{new string('n', 40)} (group)", Topic = new('t', 200) };

        var troubles = TroublesOf([.. Enumerable.Repeat(parked, 20), stalled]);

        Assert.Contains("is stalled", troubles[0]);
        Assert.Equal((5, true), (troubles.Count, troubles.All(text => text.Length <= 400)));
        Assert.Contains("17 more troubles", troubles[^1]);
    }

    [Theory]
    [InlineData("billing (of shop-1)", "billing")]
    [InlineData("a; reboot", "NAME")]
    [InlineData("--json", "NAME")]
    [InlineData("billing\n", "NAME")]
    public void Only_a_harmless_name_should_be_part_of_a_command(string name, string typed) =>
        Assert.Equal(typed, SubscriptionTroubles.ShellSafeName(name));

    private static SubscriptionReport Failing(int attempts) =>
        Billing with { Failing = 1, OldestFailure = new Failure(0xAB, attempts, "No customer.", default, default, IsParked: false) };

    private static IReadOnlyList<string> TroublesOf(params SubscriptionReport[] reports) =>
        SubscriptionTroubles.Of(LogReport.Idle with { Subscriptions = reports });
}
