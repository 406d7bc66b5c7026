using HyperToken.Messaging.Handlers;
using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Handlers;

/// <summary>Subscribers that neither confirm a message nor report a failure.</summary>
public sealed class StuckHandlerTests : HandlerTest
{
    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void A_handler_should_be_stuck_from_two_time_outs_on_until_it_returns(bool isGroup, bool hasTimeout)
    {
        var node = Member();
        var rules = new HandlerRules { Timeout = hasTimeout ? Service.LogSettings.ConfirmTimeout : null };
        Handle(node, isGroup, new SimulatedHandler { Rules = rules }, work: 200);
        PublishObjects(node, 1);

        Assert.Equal([false, true, false], [IsStuckAfter(50, node), IsStuckAfter(50, node), IsStuckAfter(110, node)]);
    }

    [Fact]
    public void A_message_that_is_never_confirmed_should_be_found_although_later_ones_are()
    {
        var node = Member();
        Handle(
            node, isGroup: false, FailingAt(AttemptOutcome.Forgets, 1) with { Rules = new HandlerRules { MaxUnconfirmed = 64 } }, work: 10);
        PublishObjects(node, 20);

        Assert.True(IsStuckAfter(70, node));
    }

    [Fact]
    public void Messages_that_wait_for_a_slow_handler_should_not_be_stuck()
    {
        var node = Member();
        Handle(node, isGroup: false, new SimulatedHandler { Rules = new HandlerRules() }, work: 20);
        PublishObjects(node, 20);

        Assert.False(IsStuckAfter(300, node));
    }

    [Fact]
    public void A_message_should_not_be_stuck_in_the_pause_after_a_failure()
    {
        var node = Member();
        Handle(
            node,
            isGroup: false,
            FailingAt(AttemptOutcome.Throws, 1) with { Rules = new HandlerRules { Backoff = TimeSpan.FromHours(1) } });
        PublishObjects(node, 1);

        Assert.False(IsStuckAfter(300, node));
    }

    [Theory]
    [InlineData(1, 8)]
    [InlineData(3, 8)]
    [InlineData(2, 0)]
    [InlineData(5, 0)]
    public void A_message_that_always_hangs_should_be_named_and_leave_slots_for_later_ones(int nodes, int maxHung)
    {
        var handler = FailingAt(AttemptOutcome.Hangs, 1) with { Rules = new() { Timeout = TimeSpan.FromSeconds(5), MaxHung = maxHung } };
        var members = Enumerable.Range(0, nodes).Select(_ => Handle(Member(), isGroup: true, handler)).ToArray();
        PublishObjects(Service.Nodes[0], 1);
        Run(600);
        PublishObjects(Service.Nodes[0], 20);
        Run(2);

        Assert.Equal(Enumerable.Range(2, 20), ConfirmedBy(members));
        Assert.InRange(members.SelectMany(NumbersOf).Count(number => number == 1), 1, Math.Min(nodes, 3));
        Assert.Contains(Warnings, text => text.Contains($"{Report.OldestFailure!.Id:x16}"));
    }

    [Fact]
    public void Messages_that_keep_timing_out_should_not_take_every_turn()
    {
        var handler = FailingAt(AttemptOutcome.Forgets, 1, 2, 3, 4) with { Rules = new() { Timeout = TimeSpan.FromSeconds(30) } };
        var member = Handle(Member(), isGroup: true, handler);
        PublishObjects(Service.Nodes[0], 20);
        Run(600);

        Assert.Equal(Enumerable.Range(5, 16), ConfirmedBy(member));
    }

    private bool IsStuckAfter(int seconds, ServiceNode node)
    {
        Run(seconds);
        return Assert.Single(ReportOf(node).Subscriptions).IsStuck;
    }
}
