using HyperToken.Messaging.Handlers;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Handlers;

/// <summary>A message ends the process that handles it.</summary>
public sealed class CrashingHandlerTests : HandlerTest
{
    private int _crashes;

    [Theory]
    [MemberData(nameof(Kinds))]
    public void The_message_should_be_parked_after_two_crashes_and_its_bystanders_be_handled(bool isGroup, bool isDurable)
    {
        var subscribers = HandleOnThreeNodes(isGroup, isDurable, CrashesAt(7, maxAttempts: 1), work: 0.5);
        Supervise();
        PublishObjects(Service.Nodes[0], 30);
        Run(180);

        Assert.Equal((2, 1, 0), (_crashes, Report.Parked, Report.Failing));
        Assert.Equal(Enumerable.Range(1, 30).Except([7]), ConfirmedBy(subscribers).Distinct());
        Assert.Contains(Warnings, text => text.Contains($"{Report.OldestFailure!.Id:x16}") && text.Contains("process"));
    }

    /// <summary>
    /// A dispatcher that restarts takes its group back from its successor. The cluster removes a crashed process after 25 seconds, which
    /// also ends the session of a new process at that address.
    /// </summary>
    [Theory]
    [InlineData(1, 0.001, 10)]
    [InlineData(1, 0.5, 30)]
    [InlineData(1, 3, 25)]
    [InlineData(1, 3, 27)]
    [InlineData(2, 0.5, 20)]
    [InlineData(7, 0.001, 25)]
    public void A_slow_restart_should_cost_no_third_crash_and_park_no_bystander(int poison, double work, double restartsAfter)
    {
        var members = HandleOnThreeNodes(isGroup: true, isDurable: true, CrashesAt(poison, maxAttempts: 1), work);
        Supervise(restartsAfter);
        PublishObjects(Service.Nodes[0], 30);
        Run(180);

        Assert.Equal((2, 1), (_crashes, Report.Parked));
        Assert.Equal(Enumerable.Range(1, 30).Except([poison]), ConfirmedBy(members).Distinct());
    }

    [Fact]
    public void A_dispatcher_that_stops_should_tell_its_successor_which_messages_a_crashed_member_had()
    {
        HandleOnThreeNodes(isGroup: true, isDurable: true, CrashesAt(2, maxAttempts: 1), work: 0.5);
        var dispatcher = Service.Nodes.Single(node => node.Process.Components.Log?.Report().Subscriptions is [_]);
        Supervise(restartsAfter: 15);
        PublishObjects(Service.Nodes[0], 30);
        Run(10);
        Assert.Equal((1, true), (_crashes, dispatcher.IsRunning));
        Restart(dispatcher);
        Run(150);

        Assert.Equal((2, 1), (_crashes, Report.Parked));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void One_of_three_members_should_survive_without_a_supervisor(int poison)
    {
        var members = HandleOnThreeNodes(isGroup: true, isDurable: true, CrashesAt(poison, maxAttempts: 1), work: 0.5);
        Service.Cluster.Downed = process => process.End(isGraceful: false);
        PublishObjects(Service.Nodes[0], 30);
        Run(180);

        Assert.Single(Service.Nodes, node => node.IsRunning);
        Assert.Equal(1, Report.Parked);
        Assert.Equal(Enumerable.Range(1, 30).Except([poison]), ConfirmedBy(members).Distinct());
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Without_a_limit_the_message_should_back_off_and_be_listed_as_failed(bool isGroup, bool isDurable)
    {
        var subscribers = HandleOnThreeNodes(isGroup, isDurable, CrashesAt(7, int.MaxValue), work: 0.5);
        Supervise();
        PublishObjects(Service.Nodes[0], 30);
        Run(600);

        Assert.Equal((6, 1, 5), (_crashes, Report.Failing, Report.OldestFailure?.Attempts));
        Assert.Equal(Enumerable.Range(1, 30).Except([7]), ConfirmedBy(subscribers).Distinct());
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_kill_should_count_against_no_message_and_slow_a_backlog_down_for_a_minute_at_most(bool isGroup, bool isDurable)
    {
        var subscribers = HandleOnThreeNodes(isGroup, isDurable, CrashesAt(0, maxAttempts: 1), work: 20);
        var count = 40 * subscribers.Length;
        PublishObjects(Service.Nodes[0], count);
        Run(5);
        Restart(Service.Nodes.Single(node => node.Process.Components.Log?.Report().Subscriptions is [_]), crashes: true);
        Run(270);

        Assert.Equal(Enumerable.Range(1, count), ConfirmedBy(subscribers).Distinct());
        Assert.Equal(0, Report.Failures);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_crash_should_not_count_against_another_subscription_of_the_process(bool hasFile)
    {
        var (publisher, node) = (Member(), Member(hasFile));
        Handle(node, isGroup: false, CrashesAt(7, maxAttempts: 1), work: 0.5);
        var other = node.Subscribe(SubscriptionKind.Named, "invoices", handler: CrashesAt(0, maxAttempts: 1));
        other.HandlingTime = TimeSpan.FromSeconds(0.7);
        Supervise();
        Run(10);
        PublishObjects(publisher, 20);
        for (var i = 0; i < 20; i++)
            publisher.Process.Application.Publish(payloadLength: 10, "invoices");
        Run(60);

        Assert.Equal((2, 1), (_crashes, ReportOf(node).Subscriptions.Sum(each => each.Parked)));
        Assert.Equal(Enumerable.Range(21, 20), ConfirmedBy(other).Distinct());
    }

    [Fact]
    public void A_suspect_should_not_wait_for_good_for_a_member_with_an_endless_job()
    {
        var handler = FailingAt(AttemptOutcome.Hangs, 1) with { Rules = new HandlerRules { MaxConcurrency = 4, MaxUnconfirmed = 4 } };
        var (stays, _) = (Handle(Member(), isGroup: true, handler), Handle(Member(), isGroup: true, handler, work: 100));
        PublishObjects(Service.Nodes[0], 2);
        Run(5);
        Service.Nodes[1].Crash();
        Run(90);

        Assert.Equal([2], ConfirmedBy(stays));
    }

    [Fact]
    public void Two_kills_in_a_row_should_not_reorder_the_messages_of_an_actor()
    {
        var node = Member(hasFile: true);
        var actor = Handle(node, isGroup: false, work: 1);
        PublishObjects(node, 60);
        Run(5);
        Restart(node, crashes: true);
        Restart(node, crashes: true);

        Assert.Equal(1, Report.Failures);
        Assert.Equal(Enumerable.Range(1, 60), actor.Confirmed.Select(each => (int)each.Number).Distinct());
    }

    private static SimulatedHandler CrashesAt(int number, int maxAttempts) => FailingAt(AttemptOutcome.EndsProcess, number) with
    {
        Rules = new HandlerRules { MaxAttempts = maxAttempts, MaxConcurrency = 4, MaxUnconfirmed = 4 },
    };

    private void Supervise(double restartsAfter = 2) => Service.HandlerCrashed = node =>
    {
        _crashes++;
        Service.After(TimeSpan.FromSeconds(restartsAfter), node.Start);
    };
}
