using HyperToken.Simulation.Peers;

namespace HyperToken.Simulation.Runs;

/// <summary>
/// Builds a network by the protocol, as a real one grows. Peers join one after another through the first one, at first 8 per
/// second and later 3 % of the network's size per second.
/// </summary>
internal static class ProtocolBuild
{
    private const long SlowestGapMicros = 125_000;
    private const int GrowthPercent = 3;

    /// <summary>Schedules the joining of every peer.</summary>
    public static void Schedule(SimulationWorld world)
    {
        var at = world.Loop.Now;
        for (var i = 0; i < world.Peers.Length; i++)
        {
            world.Commands.Add(i, at, new PeerCommand.Join(i == 0 ? [] : [world.Contacts[0]]));
            at += TimeSpan.FromMicroseconds(Math.Min(SlowestGapMicros, 100 * 1_000_000L / GrowthPercent / (i + 1)));
        }
    }
}
