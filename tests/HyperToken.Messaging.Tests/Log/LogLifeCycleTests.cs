using HyperToken.Messaging.Log;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Log;

/// <summary>Durable messages and cursors through readiness, drains and stops. The deployments of the fault search cover the rest.</summary>
public sealed class LogLifeCycleTests : OrdersTest
{
    private const int LargeOrder = 20_000, Backlog = 150;

    public LogLifeCycleTests() => DeclareOrdersIf(true);

    [Fact]
    public void A_new_replica_should_be_ready_only_when_it_has_the_backlog()
    {
        var nodes = ClusterWithSlowBacklog(3, files: 0);
        nodes[0].Crash();
        nodes[0].Start();
        Run(3);
        Assert.False(nodes[0].Process.LifeCycle.IsReady);
        Assert.Contains("durable messages still to copy", nodes[1].Process.LifeCycle.Report.StopHazard, StringComparison.Ordinal);

        RunUntil(() => nodes[0].Process.LifeCycle.IsReady);

        Assert.Equal(Backlog * LargeOrder, nodes[0].Process.Components.DurableStore.Bytes);
        Run(2);
        Assert.All(nodes, node => Assert.Null(node.Process.LifeCycle.Report.StopHazard));
    }

    [Fact]
    public void The_first_node_of_a_cold_start_should_not_wait_for_the_others()
    {
        var nodes = Cluster(3, files: 3);
        Order(nodes[0], 5);
        Array.ForEach(nodes, node => node.Crash());

        Start(nodes[1]);

        Assert.True(nodes[1].Process.LifeCycle.IsReady);
    }

    [Fact]
    public void A_drained_node_should_hold_and_dispatch_nothing_new_until_the_drain_is_undone()
    {
        var nodes = Cluster(3, files: 3);
        Bill(nodes);
        var drained = nodes.Single(node => ReportOf(node).Subscriptions.Count > 0);
        Assert.True(Drain(drained));
        Run(5);
        Order(nodes.First(node => node != drained), 5);
        Assert.Equal(0, drained.Process.Components.DurableStore.Bytes);
        Assert.Empty(ReportOf(drained).Subscriptions);

        drained.Process.LifeCycle.SetDraining(false);
        Run(5);

        Assert.True(TopicOf(drained).IsReplica);
        AssertAllBilled(5);
    }

    [Fact]
    public void A_drain_should_wait_for_confirmed_messages_too_so_that_a_later_subscription_gets_them()
    {
        AllowOneCopy();
        var old = ClusterWithSlowBacklog(1, files: 1)[0];
        Bill(old);
        var next = Member(hasFile: true);

        Assert.True(Drain(old));
        old.Remove();

        var audit = next.Subscribe(SubscriptionKind.Named, Orders);
        Run(40);
        Assert.Equal(Enumerable.Range(1, Backlog), NumbersOf(audit));
    }

    [Fact]
    public void What_a_drained_node_accepts_should_have_its_copies_elsewhere()
    {
        Declare(new DurableDeclaration(Orders) { Replicas = 1, Copies = 1 });
        var nodes = Cluster(2);
        Assert.True(Drain(nodes[0]));

        nodes[0].Process.Application.Publish(100, Orders, onEnded: _ => nodes[0].Crash());
        Run(1);

        Assert.Equal(1, Assert.Single(Published).Copies!.Surviving);
    }

    [Fact]
    public void Publishers_should_go_on_while_all_nodes_but_one_drain()
    {
        var nodes = Cluster(5);
        var staying = nodes.First(node => !TopicOf(node).IsReplica);
        Order(staying, 10);

        Assert.True(Drain([.. nodes.Where(node => node != staying)]));
        Order(staying, 10);

        Assert.All(Published, order => Assert.True(order.IsAccepted));
        Assert.Equal(20 * 100, staying.Process.Components.DurableStore.Bytes);
    }

    [Theory]
    [InlineData(1.0)]
    [InlineData(1.2)]
    public void New_replicas_should_keep_room_for_the_backlog_of_the_old_ones(double budgetInBacklogs)
    {
        var budget = (long)(budgetInBacklogs * Backlog * LargeOrder);
        Declare(new DurableDeclaration(Orders) { KeepBytes = budget });
        var old = ClusterWithSlowBacklog(3, files: 0);
        for (var added = 0; added < 3; added++)
            Service.AddNode(isMember: true, hasFile: false).Start();

        Array.ForEach(old, node => node.Process.LifeCycle.SetDraining(true));
        Order(old[0], 2 * Backlog, LargeOrder, perSecond: 200);

        Assert.True(Drain(old));
        Assert.InRange(Published.Where(order => order.IsAccepted).Sum(order => order.Bytes), Backlog * LargeOrder * 0.9, budget * 1.2);
    }

    [Theory]
    [InlineData(1, 1, "no other node stays that could take 5 durable messages")]
    [InlineData(3, 1, "the nodes that stay would keep its durable messages only in memory")]
    public void A_drain_should_fail_and_say_why(int count, int files, string why)
    {
        AllowOneCopy();
        var nodes = Cluster(count, files);
        Order(nodes[0], 5);

        Assert.False(Drain(nodes[0]));
        Assert.Equal(why, nodes[0].Process.LifeCycle.Report.Failure);
    }

