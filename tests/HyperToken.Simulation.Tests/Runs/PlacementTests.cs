using HyperToken.Simulation.Options;
using HyperToken.Simulation.Results;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Tests.Runs;

public sealed class PlacementTests
{
    private static readonly SimulationOptions InRegions = new() { Peers = 200, Regions = 3, Latency = RegionLatency.World, Threads = 1 };

    private static readonly SimulationOptions Busy = new()
    {
        Peers = 150,
        Topology = Topology.Supernode,
        SlowLines = new SlowLineOptions(0.2, 100_000),
        Size = 16_000,
        Rate = 2,
        Broadcasts = 120,
        Duration = TimeSpan.FromSeconds(150),
        Threads = 1,
    };

    [Theory]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    [InlineData(Topology.Kademlia)]
    [InlineData(Topology.Supernode)]
    public void Regions_should_keep_payloads_inside_at_no_cost_in_latency(Topology topology)
    {
        var told = Run(InRegions with { Topology = topology });
        var untold = Run(InRegions with { Topology = topology, IgnoreRegions = true });

        Assert.Equal((1.0, 0.0), (told.DeliveryRate, told.RepairPayloadsPerPeer));
        Assert.InRange(told.CrossRegion!.PayloadBytes, 1, untold.CrossRegion!.PayloadBytes / 10);
        Assert.InRange(told.LatencyMs!.P99, 0, untold.LatencyMs!.P99);
    }

    [Fact]
    public void A_leaf_should_have_its_primary_in_its_region_and_a_standby_elsewhere()
    {
        var run = new SimulationRun(InRegions with { Topology = Topology.Supernode }, null, default);
        run.Run();

        Assert.All(run.World.Peers.Where(peer => peer.IsLeaf), leaf =>
        {
            var supernodes = leaf.Local!.Peer.Neighbours.Role!.Supernodes;
            Assert.Equal(leaf.Contact.Region, supernodes[0].Region);
            Assert.Contains(supernodes, leaf.Contact.Region.IsForeign);
        });
    }

    [Theory]
    [InlineData(Topology.Kademlia)]
    [InlineData(Topology.Supernode)]
    public void The_loss_of_a_region_in_a_lossy_network_should_lose_nothing_elsewhere(Topology topology)
    {
        var midway = new TimeWindow(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1));
        var options = InRegions with { Topology = topology, CrashRegion = true, CrashWindow = midway, Loss = 0.02 };
        var run = new SimulationRun(options, null, default);
        var result = run.Run();

        Assert.Equal(2, run.World.Alive.DistinctBy(peer => peer.Contact.Region).Count());
        Assert.Equal((1.0, 0L), (result.DeliveryRate, result.DeliveredTwice));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public void Supernodes_on_slow_lines_should_step_down_once_traffic_saturates_them()
    {
        var run = new SimulationRun(Busy, null, default);
        run.Build();
        var slow = run.World.Peers.Where(peer => !peer.IsLeaf && run.World.Links.HasSlowLine(peer.Index)).ToArray();
        var result = run.Measure();

        Assert.NotEmpty(slow);
        Assert.All(slow, peer => Assert.True(peer.IsLeaf));
        Assert.Equal(1.0, result.DeliveryRate);
    }

    private static SimulationResult Run(SimulationOptions options) => new GossipSimulator(options).Run();
}
