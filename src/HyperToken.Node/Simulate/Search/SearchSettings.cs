using HyperToken.Simulation.Options.Settings;

namespace HyperToken.Node.Simulate.Search;

/// <summary>The validated options of <c>hypertoken simulate --search</c>.</summary>
internal sealed record SearchSettings
{
    /// <summary>More random seeds would take weeks.</summary>
    public const int MaxSeedCount = 1_000_000;

    private static readonly string[] Allowed = ["seed", "threads"];

    /// <summary>The number of random seeds to run, 1 to <see cref="MaxSeedCount"/>.</summary>
    public required int SeedCount { get; init; }

    /// <summary>The first random seed; the others follow.</summary>
    public required ulong FirstSeed { get; init; }

    /// <summary>How many seeds run at the same time.</summary>
    public required int Threads { get; init; }

    /// <summary>Whether to write JSON to standard output.</summary>
    public required bool Json { get; init; }

    /// <summary>Reads the options that apply to a search, and rejects all other options.</summary>
    /// <param name="seedCount">The number of random seeds to run.</param>
    /// <param name="given">The settings of the command line.</param>
    /// <param name="otherOptionNames">The names of the other options on the command line, except <c>--json</c>.</param>
    /// <param name="writesJson">Whether to write JSON to standard output.</param>
    /// <exception cref="UsageException">An option does not apply to a search, or its value is invalid.</exception>
    public static SearchSettings Compose(
        int seedCount, IReadOnlyList<KeyValuePair<SimulationSetting, string>> given, IEnumerable<string> otherOptionNames, bool writesJson)
    {
        var wrong = given.Select(one => one.Key).Where(setting => !Allowed.Contains(setting.Name)).Select(setting => setting.OptionName);
        if (wrong.Concat(otherOptionNames).FirstOrDefault() is { } name)
            throw new UsageException(
                $"--search generates its own scenarios, so it does not take {name}; it takes --seed, --threads and --json.");

        var runs = SimulateSettings.Compose(scenario: null, given, OutputFormat.Tables, plotFolder: null).Runs;
        if (runs.Count > 1)
            throw new UsageException("--search runs one random seed after the other, starting with --seed; give only one.");

        var options = runs[0].Options;
        return new SearchSettings { SeedCount = seedCount, FirstSeed = options.Seed, Threads = options.Threads, Json = writesJson };
    }
}
