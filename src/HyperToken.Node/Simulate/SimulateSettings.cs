using HyperToken.Simulation.Options;
using HyperToken.Simulation.Options.Settings;
using HyperToken.Simulation.Scenarios;

namespace HyperToken.Node.Simulate;

/// <summary>The validated options of <c>hypertoken simulate</c>.</summary>
internal sealed record SimulateSettings
{
    /// <summary>The runs, in their order.</summary>
    public required IReadOnlyList<PlannedRun> Runs { get; init; }

    /// <summary>The title of the tables; null for none.</summary>
    public string? Title { get; init; }

    /// <summary>How results are printed.</summary>
    public required OutputFormat Format { get; init; }

    /// <summary>The folder for plots; null for no plots.</summary>
    public ResultFolder? Plots { get; init; }

    /// <summary>The file for the report; null for none.</summary>
    public ReportFile? Report { get; init; }

    /// <summary>Combines the command line and the scenario; the command line takes precedence.</summary>
    /// <param name="scenario">The name or path of a scenario; null to run what the command line describes.</param>
    /// <param name="given">The settings of the command line.</param>
    /// <param name="format">How results are printed.</param>
    /// <param name="plotFolder">The folder for plots; null for no plots.</param>
    /// <exception cref="UsageException">A value or the scenario is invalid, or values conflict.</exception>
    public static SimulateSettings Compose(
        string? scenario, IEnumerable<KeyValuePair<SimulationSetting, string>> given, OutputFormat format, ResultFolder? plotFolder)
    {
        try
        {
            var run = ScenarioRun.Parse(given);
            if (scenario is null)
                return new SimulateSettings
                {
                    Runs = [.. run.ToOptions().Select(options => new PlannedRun(options, Case: null, Expectations.None))],
                    Format = format,
                    Plots = plotFolder,
                };

            var loaded = Scenario.Load(scenario);
            var runs = loaded.ToRuns(run);
            return new SimulateSettings
            {
                Runs = runs,
                Format = format,
                Plots = plotFolder,
                Title = TitleOf(loaded),
            };
        }
        catch (SimulationOptionsException wrong)
        {
            var option = SimulationSettings.Find(wrong.Field)?.OptionName ?? wrong.Field;
            var commas = OptionWarnings.ForAmbiguousCommas(given.Where(one => one.Key.Name == wrong.Field));
            throw new UsageException(string.Join(". ", commas.Prepend($"{option} {wrong.Problem}; allowed: {wrong.Allowed}")));
        }
        catch (ScenarioException wrong)
        {
            throw new UsageException($"--scenario {wrong.Message}");
        }
    }

    private static string TitleOf(Scenario scenario) =>
        scenario.Description is null ? scenario.Name : $"{scenario.Name}: {scenario.Description}";
}
