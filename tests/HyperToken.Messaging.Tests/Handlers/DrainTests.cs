using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Tests.Log;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Handlers;

/// <summary>Nodes that stop while their handlers run jobs of 20 seconds.</summary>
public sealed class DrainTests : OrdersTest
{
    private static readonly SimulatedHandler Slow = new()
    {
        Rules = new HandlerRules(),
        React = (_, _) => new Reaction(AttemptOutcome.Confirms, TimeSpan.FromSeconds(20)),
    };

    public DrainTests() => Service.LogSettings = new LogSettings { DrainTimeout = TimeSpan.FromSeconds(50) };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_jobs_of_all_members_should_finish_once_whichever_node_stops(bool isDurable)
    {
        DeclareOrdersIf(isDurable);
        var nodes = Cluster(3);
        var members = Bill(Slow, nodes);
        foreach (var node in nodes)
        {
            Order(node, 3);
            Run(1);
            node.Stop();
            Run(22);
            Assert.False(node.IsRunning);
            Start(node);
            Run(10);
        }

        AssertAllBilled(9);
        Assert.All(members, member => Assert.Equal([false, false, false], member.Deliveries.Select(each => each.IsMarked)));
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    [InlineData(true, 1)]
    public void A_stop_should_wait_neither_for_an_idle_handler_nor_for_a_retry(bool isGroup, int failing)
    {
        var node = Cluster(3)[0];
        var subscriber = node.Subscribe(isGroup ? SubscriptionKind.Group : SubscriptionKind.Named, Orders, handler: new()
        {
            Rules = new HandlerRules { Backoff = TimeSpan.FromMinutes(1), MaxBackoff = TimeSpan.FromMinutes(1) },
            React = (_, _) => new Reaction(AttemptOutcome.Throws),
        });
        Run(5);
        Order(node, failing);
        Run(2);
        node.Stop();
        Run(1);
        Assert.Equal((false, failing), (node.IsRunning, subscriber.Deliveries.Count));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 1)]
    [InlineData(3, 1)]
    [InlineData(3, 2)]
    [InlineData(3, 3)]
    public void A_durable_topic_should_accept_messages_from_all_nodes_while_some_drain(int size, int draining)
    {
        DeclareOrdersIf(true);
        if (size == 1)
            AllowOneCopy();
        var nodes = Cluster(size);
        BeginToDrain(nodes[..draining]);
        foreach (var node in nodes)
            Order(node, 20);

        Run(1);
        Assert.Equal(20 * size, Published.Count(each => each.IsAccepted));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_node_that_is_killed_while_it_drains_should_have_handed_over_its_backlog(bool isDurable, bool isSuccessorLate)
    {
        Declare(isDurable ? [new DurableDeclaration(Orders) { Replicas = 1, Copies = 1 }] : []);

        // The keeper's name outranks the successor's, which makes it the only replica.
        var (successor, billing, keeper) = (Service.AddNode(isMember: true, hasFile: isDurable), Member(), Member(hasFile: isDurable));
        Bill(billing);
        Stop(billing);
        Order(keeper, 50);
        Run(2 * Service.PeerSettings.Broadcast.Repair.Window.TotalSeconds);
        if (!isSuccessorLate)
            Start(successor);
        Assert.True(!isDurable || TopicOf(keeper).Replicas.Contains(keeper.Name));
        BeginToDrain(keeper);
        if (isSuccessorLate)
            Start(successor);

        Run(6);
        Assert.True(keeper.IsRunning);
        keeper.Remove();
        Start(billing);
        Run(90);
        AssertNoneLost(50, isDurable);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_job_of_a_node_that_is_killed_while_it_drains_should_go_to_another_member(bool isDurable)
    {
        DeclareOrdersIf(isDurable);
        var nodes = Cluster(3);
        Bill(Slow, nodes);
        Order(nodes[0], 3);
        Run(1);
        nodes[0].Stop();
        Order(nodes[0], 2);
        Run(10);
        nodes[0].Crash();
        Run(150);
        AssertNoneLost(5, isDurable);
    }

    /// <summary>As after any crash, nobody may know whether an ordinary topic's publisher had further messages.</summary>
    private void AssertNoneLost(int accepted, bool isDurable)
    {
        Assert.Equal(accepted, Published.Count(each => each.IsAccepted));
        Assert.Empty(Unbilled);
        Assert.DoesNotContain(Gaps, gap => isDurable || gap.Count is not null);
    }

    private void BeginToDrain(params ServiceNode[] nodes)
    {
        Array.ForEach(nodes, node => node.Subscribe(SubscriptionKind.Named, "jobs", handler: Slow));
        Run(5);
        Order(nodes[0], 1, topic: "jobs");
        Run(1);
        Array.ForEach(nodes, node => node.Stop());
    }
}
