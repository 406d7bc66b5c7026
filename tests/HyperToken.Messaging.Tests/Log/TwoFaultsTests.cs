using HyperToken.Messaging.Log;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Log;

/// <summary>Ordinary faults that could lose messages in combination. The checker of the fault search judges each run too.</summary>
public sealed class TwoFaultsTests : ServiceTest
{
    [Theory]
    [InlineData(10)]
    [InlineData(-10)]
    public void A_group_that_a_node_with_a_wrong_clock_has_created_should_get_everything_of_later_processes(int minutesAhead)
    {
        var creator = Service.AddNode(isMember: true, hasFile: false);
        var (second, third) = (Service.AddNode(isMember: true, hasFile: false), Service.AddNode(isMember: true, hasFile: false));
        (second.ClockOffset, third.ClockOffset) = (creator.ClockOffset, creator.ClockOffset);
        creator.ClockOffset += TimeSpan.FromMinutes(minutesAhead);
        Array.ForEach([creator, second, third], node => Start(node));
        var members = new[] { creator, second, third }.Select(Join).ToArray();

        foreach (var publisher in new[] { second, third })
        {
            Stop(publisher);
            Start(publisher);
            PublishObjects(publisher, 5);
        }

        Run(5);
        Assert.Equal(10, members.Sum(member => member.Deliveries.Count));
        Assert.Empty(members.SelectMany(member => member.Gaps));
    }

