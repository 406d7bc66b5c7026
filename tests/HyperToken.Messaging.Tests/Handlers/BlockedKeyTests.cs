using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Handlers;

/// <summary>With an order by key, one key of five does not get past its first message.</summary>
public sealed class BlockedKeyTests : HandlerTest
{
    private AttemptOutcome _firstKey = AttemptOutcome.Throws;

    private SimulatedHandler Keyed => new()
    {
        Rules = new() { NeedsOrder = true, MaxHung = 1, Timeout = TimeSpan.FromSeconds(5), MaxBackoff = TimeSpan.FromSeconds(5) },
        KeyOf = message => (int)message.Number % 5,
        React = (message, _) => message.Number % 5 == 1 ? new Reaction(_firstKey) : default,
    };

    [Theory]
    [MemberData(nameof(Kinds))]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public void The_other_keys_should_proceed_and_a_restart_should_repeat_none_of_their_messages(bool isGroup, bool isDurable)
    {
        var subscribers = HandleOnThreeNodes(isGroup, isDurable, Keyed);
        PublishSteadily(20_000, perSecond: 1000);
        Run(100);
        Assert.Equal(Enumerable.Range(1, 20_000).Where(number => number % 5 != 1), ConfirmedBy(subscribers));
        Assert.Equal((1, 4000), (Report.Failing, Report.Behind));

        Service.Nodes.ForEach(node => Restart(node));
        _firstKey = AttemptOutcome.Confirms;
        Run(240);
        Assert.Empty(subscribers.SelectMany(each => each.Gaps));
        Assert.Equal(Enumerable.Range(1, 20_000), ConfirmedBy(subscribers));
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, true)]
    public void A_key_should_catch_up_in_order_and_unmarked(bool isGroup, bool hangs)
    {
        (Service.LogSettings, _firstKey) = (new() { GroupWindow = 64 }, hangs ? AttemptOutcome.Hangs : AttemptOutcome.Throws);
        var subscribers = HandleOnThreeNodes(isGroup, isDurable: true, Keyed);
        PublishSteadily(3000, perSecond: 100);
        Run(20);
        Assert.Equal(2400, ConfirmedBy(subscribers).Count());

        _firstKey = AttemptOutcome.Confirms;
        PublishSteadily(2000, perSecond: 100);
        Run(20);
        Assert.Equal(Enumerable.Range(1, 5000), ConfirmedBy(subscribers));
        Assert.DoesNotContain(subscribers.SelectMany(each => each.Deliveries), each => each.IsMarked && each.Message.Number > 1);
    }

    [Fact]
    public void At_the_bound_the_group_should_stall_warn_and_lose_nothing()
    {
        Service.LogSettings = new() { GroupWindow = 64, MaxDeferred = 300 };
        var members = HandleOnThreeNodes(isGroup: true, isDurable: false, Keyed);
        PublishSteadily(3000, perSecond: 100);
        Assert.InRange(ConfirmedBy(members).Count(), 1200, 1300);
        Assert.True(Report.IsStalled);
        Assert.Contains(Warnings, text => text.Contains("300 messages wait"));

        _firstKey = AttemptOutcome.Confirms;
        Run(60);
        Assert.Equal(Enumerable.Range(1, 3000), ConfirmedBy(members));
    }
}
