using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Handlers;

/// <summary>Handlers that fail, take long, or cannot read a message.</summary>
public sealed class FailingHandlerTests : HandlerTest
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_message_that_always_fails_should_come_with_back_off_be_reported_and_hold_up_no_other(bool isGroup)
    {
        var node = Member();
        var subscriber = Handle(node, isGroup, FailingAt(AttemptOutcome.Throws, 2));
        PublishObjects(node, 300);
        Run(65);

        Assert.Equal(Enumerable.Range(1, 300).Except([2]), ConfirmedBy(subscriber));
        Assert.Equal(299 + 7, subscriber.Deliveries.Count);
        Assert.Equal((1, 7, false),
            ReportOf(node).Subscriptions.Select(each => (each.Failing, each.OldestFailure!.Attempts, each.IsStalled)).Single());
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    public void A_restart_should_bring_only_the_failed_message_again_however_old_it_is(bool isGroup, bool crashes)
    {
        var (publisher, node) = (Member(), Member());
        var subscriber = Handle(node, isGroup, FailingAt(AttemptOutcome.Throws, 2));
        for (var minutes = 0; minutes < 5; minutes++)
        {
            PublishObjects(publisher, 20);
            Run(60);
        }

        var failures = ReportOf(node).Subscriptions.Single().OldestFailure!.Attempts;
        subscriber.Handler = new SimulatedHandler
        {
            React = (_, attempt) => attempt > failures ? default : throw new InvalidOperationException("Attempts were forgotten."),
        };
        Restart(node, crashes);
        Run(60);

        Assert.Equal(Enumerable.Range(1, 100), ConfirmedBy(subscriber));
        Assert.Empty(subscriber.Gaps);
    }

    [Fact]
    public void A_strict_order_should_stall_behind_a_failed_message_and_say_so()
    {
        var node = Member();
        var subscriber = Handle(
            node, isGroup: false, FailingAt(AttemptOutcome.Throws, 2) with { Rules = new HandlerRules(), KeyOf = _ => 0 });
        PublishObjects(node, 5);
        Run(20);

        Assert.Equal([1], ConfirmedBy(subscriber));
        var report = Assert.Single(ReportOf(node).Subscriptions);
        Assert.True(report.IsStalled);
        Assert.Contains(
            node.Process.Application.Warnings, text => text.Contains($"{report.OldestFailure!.Id:x16}") && text.Contains("holds up"));
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(true, 3)]
    [InlineData(false, 1)]
    public void Jobs_that_end_a_little_after_their_time_out_should_run_once(bool isGroup, int nodes)
    {
        Service.LogSettings = new() { ConfirmTimeout = TimeSpan.FromSeconds(3) };
        var subscribers = Enumerable.Range(0, nodes).Select(_ => Handle(Member(), isGroup, work: 3.6)).ToArray();
        PublishObjects(Service.Nodes[0], 20);
        Run(120);
        Assert.Equal(Enumerable.Range(1, 20), subscribers.SelectMany(NumbersOf).Order());
    }

    [Fact]
    public void Only_a_job_that_hangs_should_be_repeated_and_its_member_should_go_on_afterwards()
    {
        var hangs = new SimulatedHandler
        {
            React = (message, attempt) =>
                (message.Number, attempt) == (1, 1) ? new(AttemptOutcome.Throws, TimeSpan.FromSeconds(40)) : default,
        };
        var (first, second) = (Handle(Member(), isGroup: true, hangs, work: 0.1), Handle(Member(), isGroup: true, hangs, work: 0.1));
        PublishObjects(Service.Nodes[0], 50);
        Run(41);
        Assert.Equal([1], NumbersOf(first));
        Assert.Equal([.. Enumerable.Range(2, 49), 1], NumbersOf(second));

        PublishObjects(Service.Nodes[0], 50);
        Run(5);
        Assert.InRange(first.Confirmed.Count, 20, 30);
    }

    [Fact]
    public void Members_that_join_should_share_the_jobs_that_wait()
    {
        var nodes = Enumerable.Range(0, 4).Select(_ => Member()).ToArray();
        var first = Handle(nodes[0], isGroup: true, work: 1);
        PublishObjects(nodes[0], 40);
        SimulatedSubscriber[] all = [first, .. nodes[1..].Select(node => Handle(node, isGroup: true, work: 1))];
        Run(9.5);
        Assert.Equal(Enumerable.Range(1, 40), ConfirmedBy(all));
    }

    [Fact]
    public void Four_members_should_stay_busy_beside_a_job_of_a_minute()
    {
        Service.LogSettings = new() { ConfirmTimeout = TimeSpan.FromMinutes(2) };
        var handler = new SimulatedHandler
        {
            React = (message, _) => message.Number == 500 ? new(AttemptOutcome.Confirms, TimeSpan.FromMinutes(1)) : default,
        };
        var members = Enumerable.Range(0, 4).Select(_ => Handle(Member(), isGroup: true, handler, work: 0.01)).ToArray();
        PublishObjects(Service.Nodes[0], 5000);

        // Four members handle 500 jobs, and then three handle the rest.
        Run((1.25 + 15) / 0.95);
        Assert.Equal(Enumerable.Range(1, 5000).Except([500]), ConfirmedBy(members));
    }

    [Fact]
    public void A_message_that_one_member_cannot_read_should_go_to_one_that_can_even_if_that_comes_later()
    {
        var (old, updated) = (Member(), Member());
        var first = Handle(old, isGroup: true, new SimulatedHandler { CanRead = (message, _) => message.Number % 2 == 0 });
        PublishObjects(old, 100);
        Run(20);
        Assert.Equal(50, first.Confirmed.Count);

        var second = Handle(updated, isGroup: true);
        Run(60);
        Assert.Equal(Enumerable.Range(1, 100), ConfirmedBy(first, second));
        Assert.Empty(first.Gaps.Concat(second.Gaps));
    }

    [Fact]
    public void A_message_whose_key_the_dispatcher_cannot_read_should_keep_its_place_in_the_order()
    {
        var keyed = new SimulatedHandler { Rules = new() { NeedsOrder = true }, KeyOf = message => (int)message.Number % 3 };
        var first = Handle(Member(), isGroup: true, keyed with { CanRead = (message, _) => message.Number % 7 > 0 }, work: 0.1);
        var second = Handle(Member(), isGroup: true, keyed, work: 0.3);
        PublishObjects(Service.Nodes[0], 60);
        Run(20);
        Assert.Equal(Enumerable.Range(1, 60), ConfirmedBy(first, second));
    }

    [Fact]
    public void An_overdue_handler_should_keep_its_key_until_it_returns()
    {
        var keyed = new SimulatedHandler
        {
            Rules = new() { NeedsOrder = true, Timeout = TimeSpan.FromSeconds(1) },
            KeyOf = message => (int)message.Number % 2,
            React = (message, attempt) =>
                (message.Number, attempt) == (1, 1) ? new(AttemptOutcome.Forgets, TimeSpan.FromSeconds(20)) : default,
        };
        SimulatedSubscriber[] members = [Handle(Member(), isGroup: true, keyed), Handle(Member(), isGroup: true, keyed)];
        PublishObjects(Service.Nodes[0], 6);
        Run(19);
        Assert.Equal([2, 4, 6], ConfirmedBy(members));

        Run(3);
        Assert.Equal(Enumerable.Range(1, 6), ConfirmedBy(members));
    }

    [Fact]
    public void A_member_that_needs_an_order_should_wait_and_say_why_while_its_dispatcher_keeps_none()
    {
        var (unordered, node) = (Handle(Member(), isGroup: true), Member());
        var ordered = Handle(node, isGroup: true, new SimulatedHandler { Rules = new() { NeedsOrder = true } });
        PublishObjects(node, 20);
        Run(5);
        Assert.Equal((20, 0), (unordered.Confirmed.Count, ordered.Deliveries.Count));
        Assert.Contains(node.Process.Application.Warnings, text => text.Contains("order by key"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Messages_that_could_not_be_read_should_be_gaps_and_come_again_in_the_next_process(bool isGroup)
    {
        var node = Member(hasFile: true);
        var subscriber = Handle(node, isGroup, new SimulatedHandler { CanRead = (message, _) => message.Number % 2 == 0 });
        PublishObjects(node, 100);
        Run(40);
        Assert.Equal((50, 50, 50L), (subscriber.Confirmed.Count, subscriber.Gaps.Count, ReportOf(node).Subscriptions.Single().Gaps));

        subscriber.Handler = new SimulatedHandler();
        Restart(node);
        Restart(node);
        Assert.Equal(Enumerable.Range(1, 100), ConfirmedBy(subscriber));
    }

    [Fact]
    public void Unreadable_messages_that_have_expired_should_not_delay_the_next_process()
    {
        var (publisher, node) = MembersWhoseBacklogExpires();
        var subscriber = Handle(node, isGroup: false, new SimulatedHandler { CanRead = (message, _) => message.Number % 2 == 0 });
        PublishObjects(publisher, 20);
        Run(200);
        Stop(node);
        PublishObjects(publisher, 2);
        Start(node);
        Run(2);
        Assert.Equal((22, 11), (NumbersOf(subscriber).Last(), subscriber.Gaps.Count));
    }

    [Fact]
    public void A_subscription_should_stop_and_say_so_when_too_many_messages_are_parked()
    {
        var node = Member(hasFile: true);
        var subscriber = Handle(node, isGroup: false, new SimulatedHandler { React = (_, _) => new Reaction(AttemptOutcome.Parks) });
        PublishObjects(node, 1500);
        Run(10);
        Assert.InRange(subscriber.Deliveries.Count, DeliveryWindow.MaxParked, DeliveryWindow.MaxParked + 64);
        Assert.True(ReportOf(node).Subscriptions.Single().IsStalled);

        subscriber.Handler = new SimulatedHandler();
        Restart(node);
        Ask(node, new RetryOrSkipMessages(NameOf(node, isGroup: false), Id: null, IsRetry: true));
        Ask(node, new RetryOrSkipMessages(NameOf(node, isGroup: false), Id: null, IsRetry: true));
        Assert.Equal(Enumerable.Range(1, 1500), ConfirmedBy(subscriber));
    }

    [Fact]
    public void A_group_that_moves_in_order_should_not_mark_its_backlog()
    {
        var (first, second) = (Handle(Member(), isGroup: true, work: 0.2), Handle(Member(), isGroup: true, work: 0.2));
        PublishObjects(Service.Nodes[1], 200);
        Run(2);
        Stop(Service.Nodes[0]);
        Run(40);
        Assert.Equal(Enumerable.Range(1, 200).Select(number => (number, false)),
            first.Deliveries.Concat(second.Deliveries).Select(each => ((int)each.Message.Number, each.IsMarked)).Order());
    }
}
