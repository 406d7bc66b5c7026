using HyperToken.Overlay.Strategy;
using HyperToken.Simulation.Options;

namespace HyperToken.Simulation.Batches;

/// <summary>Estimates the peak memory of runs conservatively. The figures are rounded up from measured runs.</summary>
internal static class MemoryEstimate
{
    /// <summary>The bytes that a batch may take: most of what is free now, in the machine or the container.</summary>
    public static long Available()
    {
        // The runtime refreshes its memory statistics only during a garbage collection.
        GC.Collect(0);
        var memory = GC.GetGCMemoryInfo();
        return (memory.TotalAvailableMemoryBytes - memory.MemoryLoadBytes) / 4 * 3;
    }

    /// <summary>The bytes of a network whose peers have joined, including the index that <see cref="ObjectGraphCopier"/> adds.</summary>
    public static long OfNetwork(SimulationOptions run)
    {
        var forState = run.EffectiveBuild == NetworkBuild.Warm ? 20_000L : 40_000L;
        var forLinks = run.DialCost ? 30_000L : 0;
        var forFullMesh = run.Topology == Topology.Naive ? 200L * run.Peers : 0;
        return run.Peers * (forState + forLinks + forFullMesh);
    }

    public static long Of(SimulationOptions run)
    {
        var forEachBroadcast = run.EffectivePlan == BroadcastPlan.Epidemic ? 200L * run.EffectiveFanOut : 500;
        var forEachPeer = (run.AllBroadcasts * forEachBroadcast) + (2L * run.MaxPayloadBytes) + (run.Settle > 0 ? 30_000 : 0);
        return OfNetwork(run) + (run.Peers * forEachPeer) + (20_000L * run.Claims);
    }
}
