using HyperToken.Messaging.Log;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Log;

/// <summary>The nodes have no stable names, each runs the same named subscription, and they return at other addresses.</summary>
public sealed class SuccessionTests : OrdersTest
{
    private int _ports;

    [Theory]
    [InlineData(3, false, false)]
    [InlineData(3, true, false)]
    [InlineData(12, false, false)]
    [InlineData(12, true, false)]
    [InlineData(3, false, true)]
    public void A_node_should_miss_nothing_of_what_was_published_while_it_was_away(int count, bool crashes, bool isDurable)
    {
        DeclareOrdersIf(isDurable);
        var nodes = Archives(count);
        Order(nodes[0], 10);

        End(nodes[1], crashes);
        Order(nodes[0], 50);
        Move(nodes[1]).Start();
        Order(nodes[0], 10);
        Run(60);

        Assert.All(nodes, node => Assert.Equal(Enumerable.Range(1, 70), NumbersOf(node.Subscribers[0]).Distinct().Order()));
        Assert.Empty(Gaps);
    }

    [Fact]
    public void Each_rolling_restart_should_resume_each_cursor_once_and_repeat_nothing()
    {
        var nodes = Archives(3);
        foreach (var node in nodes.Concat(nodes))
        {
            Stop(node);
            Order(nodes.First(other => other != node), 10);
            Start(Move(node));
            Run(10);
        }

        Assert.All(nodes, node => Assert.Equal(60, node.Subscribers[0].Deliveries.Count));
        Assert.All(nodes, node => Assert.Empty(ReportOf(node).Unattended));
    }

    [Theory]
    [InlineData(false, 1, 2)]
    [InlineData(false, 2, 1)]
    [InlineData(true, 2, 1)]
    public void Two_nodes_that_are_away_together_should_miss_nothing_whichever_returns_first(bool isDurable, int first, int second)
    {
        DeclareOrdersIf(isDurable);
        var nodes = Archives(5);
        foreach (var node in nodes[1..3])
        {
            Stop(node);
            Order(nodes[0], 10);
        }

        Start(Move(nodes[first]));
        Start(Move(nodes[second]));
        Run(10);

        Assert.All(nodes, node => Assert.Equal(Enumerable.Range(1, 20), NumbersOf(node.Subscribers[0]).Distinct()));
        Assert.All(nodes, node => Assert.Empty(ReportOf(node).Unattended));
        Assert.Empty(Gaps);
    }

    [Fact]
    public void The_cursor_of_a_node_that_has_returned_before_its_removal_should_not_be_taken_again()
    {
        var nodes = Archives(3);
        Order(nodes[0], 10);
        nodes[1].Crash();
        Order(nodes[0], 10);
        Move(nodes[1]).Start();
        Run(60);

        Stop(nodes[2]);
        Start(Move(nodes[2]));
        Run(10);

        Assert.Equal(Enumerable.Range(1, 20), NumbersOf(nodes[2].Subscribers[0]));
    }

    [Fact]
    public void A_cursor_that_nobody_returns_for_should_cause_only_marked_repeats()
    {
        var nodes = Archives(3);
        Stop(nodes[1]);
        Order(nodes[0], 10);

        Stop(nodes[2]);
        Start(Move(nodes[2]));
        Run(10);

        var repeats = nodes[2].Subscribers[0].Deliveries.Skip(10).ToArray();
        Assert.Equal(10, repeats.Count(each => each.IsMarked));
    }

    [Fact]
    public void A_node_that_returns_at_its_own_address_should_resume_although_another_has_taken_its_cursor()
    {
        var nodes = Archives(3);
        Stop(nodes[1]);
        Order(nodes[0], 10);
        Archive(Move(Service.AddNode(isMember: true, hasFile: false)));
        Run(10);

        Start(nodes[1]);

        Assert.Equal(Enumerable.Range(1, 10), NumbersOf(nodes[1].Subscribers[0]));
    }

    [Fact]
    public void A_cursor_should_hold_durable_messages_no_longer_than_keep_for_and_then_cause_a_gap()
    {
        Service.LogSettings = Service.LogSettings with { KeepFor = TimeSpan.FromMinutes(1) };
        Declare(new DurableDeclaration(Orders) { KeepFor = TimeSpan.FromSeconds(1) });
        var nodes = Archives(4);
        Stop(nodes[1]);
        Order(nodes[0], 10);
        Run(45);
        Assert.Contains(nodes, node => node.IsRunning && TopicOf(node).Bytes > 0);

        Run(45);
        Assert.DoesNotContain(nodes, node => node.IsRunning && TopicOf(node).Bytes > 0);

        Move(nodes[1]).Start();
        Service.RunFor(TimeSpan.FromSeconds(60));
        Assert.Equal(10, nodes[1].Subscribers[0].Gaps.Sum(gap => gap.Count));
    }

    [Fact]
    public void A_cursor_should_never_make_a_durable_topic_refuse()
    {
        Declare(new DurableDeclaration(Orders) { KeepBytes = 32 << 10 });
        var nodes = Archives(4);
        Stop(nodes[1]);

        Order(nodes[0], 200, bytes: 1000, perSecond: 5);

        AssertAllBilled(200);
    }

    private static void Archive(ServiceNode node)
    {
        node.Start();
        node.Subscribe(SubscriptionKind.Named, Orders);
    }

    private ServiceNode[] Archives(int count)
    {
        ServiceNode[] nodes = [.. Enumerable.Range(0, count).Select(_ => Move(Service.AddNode(isMember: true, hasFile: false)))];
        Array.ForEach(nodes, Archive);
        Run(10);
        return nodes;
    }

    private ServiceNode Move(ServiceNode node)
    {
        node.Name = node.Address = $"akka.tcp://shop@10.0.0.1:{++_ports}";
        return node;
    }

    private void End(ServiceNode node, bool crashes)
    {
        if (crashes)
            node.Crash();
        else
            Stop(node);
    }
}
