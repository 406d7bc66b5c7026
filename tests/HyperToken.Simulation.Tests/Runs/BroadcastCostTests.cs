using HyperToken.Overlay.Strategy;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Tests.Runs;

/// <summary>Memory is measured for the whole process, so nothing else may run at the same time.</summary>
[CollectionDefinition(nameof(BroadcastCostTests), DisableParallelization = true)]
public sealed class BroadcastCostCollection;

[Collection(nameof(BroadcastCostTests))]
[Trait("Category", "Slow")]
public sealed class BroadcastCostTests
{
    /// <summary>
    /// A simulation of millions of events must not spend its time on garbage collection. Every peer keeps each message for
    /// repair. A tree additionally needs a frame and a subtree per payload, and has only a tenth of an epidemic's events to
    /// spread this cost over.
    /// </summary>
    [Theory]
    [Trait("Run", "Nightly")]
    [InlineData(BroadcastPlan.Epidemic, 96)]
    [InlineData(BroadcastPlan.Tree, 640)]
    public void An_event_of_a_broadcast_allocates_little(BroadcastPlan plan, int mostBytes)
    {
        var run = new SimulationRun(
            new SimulationOptions { Peers = 2_000, Plan = plan, Broadcasts = 50, Build = NetworkBuild.Protocol }, null, default);
        run.Run();

        var (events, allocated) = run.BroadcastCost;
        Assert.True(events > 50 * 2_000, $"{events} events are too few for 50 broadcasts among 2,000 peers.");
        Assert.InRange((double)allocated / events, 0, mostBytes);
    }
}
