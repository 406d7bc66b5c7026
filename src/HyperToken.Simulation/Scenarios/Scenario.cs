using HyperToken.Simulation.Options;
using HyperToken.Simulation.UserInput;

namespace HyperToken.Simulation.Scenarios;

/// <summary>A named list of simulations.</summary>
public sealed class Scenario
{
    /// <summary>The maximum number of runs. A scenario with more is most likely a mistake.</summary>
    public const int MaxRuns = 10_000;

    private readonly string _source;
    private readonly IReadOnlyList<ScenarioRun> _runs;

    internal Scenario(string source, string name, string? description, IReadOnlyList<ScenarioRun> runs)
    {
        _source = source;
        _runs = runs;
        Name = name;
        Description = description;
    }

    /// <summary>The scenario's name. By default it is the name of the file.</summary>
    public string Name { get; }

    /// <summary>A description of the scenario, or null.</summary>
    public string? Description { get; }

    /// <summary>Loads a built-in scenario or a file.</summary>
    /// <param name="nameOrPath">One of <see cref="BuiltInScenarios.Names"/>, or the path of a JSON file.</param>
    /// <exception cref="ScenarioException">The scenario does not exist or is invalid.</exception>
    public static Scenario Load(string nameOrPath)
    {
        if (BuiltInScenarios.Read(nameOrPath) is { } builtIn)
            return Parse(builtIn, nameOrPath);

        try
        {
            return Parse(InputFile.ReadText(nameOrPath), nameOrPath);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException or ArgumentException)
        {
            var names = string.Join(", ", BuiltInScenarios.Names);
            throw new ScenarioException(
                nameOrPath, null, $"it cannot be read: {unreadable.Message} Name a readable JSON file, or a built-in scenario: {names}.");
        }
    }

    /// <summary>Parses a scenario.</summary>
    /// <param name="json">
    /// A run, an array of runs, or an object with <c>runs</c> and optionally <c>name</c>, <c>description</c> and
    /// <c>defaults</c>.
    /// </param>
    /// <param name="source">The name of the source in error messages.</param>
    /// <exception cref="ScenarioException">The scenario is invalid.</exception>
    public static Scenario Parse(string json, string source) => new ScenarioReader(source).Read(json);

    /// <summary>Returns the options of all runs.</summary>
    /// <exception cref="ScenarioException">Options contradict each other.</exception>
    public IReadOnlyList<SimulationOptions> ToOptions() => [.. ToRuns().Select(run => run.Options)];

    /// <summary>Returns all runs with their expectations.</summary>
    /// <param name="overrides">
    /// Values that replace those of the scenario. Runs that become identical are made once, and must meet all of their
    /// expectations.
    /// </param>
    /// <exception cref="ScenarioException">Options contradict each other.</exception>
    internal IReadOnlyList<PlannedRun> ToRuns(ScenarioRun? overrides = null)
    {
        var runs = _runs.Select(run => overrides is null ? run : overrides.WithFallback(run)).ToList();
        if (runs.Sum(run => run.Count) > MaxRuns)
            throw new ScenarioException(_source, null, $"it has more than {MaxRuns} runs");

        var planned = new List<PlannedRun>();
        for (var i = 0; i < runs.Count; i++)
        {
            try
            {
                planned.AddRange(runs[i].ToOptions().Select(options => new PlannedRun(options, runs[i].Case, runs[i].Expected)));
            }
            catch (SimulationOptionsException wrong)
            {
                throw new ScenarioException(_source, $"run {i + 1}", wrong.Message);
            }
        }

        return overrides is null ? planned : [.. planned.GroupBy(run => (run.Options, run.Case)).Select(Merge)];
    }

    private static PlannedRun Merge(IEnumerable<PlannedRun> same) =>
        same.Aggregate((one, other) => one with { Expected = one.Expected.And(other.Expected) });
}

/// <summary>A run of a scenario with its expectations.</summary>
/// <param name="Options">The options of the simulation.</param>
/// <param name="Case">The name that the scenario gives to the run, or null.</param>
/// <param name="Expected">The expectations for its result.</param>
internal sealed record PlannedRun(SimulationOptions Options, string? Case, Expectations Expected);

/// <summary>The scenarios that are embedded in this assembly, from the JSON files in the folder Scenarios.</summary>
internal static class BuiltInScenarios
{
    private const string Prefix = "scenario:";

    /// <summary>The names of all built-in scenarios.</summary>
    public static IReadOnlyList<string> Names { get; } =
    [
        .. typeof(BuiltInScenarios).Assembly.GetManifestResourceNames()
            .Where(resource => resource.StartsWith(Prefix, StringComparison.Ordinal))
            .Select(resource => resource[Prefix.Length..])
            .Order(StringComparer.Ordinal),
    ];

    /// <summary>Returns the JSON text of a built-in scenario, or null if there is none with this name.</summary>
    public static string? Read(string name)
    {
        if (typeof(BuiltInScenarios).Assembly.GetManifestResourceStream(Prefix + name) is not { } stream)
            return null;

        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }
}
