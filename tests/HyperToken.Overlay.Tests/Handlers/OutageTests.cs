using HyperToken.Overlay.Handlers;
using HyperToken.Simulation.Services;

namespace HyperToken.Overlay.Tests.Handlers;

/// <summary>Every attempt fails, as when the database is away.</summary>
public sealed class OutageTests : HandlerTest
{
    private static readonly HandlerRules Rules = new() { MaxAttempts = 3, MaxConcurrency = 4, MaxUnconfirmed = 4 };

    private bool _isAway = true;

    private SimulatedHandler NeedsDatabase => new() { Rules = Rules, React = (_, _) => _isAway ? new(AttemptOutcome.Throws) : default };

    [Theory]
    [MemberData(nameof(Kinds))]
    public void The_subscription_should_slow_down_say_so_once_and_resume_by_itself(bool isGroup, bool isDurable)
    {
        var subscribers = HandleOnThreeNodes(isGroup, isDurable, NeedsDatabase);
        PublishSteadily(2000, perSecond: 100);
        Assert.InRange(Report.Failures, 11, 50);
        Assert.True(Report.IsStalled);

        _isAway = false;
        Run(5);
        Assert.Equal(Enumerable.Range(1, 2000), ConfirmedBy(subscribers));
        Assert.Single(Warnings, text => text.Contains("slows down"));
        Assert.False(Report.IsStalled);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_long_outage_with_a_restart_should_park_at_most_one_message_a_minute(bool isGroup)
    {
        var node = Member(hasFile: true);
        var subscriber = Handle(node, isGroup, NeedsDatabase);
        PublishObjects(node, 100);
        Run(600);
        Restart(node);
        Run(90);
        _isAway = false;
        Run(70);

        // A new process parks ten before it knows of the outage.
        Assert.InRange(Report.Parked, 1, 12 + 10);
        Assert.Equal(100 - Report.Parked, subscriber.Confirmed.Count);
    }

    [Fact]
    public void A_run_of_bad_messages_should_not_hold_up_the_good_ones_behind_it()
    {
        var handler = FailingAt(AttemptOutcome.Throws, [.. Enumerable.Range(1, 500)]) with { Rules = Rules };
        var members = HandleOnThreeNodes(isGroup: true, isDurable: false, handler);
        PublishObjects(Service.Nodes[0], 600);
        Run(15);

        Assert.Equal(Enumerable.Range(501, 100), ConfirmedBy(members));
    }
}
