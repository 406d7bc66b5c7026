using HyperToken.Messaging.Log;
using HyperToken.Messaging.Status;
using HyperToken.Messaging.Wire;
using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Handlers;

/// <summary>Operators' requests. They arrive at a node other than the one that runs the subscription.</summary>
public sealed class SteeringTests : HandlerTest
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Parked_messages_should_outlast_restarts_and_the_retention_until_they_are_retried_or_skipped(bool isGroup)
    {
        var (other, node) = (Member(), Member());
        var subscriber = Handle(node, isGroup, FailingAt(AttemptOutcome.Parks, 2, 4));
        PublishObjects(other, 5);
        Run(600);
        subscriber.Handler = new SimulatedHandler();
        Restart(node);
        Assert.Equal([1, 2, 3, 4, 5], NumbersOf(subscriber));

        var name = NameOf(node, isGroup);
        var parked = Assert.IsType<FailedMessage[]>(Ask(other, new ListFailedMessages(name)));
        Assert.All(parked, each => Assert.Equal((true, "The handler has parked it.", 10), (each.IsParked, each.Cause, each.ContentBytes)));
        Assert.Equal(1, Ask(other, new RetryOrSkipMessages(name, parked[0].Id, IsRetry: false)));
        Assert.Equal(1, Ask(other, new RetryOrSkipMessages(name, parked[1].Id, IsRetry: true)));
        Restart(node);
        Assert.Equal([1, 3, 4, 5], ConfirmedBy(subscriber));
        Assert.Empty(Assert.IsType<FailedMessage[]>(Ask(other, new ListFailedMessages(name))));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Retrying_should_end_a_pause_and_skipping_should_end_a_stall(bool isGroup)
    {
        var (other, node) = (Member(), Member());
        var strict = FailingAt(AttemptOutcome.Throws, 1) with { Rules = new() { Backoff = TimeSpan.FromHours(1) }, KeyOf = _ => 0 };
        var (subscriber, name) = (Handle(node, isGroup, strict), NameOf(node, isGroup));
        PublishObjects(other, 3);
        Run(1);
        var failed = Assert.Single(Assert.IsType<FailedMessage[]>(Ask(other, new ListFailedMessages(name))));

        Ask(other, new RetryOrSkipMessages(name, failed.Id, IsRetry: true));
        Ask(other, new RetryOrSkipMessages(name, failed.Id, IsRetry: false));
        Assert.Equal([1, 1, 2, 3], NumbersOf(subscriber));
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void A_rewind_should_bring_the_messages_since_its_time_again_with_marks(bool isGroup, bool isRunning)
    {
        var (other, node) = (Member(), Service.AddNode(isMember: true, hasFile: true));
        node.ClockOffset = other.ClockOffset;
        var subscriber = Handle(Start(node), isGroup);
        PublishObjects(other, 3);
        Run(30);
        PublishObjects(other, 2);
        Run(10);
        if (!isRunning)
            Stop(node);

        Assert.Null(Ask(other, new RewindSubscription(NameOf(node, isGroup), TimeSpan.FromSeconds(30))));
        if (!isRunning)
            Start(node);

        Run(10);
        Restart(node);
        PublishObjects(other, 1);
        Run(5);
        Assert.Equal(
            [(4UL, true), (5UL, true), (6UL, false)], subscriber.Deliveries.Skip(5).Select(each => (each.Message.Number, each.IsMarked)));
    }

    [Fact]
    public void A_rewind_should_succeed_if_the_group_s_next_save_reaches_a_node_first()
    {
        var (asked, node, far) = (Member(), Member(), Member());
        asked.Detours[far] = TimeSpan.FromMilliseconds(400);
        var subscriber = Handle(node, isGroup: true);
        PublishObjects(node, 2);
        Run(5);

        Assert.Null(Ask(asked, new RewindSubscription(NameOf(node, isGroup: true), TimeSpan.FromSeconds(30))));
        Run(5);
        Assert.Equal([1, 2, 1, 2], NumbersOf(subscriber));
    }

    [Fact]
    public void A_rewind_should_refuse_to_drop_a_parked_message()
    {
        var node = Member();
        Handle(node, isGroup: true, FailingAt(AttemptOutcome.Parks, 1));
        PublishObjects(node, 1);
        Run(5);
        Assert.Contains("1 parked",
            Assert.IsType<SteeringRefused>(Ask(node, new RewindSubscription(NameOf(node, isGroup: true), TimeSpan.Zero))).Reason);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void One_node_should_report_a_backlog_without_a_subscriber_until_it_is_deleted(bool isGroup)
    {
        ServiceNode[] others = [Member(), Member(), Member(), Member(), Member()];
        var node = Member(hasFile: true);
        var (subscriber, name) = (Handle(node, isGroup), NameOf(node, isGroup));
        Assert.Contains("has a subscriber", Assert.IsType<SteeringRefused>(Ask(others[0], new DeleteSubscription(name))).Reason);
        Assert.Empty(Unattended());

        Stop(node);
        PublishObjects(others[0], 7);
        Run(30);
        Assert.Equal([(SubscriptionState.NoSubscriber, 7L)], Unattended().Select(each => (each.State, each.Behind)));
        Assert.Null(Unattended().Single().Doubt);
        Assert.Equal(name, Assert.Single(Assert.IsType<SurveyResult>(Ask(others[1], new SurveySubscriptions())).Subscriptions).Info.Name);

        Assert.Null(Ask(others[0], new DeleteSubscription(name)));
        Run(10);
        Assert.Empty(Unattended());
        Assert.Empty(Assert.IsType<SurveyResult>(Ask(others[1], new SurveySubscriptions())).Subscriptions);

        // Its file still has the earlier cursor. The checker knows nothing of the deletion.
        node.Start();
        Service.RunFor(TimeSpan.FromSeconds(10));
        PublishObjects(others[0], 1);
        Service.RunFor(TimeSpan.FromSeconds(10));
        Assert.Equal([8], NumbersOf(subscriber));

        IEnumerable<SubscriptionReport> Unattended() => others.SelectMany(other => other.Process.Components.Log?.Report().Unattended ?? []);
    }

    [Fact]
    public void A_parked_message_should_be_reported_while_its_group_has_no_member()
    {
        var (other, node) = (Member(), Member());
        Handle(node, isGroup: true, FailingAt(AttemptOutcome.Parks, 1));
        PublishObjects(other, 2);
        Run(1);
        Stop(node);
        Run(30);
        Assert.Equal(1, Assert.Single(ReportOf(other).Unattended).Parked);
    }

    [Theory]
    [InlineData("delete", true)]
    [InlineData("delete", false)]
    [InlineData("rewind", false)]
    public void A_new_cursor_should_be_refused_while_the_subscription_may_run_on_a_silent_member(string verb, bool isGroup)
    {
        var (other, node) = SilenceCaughtUpSubscriber(isGroup);
        var name = NameOf(node, isGroup);

        var answer = Ask(other, verb == "delete" ? new DeleteSubscription(name) : new RewindSubscription(name, TimeSpan.Zero));

        Assert.Matches($"{node.Address} does not respond.*--force", Assert.IsType<SteeringRefused>(answer).Reason);
    }

    [Theory]
    [InlineData("delete", true)]
    [InlineData("delete", false)]
    [InlineData("rewind", false)]
    [InlineData("failed", false)]
    public void A_forced_request_or_a_list_should_warn_that_the_subscription_may_run_on_a_silent_member(string verb, bool isGroup)
    {
        var (other, node) = SilenceCaughtUpSubscriber(isGroup);
        var name = NameOf(node, isGroup);
        var answer = Ask(other, verb switch
        {
            "delete" => new DeleteSubscription(name) { IsForced = true },
            "rewind" => new RewindSubscription(name, TimeSpan.Zero) { IsForced = true },
            _ => new ListFailedMessages(name),
        });

        Assert.IsNotType<SteeringRefused>(answer);
        Assert.Contains(Warnings, each => each.Contains($"{node.Address} does not respond") && each.Contains("may run"));
    }

    [Fact]
    public void A_refused_retry_should_not_claim_that_a_silent_member_has_no_subscriber()
    {
        var (other, node) = SilenceCaughtUpSubscriber(isGroup: false);
        var answer = Ask(other, new RetryOrSkipMessages(NameOf(node, isGroup: false), Id: null, IsRetry: true));

        Assert.Contains($"{node.Address} does not respond", Assert.IsType<SteeringRefused>(answer).Reason);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_silent_member_should_cast_no_doubt_on_a_subscription_whose_node_responds(bool isRunning)
    {
        var (other, node, silent) = (Member(), Member(), Member());
        Handle(node, isGroup: false);
        Run(5);
        if (!isRunning)
        {
            Stop(node);
            var withoutSubscriber = Service.AddNode(isMember: true, hasFile: false);
            withoutSubscriber.Name = node.Name;
            Start(withoutSubscriber);
        }

        Silence(silent, isLinked: false, seconds: 60);

        var result = Assert.IsType<SurveyResult>(Ask(other, new SurveySubscriptions()));
        Assert.Equal([silent.Address], result.Unresponsive);
        Assert.Null(Assert.Single(result.Subscriptions).Doubt);
    }

    [Fact]
    public void A_backlog_should_be_reported_with_the_silent_member_that_may_run_it()
    {
        var (other, node) = SilenceCaughtUpSubscriber(isGroup: false);
        PublishObjects(other, 3);
        Run(20);

        Assert.Contains($"{node.Address} does not respond", Assert.Single(ReportOf(other).Unattended).Doubt);
    }

    [Fact]
    public void A_survey_outside_a_cluster_should_name_a_silent_neighbour()
    {
        var (node, silent) = (FreePeer(), FreePeer());
        Silence(silent, isLinked: true, seconds: 20);

        Assert.Equal([silent.Process.Contact.Id.ShortId], Assert.IsType<SurveyResult>(Ask(node, new SurveySubscriptions())).Unresponsive);
    }

    [Fact]
    public void A_peer_outside_the_cluster_should_neither_see_nor_skip_the_messages_of_a_member()
    {
        var (node, stranger) = (Member(), FreePeer());
        var subscriber = Handle(node, isGroup: false, FailingAt(AttemptOutcome.Parks, 1));
        PublishObjects(node, 1);
        Run(1);

        Assert.Empty(Assert.IsType<SurveyResult>(Ask(stranger, new SurveySubscriptions())).Subscriptions);
        Send(stranger, node, new LogMessage { Steer = new Steer { Name = NameOf(node, isGroup: false) } });
        Run(1);
        Assert.Equal(
            (1, 1L, 1), (ReportOf(node).Subscriptions.Single().Parked, ReportOf(node).Counters.Refused, subscriber.Deliveries.Count));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Unreadable_messages_should_be_listed_and_can_be_skipped_or_retried(bool isGroup, bool isDurable)
    {
        var canRead = false;
        var subscribers = HandleOnThreeNodes(isGroup, isDurable, new SimulatedHandler { CanRead = (_, _) => canRead });
        var (node, name) = (Service.Nodes[0], NameOf(Service.Nodes[2], isGroup));
        PublishObjects(node, 150);
        Run(40);
        var listed = Assert.IsType<FailedMessage[]>(Ask(node, new ListFailedMessages(name)));
        Assert.Equal((100, 150), (listed.Length, Report.Parked));
        Assert.Contains("[StableName]", listed[0].Cause);

        canRead = true;
        Ask(node, new RetryOrSkipMessages(name, listed[0].Id, IsRetry: false));
        Ask(node, new RetryOrSkipMessages(name, listed[1].Id, IsRetry: true));
        Assert.Single(ConfirmedBy(subscribers));
        Ask(node, new RetryOrSkipMessages(name, Id: null, IsRetry: true));
        Assert.Equal((149, 0), (ConfirmedBy(subscribers).Count(), Report.Parked));
    }

    /// <summary>A subscription that has caught up saves no cursor, so no recent save shows that it runs.</summary>
    private (ServiceNode Other, ServiceNode Silent) SilenceCaughtUpSubscriber(bool isGroup)
    {
        var (other, node) = (Member(), Member());
        Handle(node, isGroup);
        PublishObjects(other, 1);
        Run(180);
        Silence(node, isLinked: false, seconds: 60);
        Run(8);
        return (other, node);
    }
}
