using HyperToken.Simulation.Options;
using HyperToken.Simulation.Scenarios;

namespace HyperToken.Simulation.Tests.Scenarios;

public sealed class LowLatencyTests
{
    [Theory]
    [InlineData(Topology.Kademlia)]
    [InlineData(Topology.Supernode)]
    public void A_small_network_meets_the_original_estimates_only_with_extra_copies(Topology topology)
    {
        var run = SmallRun(topology);

        Assert.Empty(run.Expected.BrokenBy(new GossipSimulator(run.Options with { Threads = 1 }).Run()));
        Assert.NotEmpty(run.Expected.BrokenBy(new GossipSimulator(run.Options with { Threads = 1, ExtraCopies = 0 }).Run()));
    }

    [Theory]
    [InlineData(Topology.Kademlia)]
    [InlineData(Topology.Supernode)]
    public void A_network_without_loss_sends_one_copy(Topology topology) =>
        Assert.InRange(new GossipSimulator(SmallRun(topology).Options with { Threads = 1, Loss = 0 }).Run().CopiesPerPeer!.Value, 1, 1.05);

    [Theory]
    [InlineData(Topology.Kademlia, 50)]
    [InlineData(Topology.Supernode, 10)]
    public void Extra_copies_stop_on_congested_lines(Topology topology, int rate)
    {
        var busy = SmallRun(topology).Options with { Peers = 40, Bandwidth = 100_000, Size = 1_000, Rate = rate, Broadcasts = 500 };

        var result = new GossipSimulator(busy with { Threads = 1, Duration = TimeSpan.FromMinutes(2) }).Run();

        Assert.Equal(1, result.DeliveryRate);
        Assert.InRange(result.CopiesPerPeer!.Value, 1, 1.5);
    }

    private static PlannedRun SmallRun(Topology topology) =>
        Scenario.Load("low-latency").ToRuns().Single(run => run.Options is { Peers: 100, Seed: 31337 } && run.Options.Topology == topology);
}
