using System.Globalization;
using System.Text;
using HyperToken.Node.Reporting;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Options.Settings;
using HyperToken.Simulation.Search;

namespace HyperToken.Node.Simulate.Search;

/// <summary>Formats the invariant violations that <c>simulate --search</c> found as text.</summary>
internal static class SearchText
{
    /// <param name="seedCount">The number of random seeds that were run.</param>
    /// <param name="shown">The seed whose scenario to describe; null for none.</param>
    /// <param name="findings">The findings.</param>
    public static string Format(int seedCount, ulong? shown, IReadOnlyList<FaultFinding> findings)
    {
        var text = new StringBuilder();
        if (shown is { } seed)
        {
            var scenario = FaultSearch.ScenarioOf(seed);
            text.AppendLine(CultureInfo.InvariantCulture, $"seed {seed}: {FaultSearch.Describe(scenario)}");
            text.AppendLine(CultureInfo.InvariantCulture, $"the same network, measured: {CommandOf(scenario)}");
        }

        foreach (var finding in findings)
            text.AppendLine(CultureInfo.InvariantCulture, $"{finding}");

        text.AppendLine(
            CultureInfo.InvariantCulture,
            $"{NumberFormatter.Count(seedCount, "seed")}, {NumberFormatter.Count(findings.Count, "finding")}");
        return text.ToString();
    }

    /// <summary>The command with every setting that differs from its default. The number of threads does not change a run.</summary>
    private static string CommandOf(SimulationOptions scenario)
    {
        var defaults = new SimulationOptions { Threads = scenario.Threads };
        var given = SimulationSettings.All
            .Where(setting => setting.Get(scenario) != setting.Get(defaults))
            .Select(setting => $" {setting.OptionName} {setting.Get(scenario)}");
        return $"hypertoken simulate{string.Concat(given)}";
    }
}
