using HyperToken.Messaging.Log;
using HyperToken.Simulation.Checking;

namespace HyperToken.Messaging.Tests.Log;

public sealed class DeclarationTests : OrdersTest
{
    [Fact]
    public void A_topic_should_be_broadcast_until_all_members_declare_it_and_its_group_should_continue()
    {
        var nodes = Cluster(3, files: 3);
        Array.ForEach(Bill(nodes), member => member.HandlingTime = TimeSpan.FromSeconds(1));
        DeclareOrdersIf(true);
        Array.ForEach(nodes[..2], Restart);
        Order(nodes[0], 50);
        Assert.Equal(["node-2"], TopicOf(nodes[0]).NotDeclaredBy);

        Restart(nodes[2]);
        Order(nodes[0], 20);
        Run(20);
        AssertAllBilled(70);
        Assert.Equal(20, Published.Count(order => order.Copies is not null));
    }

    [Theory]
    [InlineData(1, 50)]
    [InlineData(200, 0)]
    public void A_backlog_should_keep_its_order_when_its_topic_becomes_durable(int latencyMs, int laterBroadcasts)
    {
        var nodes = Cluster(4, files: 4);
        var (publisher, reader) = (nodes[0], nodes[2]);
        nodes[1].Latency = TimeSpan.FromMilliseconds(latencyMs);
        var subscriber = reader.Subscribe(SubscriptionKind.Named, Orders);
        DeclareOrdersIf(true);
        Array.ForEach(nodes[..3], Restart);
        Stop(reader);

        Order(publisher, 500, bytes: 4000, perSecond: 500);
        nodes[3].Stop();
        Order(publisher, 600, perSecond: 500);
        Order(publisher, laterBroadcasts, perSecond: 10, topic: "news");
        Start(reader);
        Run(10);

        Assert.InRange(Published.Count(order => order.Copies is not null), 1, 600);
        Assert.Equal(Enumerable.Range(1, 1100), NumbersOf(subscriber));
    }

    [Fact]
    public void The_last_broadcast_should_have_a_second_to_arrive_before_the_first_durable_message()
    {
        var nodes = Cluster(3);
        DeclareOrdersIf(true);
        Array.ForEach(nodes[..2], Restart);
        nodes[2].Stop();
        List<(bool IsDurable, Instant At)> results = [];
        for (var i = 0; i < 500; i++)
        {
            nodes[0].Process.Application.Publish(payloadLength: 100, Orders, order => results.Add((order.Copies is not null, Service.Now)));
            Run(0.01);
        }

        var pause = results.First(each => each.IsDurable).At - results.Last(each => !each.IsDurable).At;
        Assert.InRange(pause.TotalSeconds, 1, 2);
    }

    [Fact]
    public void A_node_that_joins_without_the_declaration_should_publish_durably_too()
    {
        DeclareOrdersIf(true);
        var nodes = Cluster(3);
        Declare();
        var late = Member();
        Bill(late);
        Order(nodes[0], 5);
        Order(late, 3);

        AssertAllBilled(8);
        Assert.Equal(8, Published.Count(order => order.Copies is not null));
        Assert.Contains(late.Process.Application.Warnings, each => each.Contains("node-3 lacks 'orders'", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_rolling_restart_that_adds_or_removes_the_declaration_should_refuse_nothing(bool isAdded)
    {
        DeclareOrdersIf(!isAdded);
        var nodes = Cluster(3, files: 3);
        var outsider = FreePeer();
        Bill(nodes);
        DeclareOrdersIf(isAdded);
        foreach (var restarted in nodes)
        {
            Stop(restarted);
            Array.ForEach([.. nodes.Where(node => node != restarted), outsider], node => Order(node, 5));
            Start(restarted);
            Array.ForEach([.. nodes, outsider], node => Order(node, 5));
        }

        AssertAllBilled(3 * 35);
        Assert.All(Published.TakeLast(20), order => Assert.Equal(isAdded, order.Copies is not null));
    }

    [Fact]
    public void A_backlog_should_outlast_its_declaration()
    {
        DeclareOrdersIf(true);
        var nodes = Cluster(3);
        Order(nodes[0], 5);
        Declare();
        Array.ForEach(nodes, Restart);
        Bill(nodes[1]);
        AssertAllBilled(5);
    }

    [Theory]
    [InlineData(Orders, 5)]
    [InlineData("*", 3)]
    public void A_conflicting_declaration_should_be_named(string name, int replicas)
    {
        DeclareOrdersIf(true);
        var first = Member();
        Declare(new DurableDeclaration(name) { Replicas = replicas });
        Member();

        Assert.Equal(["node-1"], TopicOf(first).ConflictsWith);
    }

    [Fact]
    public void A_cluster_of_one_should_accept_with_one_copy_if_asked_to_and_say_so()
    {
        Declare(new DurableDeclaration(Orders) { MinCopies = 1 });
        var node = Member();
        Order(node, 3);
        Bill(node);

        AssertAllBilled(3);
        Assert.True(TopicOf(node).IsAlone);
    }

    [Fact]
    public void Plain_subscribers_should_get_each_accepted_message_once()
    {
        DeclareOrdersIf(true);
        var nodes = Cluster(5);
        var subscribers = Array.ConvertAll(nodes, node => node.Subscribe(SubscriptionKind.Plain, Orders));
        Order(nodes[0], 3, perSecond: 2);

        Assert.All(subscribers, subscriber => Assert.Equal([1, 2, 3], NumbersOf(subscriber)));
    }

    [Fact]
    public void A_start_time_should_skip_earlier_messages()
    {
        DeclareOrdersIf(true);
        var nodes = Cluster(5);
        Order(nodes[0], 4, perSecond: 0.1);
        var subscribers = Array.ConvertAll(nodes, node => node.Subscribe(SubscriptionKind.Named, Orders, ago: TimeSpan.FromSeconds(25)));
        Run(5);

        Assert.All(subscribers, subscriber => Assert.Equal([3, 4], NumbersOf(subscriber)));
    }
}
