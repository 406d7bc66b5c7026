using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Log;

/// <summary>Each fault loses orders of a broadcast topic, and none of a durable one.</summary>
public sealed class AcceptedOrderTests : OrdersTest
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_node_that_wakes_expelled_should_accept_no_durable_order(bool isDurable)
    {
        DeclareOrdersIf(isDurable);
        Service.Cluster.Downed = process => process.Node.CutOff(TimeSpan.FromMinutes(1));
        var nodes = Cluster(3);
        Bill(nodes[0], nodes[1]);
        nodes[2].Pause(TimeSpan.FromSeconds(40));
        Order(nodes[0], 40, perSecond: 1);
        Order(nodes[2], 26, perSecond: 1);
        Run(12);
        nodes[2].Crash();
        Run(30);

        Assert.Equal(isDurable ? (0, 26) : (26, 0), (Unbilled.Count(), Published.Count(each => each.Failure is not null)));
    }

    [Fact]
    public void An_expelled_node_should_accept_nothing_even_if_its_links_work()
    {
        DeclareOrdersIf(true);
        Service.Cluster.Downed = _ => { };
        var nodes = Cluster(3);
        nodes[2].Pause(TimeSpan.FromSeconds(40));
        Run(41);
        Order(nodes[2], 5);
        Run(25);

        Assert.Equal(5, Published.Count(each => each.Failure is not null));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_node_that_is_killed_under_load_should_lose_no_durable_order(bool isDurable)
    {
        DeclareOrdersIf(isDurable);
        var nodes = Cluster(3);
        Bill(nodes[0]);
        Order(nodes[2], 500, perSecond: 1500);
        LoseSocketBuffers(nodes[2]);
        Order(nodes[2], 4, perSecond: 1500);
        nodes[2].Crash();
        Run(60);

        Assert.InRange(Published.Count(each => each.IsAccepted), 400, 504);
        Assert.Equal(!isDurable, Unbilled.Any());
        Assert.Empty(Gaps);
    }

    [Fact]
    public void An_order_should_be_confirmed_only_once_its_invoice_has_two_copies()
    {
        Declare(new(Orders), new("invoices"));
        AllowOneCopy();
        var nodes = Cluster(3);
        var members = Bill(new SimulatedHandler { Publishes = ("invoices", 20_000) }, nodes);
        Order(nodes[0], 100, perSecond: 200);
        Array.ForEach(nodes[1..], node => node.Crash());
        Run(60);
        var archive = nodes[0].Subscribe(SubscriptionKind.Group, "invoices");
        Run(10);

        Assert.Empty(Unbilled);
        Assert.InRange(archive.Confirmed.Count, 100, 200);
        Assert.All(members.SelectMany(member => member.Confirmed), order => Assert.Contains(order.Results, archive.Confirmed.Contains));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Durable_orders_should_wait_for_the_first_start_of_their_worker(bool isDurable)
    {
        DeclareOrdersIf(isDurable);
        var nodes = Cluster(3);
        Order(nodes[0], 50);
        Run(200);
        Assert.Equal(isDurable ? 50 : 0, Bill(nodes[1])[0].Confirmed.Count);
    }

    [Fact]
    public void Publishing_should_go_on_when_the_dispatcher_is_killed()
    {
        DeclareOrdersIf(true);
        var nodes = Cluster(3);
        Bill(nodes);
        nodes.Single(node => ReportOf(node).Subscriptions.Count > 0).Crash();
        Order(nodes.First(node => node.IsRunning), 10, perSecond: 10);

        Assert.All(Published, order => Assert.True(order.IsAccepted));
        Run(25);
        AssertAllBilled(10);
    }

    [Fact]
    public void The_smaller_side_of_a_partition_should_refuse_orders()
    {
        DeclareOrdersIf(true);
        var nodes = Cluster(5);
        Array.ForEach(nodes[3..], node => node.CutOff(TimeSpan.FromMinutes(1)));
        Run(12);
        Order(nodes[0], 1);
        Order(nodes[4], 1);
        Run(12);

        Assert.Equal([(true, false), (false, true)], Published.Select(each => (each.IsAccepted, each.IsRefused)));
    }

    [Fact]
    public void An_order_that_is_too_long_for_another_member_should_not_hold_up_the_next()
    {
        DeclareOrdersIf(true);
        var publisher = Member();
        Service.PeerSettings = new() { Broadcast = new() { MaxPayloadBytes = 100_000 } };
        Member();
        Order(publisher, 1, bytes: 200_000);
        Order(publisher, 1, perSecond: 1);

        Assert.Equal([(false, true), (true, false)], Published.Select(each => (each.IsAccepted, each.IsRefused)));
    }

    private static void LoseSocketBuffers(ServiceNode node) => node.CutOff(TimeSpan.FromSeconds(1), direction: CutDirection.Outgoing);
}
