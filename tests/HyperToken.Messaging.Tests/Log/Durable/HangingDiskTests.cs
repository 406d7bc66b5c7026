using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Log;

public sealed class HangingDiskTests : OrdersTest
{
    private static readonly TimeSpan Hang = TimeSpan.FromSeconds(60);

    private readonly ServiceNode[] _nodes;

    public HangingDiskTests()
    {
        DeclareOrdersIf(true);
        _nodes = Cluster(3, files: 3);
    }

    private ServiceNode Dispatcher => _nodes.Single(node => ReportOf(node).Subscriptions.Count > 0);

    [Fact]
    public void Another_node_should_dispatch_within_15_seconds_and_hand_back_without_repetitions()
    {
        var workers = Bill(_nodes);
        var hanging = Dispatcher;
        var healthy = _nodes.First(node => node != hanging);
        hanging.HangDisk(Hang);
        Order(healthy, 100, bytes: 2000);
        AssertAllBilled(100);

        Order(healthy, 100, bytes: 2000, perSecond: 1);
        AssertAllBilled(200);
        Assert.Same(hanging, Dispatcher);
        Assert.Equal(200, workers.Sum(worker => worker.Deliveries.Count));
    }

    [Fact]
    public void A_member_should_give_back_the_orders_that_it_cannot_read_from_its_log()
    {
        Array.ForEach(Bill(_nodes), worker => worker.HandlingTime = TimeSpan.FromMilliseconds(100));
        var dispatcher = Dispatcher;
        Order(dispatcher, 100, bytes: 2000, perSecond: 1000);
        _nodes.First(node => node != dispatcher).HangDisk(Hang);
        Run(5);

        AssertAllBilled(100);
    }

    [Fact]
    public void Billing_should_go_on_soon_after_all_disks_have_hung_together()
    {
        Bill(_nodes);
        Array.ForEach(_nodes, node => node.HangDisk(Hang));
        Run(Hang.TotalSeconds);
        Order(_nodes[0], 10);

        AssertAllBilled(10);
    }
}
