using HyperToken.Overlay;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Search;

/// <summary>Suspends peers in some scenarios. It has its own random source, so it alters nothing else of any random seed.</summary>
internal static class RandomSleep
{
    public static SimulationOptions AddTo(SimulationOptions scenario)
    {
        var random = new RandomSource(scenario.Seed ^ StatelessRandom.Salt("sleepers"));
        if (random.Next(100) >= 25)
            return scenario;

        // Shorter than the window, around it, or longer than peers remember a stream in full.
        var seconds = random.Between(0, 9) switch
        {
            < 2 => random.Between(1, 40),
            < 4 => random.Between(60, 240),
            _ => random.Between(250, 400),
        };

        // Some broadcasts precede the sleep, and the sleepers publish theirs when they wake.
        var times = new BroadcastTimes(scenario);
        var start = TimeSpan.FromMilliseconds(random.Between(0, (int)times.Of(scenario.Broadcasts).TotalMilliseconds + 200));
        return scenario with
        {
            Sleep = new SleepOptions(random.Between(5, 50) / 100.0, start, TimeSpan.FromSeconds(seconds))
            {
                IsPausedVm = random.Chance(30),
            },

            // The churn ends when it would without the sleep. Whole seconds survive the command line that replays the scenario.
            Duration = TimeSpan.FromSeconds(Math.Ceiling(times.LatestEnd.TotalSeconds)),
        };
    }
}
