using HyperToken.Messaging.Log;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Keepers;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Log;

public sealed class ReplicaTests : OrdersTest
{
    public ReplicaTests() => DeclareOrdersIf(true);

    [Fact]
    public void Nodes_with_files_should_keep_the_messages_of_the_others()
    {
        var nodes = Cluster(7, files: 3);
        Order(nodes[6], 10, bytes: 1000);
        Order(nodes[5], 1, bytes: 2_000_000);
        Run(5);

        Assert.Equal([2_010_000, 2_010_000, 2_010_000, 0, 0, 0, 0], nodes.Select(node => node.Process.Components.DurableStore.Bytes));
        Assert.All(nodes, node => Assert.Equal(["node-0", "node-1", "node-2"], TopicOf(node).Replicas));
        Assert.Equal((11, 0), (TopicOf(nodes[0]).Unconfirmed, TopicOf(nodes[0]).MissingCopies));
        Assert.InRange(TopicOf(nodes[0]).OldestUnconfirmed.TotalSeconds, 4, 6);
    }

    [Fact]
    public void Replicas_should_spread_over_regions()
    {
        var nodes = Enumerable.Range(0, 12).Select(index => ($"node-{index}", HasFile: true, Region: RegionId.Of($"region-{index / 5}")));

        Assert.All(Enumerable.Range(0, 20), topic =>
            Assert.Equal(3, Placement.Choose($"topic-{topic}", nodes, count: 3, node => node).DistinctBy(node => node.Region).Count()));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_backlog_should_survive_the_replacement_of_every_node(bool isKilled)
    {
        var nodes = Cluster(3);
        Order(nodes[0], 20);
        foreach (var node in nodes)
        {
            Member();
            if (!isKilled)
                Stop(node);
            node.Remove();
            Run(10);
        }

        Assert.All(Published, order => Assert.Equal(3, order.Copies!.Surviving));
        Bill(Service.Nodes[0]);
        Run(20);
        AssertAllBilled(20);
    }

    [Fact]
    public void Replicas_that_all_leave_at_once_should_hand_their_messages_over()
    {
        var nodes = Cluster(5);
        Order(nodes[0], 20);
        Run(3);
        Array.ForEach(Array.FindAll(nodes, node => TopicOf(node).IsReplica), node => node.Stop());
        Run(10);
        Bill(nodes.First(node => node.IsRunning));
        AssertAllBilled(20);
    }

    [Fact]
    public void Only_the_node_that_stops_with_the_last_copy_should_warn()
    {
        var nodes = Cluster(2);
        Order(nodes[0], 1);
        Array.ForEach(nodes, Stop);

        Assert.Equal([false, true], nodes.Select(node => node.Process.History.HasReportedLoss));
    }

    [Fact]
    public void Missing_copies_should_be_reported_until_they_are_replaced()
    {
        var nodes = Cluster(3);
        Order(nodes[0], 10);
        nodes[2].Crash();
        Run(10);
        Assert.Equal(10, TopicOf(nodes[0]).MissingCopies);

        Start(nodes[2]);
        Run(5);
        Assert.Equal(0, TopicOf(nodes[0]).MissingCopies);
    }

    [Fact]
    public void Another_node_should_stand_in_for_a_replica_whose_disk_is_full()
    {
        var nodes = Cluster(4, files: 3);
        nodes[0].Store!.IsFull = true;
        Order(nodes[1], 10);
        Order(nodes[0], 1);
        Run(6);

        Assert.All(Published.Take(10), order => Assert.Equal((true, 3), (order.IsAccepted, order.Copies!.Surviving)));
        Assert.Contains("not published. The disk is full", Published.Last().Failure!.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Messages_that_turn_up_after_their_gap_should_still_be_delivered(bool restartsWorker)
    {
        var nodes = Cluster(7, files: 3);
        Bill(nodes[6]);
        Stop(nodes[6]);
        Order(nodes[5], 10);
        Run(5);
        Array.ForEach(nodes[..3], node => node.Crash());
        Run(30);
        Order(nodes[5], 5);
        Start(nodes[6]);
        Run(45);
        Assert.Equal((10, 10), (Unbilled.Count(), Assert.Single(Gaps).Count));

        if (restartsWorker)
            Restart(nodes[6]);
        Start(nodes[0]);
        Run(10);
        Assert.Empty(Unbilled);
        Assert.Equal(15, Subscribers.Single().Deliveries.Count);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public void After_an_idle_day_only_streams_with_unconfirmed_messages_should_be_left()
    {
        Service.LogSettings = Service.LogSettings with { KeepFor = TimeSpan.FromMinutes(1) };
        var nodes = Cluster(2, files: 2);
        var worker = Bill(nodes[1])[0];
        Order(nodes[0], 3, perSecond: 1);
        var backup = nodes[0].Store!.Copy();
        worker.Handler = ParksAll;
        Order(nodes[1], 2);
        Run(TimeSpan.FromHours(26).TotalSeconds);
        Assert.All(nodes, node => Assert.Single(
            node.Store!.DurableTopics.ReadStreams(), row => StoredStream.Parser.ParseFrom(row).Retired is null));

        worker.Handler = new SimulatedHandler();
        Restart(nodes[1]);
        Order(nodes[0], 1);
        Steer(nodes[0], group => new RetryOrSkipMessages(group, Id: null, IsRetry: true));
        AssertAllBilled(6);

        Stop(nodes[0]);
        nodes[0].ReplaceFile(backup);
        Start(nodes[0]);
        Run(5);
        Assert.Single(worker.Deliveries, each => each.Message == Published.First());
    }

    [Fact]
    public void Nine_nodes_should_spend_little_more_on_an_order_than_three() =>
        Assert.InRange(CopiesOnTheWire(nodes: 9) / new ReplicaTests().CopiesOnTheWire(nodes: 3), 1, 1.5);

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public void An_order_should_cost_three_copies_among_a_hundred_nodes() => Assert.InRange(CopiesOnTheWire(nodes: 100), 2.9, 3.1);

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public void No_node_should_store_or_dispatch_twice_its_share_of_a_hundred_topics()
    {
        string[] topics = [.. Enumerable.Range(0, 100).Select(index => $"topic-{index}")];
        Declare(Array.ConvertAll(topics, topic => new DurableDeclaration(topic)));
        var nodes = Cluster(12);
        foreach (var (node, topic) in nodes.SelectMany(node => topics.Select(topic => (node, topic))))
            node.Subscribe(SubscriptionKind.Group, topic);
        Array.ForEach(topics, topic => Order(nodes[0], 1, bytes: 1000, topic: topic));
        Run(10);

        Assert.Equal(100, Subscribers.Sum(subscriber => subscriber.Confirmed.Count));
        Assert.InRange(nodes.Max(node => node.Process.Components.DurableStore.Bytes), 1, 2 * 300_000 / 12);
        Assert.InRange(nodes.Max(node => ReportOf(node).Subscriptions.Count), 1, 2 * 100 / 12);
    }

    /// <summary>Every node takes orders and bills some.</summary>
    private double CopiesOnTheWire(int nodes)
    {
        const int Count = 300, Bytes = 4000;
        var cluster = Cluster(nodes);
        Bill(cluster);

        // The simulated orders consist of zeros, which nothing else in a frame does.
        var zeros = 0L;
        Service.FrameSent = frame => zeros += frame.Head.Span.Count(new byte[100]) + frame.Tail.Span.Count(new byte[100]);
        for (var i = 0; i < Count; i++)
            Order(cluster[i % nodes], 1, Bytes + sizeof(int), perSecond: 50);
        AssertAllBilled(Count);

        Assert.All(Published, order => Assert.Equal(3, order.Copies!.Surviving));
        return 100.0 * zeros / (Count * Bytes);
    }
}
