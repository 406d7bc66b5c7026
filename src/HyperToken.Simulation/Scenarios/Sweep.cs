using HyperToken.Simulation.Options.Settings;

namespace HyperToken.Simulation.Scenarios;

/// <summary>Finds the settings that are tried with several values, so that reports can tell the runs apart.</summary>
internal static class Sweep
{
    /// <summary>Settings that every result reports, whether or not they differ between runs.</summary>
    private static readonly HashSet<string> AlwaysNamed = ["topology", "plan", "build", "peers", "seed"];

    /// <summary>
    /// Returns the names of all settings in which runs with the same <see cref="PlannedRun.Case"/> differ, except those that every result
    /// reports anyway.
    /// </summary>
    public static IReadOnlyList<string> Of(IReadOnlyList<PlannedRun> runs) =>
    [
        .. SimulationSettings.All
            .Where(setting => !AlwaysNamed.Contains(setting.Name)
                && runs.GroupBy(run => run.Case).Any(same => same.Select(run => setting.Get(run.Options)).Distinct().Skip(1).Any()))
            .Select(setting => setting.Name),
    ];

    /// <summary>Returns a run's values for the given settings, or null if no settings are given.</summary>
    /// <param name="run">The run.</param>
    /// <param name="settings">The names of the settings.</param>
    public static IReadOnlyDictionary<string, string>? ValuesOf(PlannedRun run, IReadOnlyList<string> settings)
    {
        ArgumentNullException.ThrowIfNull(run);
        ArgumentNullException.ThrowIfNull(settings);
        return settings.Count == 0 ? null : settings.ToDictionary(name => name, name => SimulationSettings.Find(name)!.Get(run.Options));
    }
}