    [Fact]
    public void A_subscription_whose_clock_was_ahead_should_get_everything_after_the_correction()
    {
        var (publisher, node) = (Member(), Service.AddNode(isMember: true, hasFile: true));
        node.ClockOffset += TimeSpan.FromMinutes(10);
        var subscriber = Subscribe(Start(node));
        node.ClockOffset -= TimeSpan.FromMinutes(10);
        for (var restart = 0; restart < 2; restart++)
        {
            Stop(node);
            Publish(Member(), 2);
            Start(node);
        }

        Publish(publisher, 2);
        Assert.Equal([1, 2, 1, 2, 1, 2], NumbersOf(subscriber));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_returning_member_should_get_messages_that_another_has_finished_only_as_marked_redeliveries(bool isPaused)
    {
        // In a cluster of fewer than five, the messages would wait for the member.
        var (first, away, publisher, _, _) = (Member(), Member(), Member(), Member(), Member());
        SimulatedSubscriber[] members = [Join(first), Join(away)];
        (members[0].HandlingTime, members[1].HandlingTime) = (TimeSpan.FromMilliseconds(150), TimeSpan.FromMilliseconds(300));
        PublishObjects(publisher, 10);
        (isPaused ? away.Pause : (Action<TimeSpan>)(length => away.CutOff(length)))(TimeSpan.FromSeconds(11));
        PublishObjects(publisher, 100);
        Run(20);

        var handled = members.SelectMany(member => member.Deliveries).ToLookup(each => each.Message);
        Assert.Equal(110, handled.Count);
        Assert.Contains(handled, copies => copies.Count() > 1);
        Assert.DoesNotContain(members[1].Deliveries.Skip(10), each => !each.IsMarked && handled[each.Message].Count() > 1);
    }

    [Fact]
    public void A_file_should_keep_the_cursor_of_a_member_without_one()
    {
        var (withFile, node) = (Member(hasFile: true), Member());
        var subscriber = Subscribe(node);
        Publish(withFile, 2);
        Stop(node);
        Publish(withFile, 2);
        Stop(withFile);
        Start(withFile);
        Start(node);

        Assert.Equal([1, 2, 3, 4], NumbersOf(subscriber));
        Assert.DoesNotContain(subscriber.Deliveries, each => each.IsMarked);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_cursor_that_turns_up_late_should_replay_only_what_was_skipped(bool restartsMeanwhile)
    {
        var (node, publisher, other) = (Member(hasFile: true), Member(hasFile: true), Member(hasFile: true));
        var subscriber = Subscribe(node);
        Publish(other, 2);
        Stop(node);
        Publish(other, 2);
        Publish(publisher, 1);
        Run(1);
        Array.ForEach([publisher, other], each => each.Crash());

        // The only running node has the messages, but not the cursor.
        node.ReplaceFile(new MemoryStore());
        Start(node);
        Assert.True(ReportOf(node).Subscriptions[0].MayHaveLostCursor);
        Publish(node, 3);
        if (restartsMeanwhile)
        {
            Stop(node);
            Start(node);
        }

        Start(other);
        Run(5);

        Assert.Equal(
            ["node-0/2 1", "node-0/2 2", "node-0/2 3", "node-1/1 1", "node-2/1 1", "node-2/1 2", "node-2/1 3", "node-2/1 4"],
            subscriber.Deliveries.Select(each => $"{each.Message.Publisher} {each.Message.Number}").Order(StringComparer.Ordinal));
        Assert.False(ReportOf(node).Subscriptions[0].MayHaveLostCursor);
    }

    [Fact]
    public void A_group_that_cannot_tell_a_first_start_from_a_lost_cursor_should_say_so()
    {
        ServiceNode[] nodes = [Member(), Member(), Member(), Member()];
        Array.ForEach(nodes, node => Join(node));
        PublishObjects(nodes[0], 5);
        Array.ForEach(nodes, node => node.Crash());
        Array.ForEach(nodes, node => node.Start());
        Run(15);

        Assert.True(Assert.Single(nodes.SelectMany(node => ReportOf(node).Subscriptions)).MayHaveLostCursor);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_new_subscription_should_warn_unless_its_file_has_kept_another_cursor_of_its_node(bool hasKeptOne)
    {
        var node = Member(hasFile: true);
        Join(node);
        if (hasKeptOne)
            node.Subscribe(SubscriptionKind.Named, SimulatedService.Topic);

        Run(3);
        Stop(node);
        Subscribe(Start(node));

        Assert.Equal(!hasKeptOne, ReportOf(node).Subscriptions.Single(each => each.Topic.Length == 0).MayHaveLostCursor);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_a_member_with_a_file_should_rule_out_a_lost_cursor(bool hasFile)
    {
        Service.LogSettings = new() { KeepFor = TimeSpan.FromMinutes(3) };
        Member(hasFile);
        Run(200);
        var node = Member();
        Subscribe(node);

        Assert.Equal(!hasFile, ReportOf(node).Subscriptions[0].MayHaveLostCursor);
    }

    [Fact]
    public void A_member_that_leaves_with_a_backlog_and_has_nobody_to_take_it_should_warn()
    {
        var (node, publisher) = (Member(), Member());
        Subscribe(node);
        Stop(node);
        Publish(publisher, 2);
        Stop(publisher);

        var notice = Assert.Single(publisher.Process.LifeCycle.StopNotices);
        Assert.Contains("stops before another one has taken over", notice.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Publishers_that_restart_while_the_only_file_is_away_should_leave_a_gap_and_lose_nothing_new(bool isSelective)
    {
        Service.IsSelective = isSelective;
        var (node, publishers) = (Member(hasFile: true), new[] { Member(), Member() });
        var subscriber = node.Subscribe(SubscriptionKind.Named, SimulatedService.Topic);
        Run(3);
        Array.ForEach(publishers, publisher => PublishObjects(publisher, 2));
        Run(3);
        var old = publishers.Select(publisher => new LogGap(publisher.Process.Contact.Id, First: 0, Last: 0)).ToArray();
        Stop(node);
        Array.ForEach(publishers, publisher => PublishObjects(publisher, 2));
        Array.ForEach(publishers, publisher => publisher.Stop());
        Run(10);
        Array.ForEach(publishers, publisher => Start(publisher));
        Array.ForEach(publishers, publisher => PublishObjects(publisher, 3));
        Start(node);
        Run(60);

        Assert.Equal(old.ToHashSet(), [.. subscriber.Gaps]);
        Assert.Equal([1, 2, 1, 2, 1, 2, 3, 1, 2, 3],
            subscriber.Deliveries.GroupBy(each => each.Message.Publisher).SelectMany(all => all, (_, each) => (int)each.Message.Number));
    }

    [Fact]
    public void Selective_objects_that_expire_before_their_publisher_hears_of_the_subscription_should_be_a_gap()
    {
        Service.IsSelective = true;
        var node = Member(hasFile: true);
        var subscriber = node.Subscribe(SubscriptionKind.Named, SimulatedService.Topic);
        Run(3);
        Stop(node);
        var publisher = Member();
        PublishObjects(publisher, 3);
        Run(200);
        PublishObjects(publisher, 2);
        Start(node);

        Assert.Equal([4, 5], NumbersOf(subscriber));
        Assert.Equal(3, Assert.Single(subscriber.Gaps).Count);
    }

    [Fact]
    public void Nodes_that_leave_in_order_should_hand_over_their_messages()
    {
        var (node, others) = (Member(), new[] { Member(), Member() });
        var subscriber = Subscribe(node);
        Stop(node);
        foreach (var other in others)
        {
            Array.ForEach(others, publisher => Publish(publisher, 5));
            Stop(other);
            Start(other);
        }

        Start(node);
        Assert.Equal(20, subscriber.Deliveries.Count);
        Run(60);
        Assert.Empty(subscriber.Gaps);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_backlog_should_be_retained_while_there_is_capacity(bool restarts)
    {
        var (publisher, node) = (Member(), Member());
        var subscriber = Subscribe(node);
        subscriber.HandlingTime = TimeSpan.FromSeconds(1);
        for (var job = 0; job < 1000; job++)
            publisher.Process.Application.Broadcast(2000);

        Run(400);
        if (restarts)
        {
            node.Crash();
            Start(node);
        }

        Run(700);
        Assert.Equal(Enumerable.Range(1, 1000), NumbersOf(subscriber).Distinct());
        Assert.Empty(subscriber.Gaps);
    }

    [Fact]
    public void A_backlog_should_cause_a_warning_well_before_it_reaches_the_capacity()
    {
        Service.PeerSettings = new() { Broadcast = new() { Repair = new() { MaxBytes = 1 << 20 } } };
        Service.LogSettings = new() { MaxUnconfirmed = 1 };
        var (publisher, node) = (Member(), Member());
        Subscribe(node).HandlingTime = TimeSpan.FromHours(1);
        Publish(publisher, 20, bytes: 20_000);
        Run(200);
        Assert.DoesNotContain(node.Process.Application.Warnings, IsAboutBacklog);

        Publish(publisher, 10, bytes: 20_000);
        Run(2);
        Assert.Contains(node.Process.Application.Warnings, IsAboutBacklog);

        static bool IsAboutBacklog(string warning) => warning.Contains("backlog of subscription 'checked'", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_crashed_publisher_should_leave_a_gap_only_if_it_was_cut_off_before(bool isCutOff)
    {
        var (publisher, node, _) = (Member(), Member(), Member());
        var subscriber = Subscribe(node);
        Publish(publisher, 2);
        Run(3);
        var old = new LogGap(publisher.Process.Contact.Id, First: 0, Last: 0);
        if (isCutOff)
        {
            publisher.CutOff(TimeSpan.FromSeconds(30));
            Publish(publisher, 290);
        }

        publisher.Crash();
        Run(2);
        Start(publisher);
        Run(90);

        Assert.Equal(isCutOff ? [old] : [], subscriber.Gaps);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_publisher_that_is_downed_early_should_leave_a_gap_unless_its_link_has_shown_a_crash(bool isCutOff, bool restarts)
    {
        // The operating system closes the links of a killed process at once. In a partition they stay open.
        Service.LinkTimeout = TimeSpan.FromSeconds(isCutOff ? 40 : 0.1);
        Service.Cluster.DownAfter = TimeSpan.FromSeconds(13);
        Service.Cluster.Downed = process => process.End(isGraceful: false);
        var (publisher, node, _) = (Member(), Member(), Member());
        var subscriber = Subscribe(node);
        Publish(publisher, 2);
        Run(3);
        var unknown = GapOf(publisher, first: 0, last: 0);
        if (isCutOff)
        {
            publisher.CutOff(TimeSpan.FromSeconds(15));
            Publish(publisher, 100);
            Run(5);
        }

        publisher.Crash();
        if (restarts)
            publisher.Start();
        Run(120);

        Assert.Equal(isCutOff ? [unknown] : [], subscriber.Gaps);
    }

    private SimulatedSubscriber Join(ServiceNode node)
    {
        var member = node.Subscribe(SubscriptionKind.Group, SimulatedService.Topic);
        Run(3);
        Assert.True(member.HasBegun);
        return member;
    }

    /// <summary>Publishes ten objects a second.</summary>
    private void PublishObjects(ServiceNode node, int count)
    {
        for (var i = 0; i < count; i++)
        {
            node.Process.Application.Publish(10);
            Run(0.1);
        }
    }
}
