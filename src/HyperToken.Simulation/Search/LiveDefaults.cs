using HyperToken.Overlay;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Options;

namespace HyperToken.Simulation.Search;

/// <summary>
/// Gives a drawn scenario the settings that users get, where the simulator's own defaults differ from them to save time. It has its own
/// random source, so it alters nothing else of any random seed.
/// </summary>
internal static class LiveDefaults
{
    public static SimulationOptions ApplyTo(SimulationOptions scenario)
    {
        // Peers within one process open their links at no cost, so some scenarios keep that. Slow peers would not answer in time with it.
        var random = new RandomSource(scenario.Seed ^ StatelessRandom.Salt("live"));
        var hasDialCost = scenario.DialCost || (scenario.SlowPeers is null && random.Next(100) < 50);
        return scenario with
        {
            LiveTimeouts = true,
            StandardSupernodes = scenario.HasLeaves,
            DialCost = hasDialCost,
            MaxLinks = scenario.MaxLinks ?? (hasDialCost ? SimulationOptions.LiveMaxLinks : null),
        };
    }
}