    [Fact]
    public void A_stop_that_runs_out_of_time_should_say_what_is_left_and_where()
    {
        AllowOneCopy();
        var old = ClusterWithSlowBacklog(1, files: 1)[0];
        Service.AddNode(isMember: true, hasFile: true).Start();
        Run(1);

        old.Process.Stop(TimeSpan.FromSeconds(1));
        Run(6);

        var notice = Assert.Single(old.Process.LifeCycle.StopNotices);
        Assert.Equal(StopNoticeSeverity.Error, notice.Severity);
        Assert.Matches("handed over [0-9]+ durable messages. its log file has the last copies", notice.Message);
    }

    [Fact]
    public void The_survivor_of_two_crashes_should_count_its_last_copies_when_it_stops()
    {
        var nodes = Cluster(3);
        Order(nodes[0], 12);
        nodes[0].Crash();
        nodes[1].Crash();
        Run(5);

        Stop(nodes[2]);

        var notice = Assert.Single(nodes[2].Process.LifeCycle.StopNotices);
        Assert.Equal(StopNoticeSeverity.Error, notice.Severity);
        Assert.Contains("last copies of 12 durable messages", notice.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_lone_node_should_count_its_newest_orders_as_last_copies()
    {
        AllowOneCopy();
        var node = Cluster(1)[0];

        node.Process.Application.Publish(100, Orders);
        Run(1);

        Assert.Equal("has the last copies of 1 durable message", node.Process.LifeCycle.Report.StopHazard);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void A_node_that_has_handed_over_should_stop_without_a_word(int files)
    {
        var nodes = Cluster(3, files);
        Order(nodes[0], 12);

        Stop(nodes[0]);

        Assert.Empty(nodes[0].Process.LifeCycle.StopNotices);
    }

    [Fact]
    public void A_node_whose_orders_are_all_billed_should_stop_without_a_word()
    {
        var node = Cluster(1)[0];
        Bill(node);
        Order(node, 5);

        Stop(node);

        Assert.Empty(node.Process.LifeCycle.StopNotices);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 0)]
    public void A_durable_topic_without_any_file_should_warn(int files, int warnings)
    {
        DeclareOrdersWithDefaults();

        var nodes = Cluster(3, files);

        Assert.All(nodes, node => Assert.Equal(
            warnings, node.Process.Application.Warnings.Count(text => text.Contains("will refuse messages", StringComparison.Ordinal))));
    }

    [Fact]
    public void A_cluster_that_is_too_small_for_the_minimum_of_copies_should_refuse()
    {
        Declare(new DurableDeclaration(Orders) { MinCopies = 2 });
        var alone = Cluster(1)[0];
        Order(alone, 1);
        Run(12);
        Assert.Contains("min-copies", Assert.Single(Published).Failure?.Message, StringComparison.Ordinal);
        Assert.True(alone.Process.LifeCycle.IsReady);

        Member();
        Order(alone, 1);

        Assert.Equal(2, Assert.Single(Published, order => order.IsAccepted).Copies!.Surviving);
    }

    [Fact]
    public void An_offline_subscription_should_lose_nothing_when_all_files_are_replaced()
    {
        DeclareOrdersIf(false);
        var old = Cluster(4, files: 4);
        var subscriber = Subscribe(old[3]);
        Stop(old[3]);
        Publish(old[0], 10);

        // After a restart and the retention of memory, only the files have the cursor and the messages.
        Array.ForEach(old[..3], node => node.Crash());
        Array.ForEach(old[..3], node => Start(node));
        Run(150);
        Cluster(2, files: 2);
        Assert.True(Drain(old[..3]));
        Array.ForEach(old[..3], node => node.Remove());
        old[3].DiscardFile();
        Start(old[3]);
        Run(40);

        Assert.Equal(Enumerable.Range(1, 10), NumbersOf(subscriber));
    }

    [Fact]
    public void A_peer_outside_a_cluster_should_not_give_up_the_cursor_in_its_file()
    {
        DeclareOrdersIf(false);
        FreePeer(hasFile: true);
        var peer = FreePeer(hasFile: true);
        Subscribe(peer);

        Assert.False(Drain(peer));
        Assert.StartsWith("outside a cluster", peer.Process.LifeCycle.Report.Failure, StringComparison.Ordinal);
    }

    /// <summary>Copying the backlog once takes eight seconds.</summary>
    private ServiceNode[] ClusterWithSlowBacklog(int count, int files)
    {
        Service.LogSettings = Service.LogSettings with { ReplayBytesPerSecond = Backlog * LargeOrder / 8 };
        var nodes = Cluster(count, files);
        Order(nodes[0], Backlog, LargeOrder);
        Run(3);
        return nodes;
    }

    private bool Drain(params ServiceNode[] nodes)
    {
        Array.ForEach(nodes, node => node.Process.LifeCycle.SetDraining(true));
        RunUntil(() => nodes.All(node => node.Process.LifeCycle.HasDrainEnded));
        return nodes.All(node => node.Process.LifeCycle.IsDrained);
    }

    private void RunUntil(Func<bool> condition)
    {
        for (var end = Service.Now + TimeSpan.FromMinutes(1); !condition(); Run(0.05))
            Assert.True(Service.Now < end, "The wait has not ended.");
    }
}
