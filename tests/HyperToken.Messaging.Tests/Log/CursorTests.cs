using HyperToken.Messaging.Status;
using HyperToken.Messaging.Wire;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Log;

public sealed class CursorTests : ServiceTest
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_orderly_stop_should_neither_repeat_nor_mark(bool hasFile)
    {
        var (publisher, node) = (Member(), hasFile ? FreePeer(hasFile) : Member());
        var subscriber = Subscribe(node);
        subscriber.HandlingTime = TimeSpan.FromMilliseconds(150);
        Publish(publisher, 20);
        Stop(node);
        Publish(publisher, 20);
        Start(node);
        Run(3);

        Assert.Equal(Enumerable.Range(1, 40), NumbersOf(subscriber));
        Assert.DoesNotContain(subscriber.Deliveries, each => each.IsMarked);
    }

    [Fact]
    public void A_keeper_that_hangs_should_not_hold_up_the_last_save()
    {
        var (keeper, _, node) = (Member(), Member(), Member());
        var subscriber = node.Subscribe(SubscriptionKind.Named, topic: "", handler: new SimulatedHandler
        {
            Rules = new() { MaxConcurrency = 10, MaxUnconfirmed = 10 },
            React = (message, _) => new Reaction(AttemptOutcome.Confirms, TimeSpan.FromSeconds(0.28 * message.Number)),
        });
        Run(3);
        Publish(node, 10);
        Service.After(TimeSpan.FromSeconds(1.8), () => keeper.Pause(TimeSpan.FromSeconds(4)));
        Stop(node);
        Start(node);

        Assert.Equal(Enumerable.Range(1, 10), NumbersOf(subscriber));
    }

    [Fact]
    public void The_last_save_should_reach_a_keeper_that_has_only_been_slow()
    {
        var (keeper, node) = (Member(), Member());
        var subscriber = Subscribe(node);
        subscriber.HandlingTime = TimeSpan.FromSeconds(8);
        Publish(keeper, 1);
        Run(1);
        keeper.Pause(TimeSpan.FromSeconds(9));
        Run(8);
        Stop(node);
        Start(node);
        Run(10);

        Assert.Equal([1], NumbersOf(subscriber));
    }

    [Fact]
    public void A_cut_off_member_should_deliver_nothing_beyond_its_lease()
    {
        var (_, node) = (Member(), Member());
        var subscriber = Subscribe(node);
        Publish(node, 30);
        node.CutOff(TimeSpan.FromSeconds(10));
        Publish(node, 90);

        Assert.InRange(subscriber.Deliveries.Count, 31, 50);
        Assert.Equal(SubscriptionState.CursorNotSaved, ReportOf(node).Subscriptions[0].State);
        Run(10);
        Assert.Equal(Enumerable.Range(1, 120), NumbersOf(subscriber));
    }

    [Fact]
    public void The_last_member_should_go_on_alone()
    {
        var (other, node) = (Member(), Member());
        var subscriber = Subscribe(node);
        other.Crash();
        Publish(node, 10);
        Run(30);

        Assert.Equal(Enumerable.Range(1, 10), NumbersOf(subscriber));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(12)]
    public void A_cursor_should_outlast_the_restart_of_all_its_keepers(int count)
    {
        var others = Enumerable.Range(0, count).Select(_ => Member()).ToArray();
        var node = Member();
        var subscriber = Subscribe(node);
        Stop(node);
        foreach (var other in others)
        {
            other.Crash();
            Start(other);
        }

        Publish(others[0], 3);
        Run(10);
        Start(node);

        Assert.Equal([1, 2, 3], NumbersOf(subscriber));
    }

    [Fact]
    public void A_node_with_a_file_should_go_on_under_another_name()
    {
        var (publisher, node) = (Member(), Member(hasFile: true));
        var subscriber = Subscribe(node);
        Stop(node);
        Publish(publisher, 3);
        node.Name = "moved";
        Start(node);

        Assert.Equal([1, 2, 3], NumbersOf(subscriber));
    }

    [Theory]
    [InlineData(false, new[] { 3, 1, 2 })]
    [InlineData(true, new[] { 3, 1, 2, 3 })]
    public void A_late_cursor_should_replay_what_was_skipped_even_if_the_stored_cursor_lacks_its_starts(bool lacksStarts, int[] expected)
    {
        var (publisher, node) = (Member(), Member());
        node.Tamper = lacksStarts ? RemoveStarts : null;
        Publish(publisher, 2);
        Run(3);
        var subscriber = Subscribe(node);
        Publish(publisher, 1);
        Stop(node);
        Start(node);

        var name = new CursorName { Node = node.Name, Name = SimulatedSubscriber.Name };
        Send(publisher, node, new LogMessage { KeepCursor = new Cursor { Name = name, Created = 1, Version = 1, HasStarts = true } });
        Service.RunFor(TimeSpan.FromSeconds(5));

        Assert.Equal(expected, NumbersOf(subscriber));
        Assert.All(subscriber.Deliveries.Skip(1), each => Assert.True(each.IsMarked));

        static void RemoveStarts(LogMessage message)
        {
            message.KeepCursor?.HasStarts = false;
            foreach (var stream in message.KeepCursor?.Streams ?? [])
                stream.Start = 0;
        }
    }

    [Fact]
    public void Two_nodes_with_the_same_name_should_both_be_warned()
    {
        var (other, node, twin) = (Member(), Member(), Service.AddNode(isMember: true, hasFile: false));
        twin.Name = node.Name;
        Start(twin);
        Subscribe(node);
        Subscribe(twin);

        Assert.Equal([false, true, true], new[] { other, node, twin }.Select(each => ReportOf(each).HasDuplicateName));
        Assert.All([node, twin], each =>
            Assert.Contains("Another live node", Assert.Single(each.Process.Application.Warnings), StringComparison.Ordinal));
    }

    [Fact]
    public void A_restart_should_not_count_as_a_duplicate_name()
    {
        var (_, node) = (Member(), Member());
        Subscribe(node);
        node.Crash();
        Start(node);
        Run(10);

        Assert.Empty(Service.Processes.Values.SelectMany(life => life.Application.Warnings));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_log_that_waits_should_wake_seldom(bool cannotSave)
    {
        var (_, node) = (Member(), Member(hasFile: true));
        Subscribe(node).HandlingTime = TimeSpan.FromHours(1);
        node.Store!.IsFull = cannotSave;
        node.CutOff(TimeSpan.FromHours(1));
        Publish(node, 100);
        var before = node.Process.Components.LogTimerRuns;
        Run(10);

        Assert.InRange(node.Process.Components.LogTimerRuns - before, 10, 150);
    }
}
