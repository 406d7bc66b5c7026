using System.Runtime.CompilerServices;
using HyperToken.Simulation.Batches;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Tests.Batches;

/// <summary>Memory is measured for the whole process, so nothing else may run at the same time.</summary>
[CollectionDefinition(nameof(MemoryEstimateTests), DisableParallelization = true)]
public sealed class MemoryEstimateCollection;

[Collection(nameof(MemoryEstimateTests))]
[Trait("Category", "Slow")]
public sealed class MemoryEstimateTests
{
    /// <summary>A batch keeps as many networks as fit by the estimate, so it runs out of memory if that is too low.</summary>
    [Theory]
    [InlineData(Topology.Kademlia, NetworkBuild.Warm, false, 1_000)]
    [InlineData(Topology.Kademlia, NetworkBuild.Warm, true, 1_000)]
    [InlineData(Topology.Supernode, NetworkBuild.Warm, false, 1_000)]
    [InlineData(Topology.Kademlia, NetworkBuild.Protocol, true, 1_000)]
    [InlineData(Topology.Supernode, NetworkBuild.Protocol, false, 1_000)]
    [InlineData(Topology.Naive, NetworkBuild.Protocol, true, 200)]
    public void A_network_that_is_kept_for_later_runs_should_take_no_more_than_its_estimate(
        Topology topology, NetworkBuild build, bool dialCost, int peers)
    {
        var options = new SimulationOptions { Peers = peers, Topology = topology, Build = build, DialCost = dialCost };
        var before = GC.GetTotalMemory(forceFullCollection: true);

        var network = new SimulationRun(options, progress: null, CancellationToken.None);
        network.Build();
        CopyAndDiscard(network, options);

        var taken = GC.GetTotalMemory(forceFullCollection: true) - before;
        GC.KeepAlive(network);
        var estimate = MemoryEstimate.OfNetwork(options);
        Assert.True(taken <= estimate, $"The network takes {taken} bytes, but the estimate is {estimate}.");
    }

    /// <summary>The original keeps an index of its objects from its first copy on. The copy itself must not be counted.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void CopyAndDiscard(SimulationRun network, SimulationOptions options) =>
        network.CopyFor(options, progress: null, CancellationToken.None);
}
