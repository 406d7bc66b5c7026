using HyperToken.Simulation.Options;

namespace HyperToken.Simulation.Search;

/// <summary>
/// Runs random scenarios with many faults, and checks the invariants of the protocol inside each run. One random seed
/// determines the scenario and the run, so every finding can be replayed.
/// </summary>
internal sealed class FaultSearch
{
    private readonly FaultSearchOptions _options;

    /// <summary>Prepares a search.</summary>
    /// <param name="options">The options, or null for the defaults, which run one scenario at a time.</param>
    /// <exception cref="ArgumentOutOfRangeException">An option is out of range.</exception>
    public FaultSearch(FaultSearchOptions? options = null)
    {
        _options = options ?? new FaultSearchOptions();
        ArgumentOutOfRangeException.ThrowIfLessThan(_options.Parallelism, 1, nameof(options));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(_options.Parallelism, 64, nameof(options));
        ArgumentOutOfRangeException.ThrowIfLessThan(_options.CompareThreadsEvery, 1, nameof(options));
    }

    /// <summary>Returns the scenario for a random seed.</summary>
    public static SimulationOptions ScenarioOf(ulong seed) => RandomScenario.Of(seed);

    /// <summary>Describes a scenario in one line: its size, its load and its faults.</summary>
    public static string Describe(SimulationOptions scenario)
    {
        ArgumentNullException.ThrowIfNull(scenario);
        return RandomScenario.Describe(scenario);
    }

    /// <summary>Runs the scenarios of consecutive random seeds until all are done, or until stopped.</summary>
    /// <param name="count">The number of seeds, at least 1.</param>
    /// <param name="firstSeed">The first seed.</param>
    /// <param name="progress">Receives the progress after each seed.</param>
    /// <param name="stop">Stops the search early. Runs in progress are abandoned.</param>
    /// <returns>The violated invariants, ordered by seed.</returns>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="count"/> is below 1.</exception>
    public IReadOnlyList<FaultFinding> Run(
        int count, ulong firstSeed = 1, IProgress<FaultSearchProgress>? progress = null, CancellationToken stop = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        var findings = new List<FaultFinding>();
        var gate = new Lock();
        var done = 0;
        Parallel.For(0, count, new ParallelOptions { MaxDegreeOfParallelism = _options.Parallelism }, (index, loop) =>
        {
            if (stop.IsCancellationRequested)
            {
                loop.Stop();
                return;
            }

            var found = Examine(unchecked(firstSeed + (ulong)index), stop);
            if (stop.IsCancellationRequested)
                return;

            lock (gate)
            {
                findings.AddRange(found);
                progress?.Report(new FaultSearchProgress(++done, count, found));
            }
        });

        return [.. findings.OrderBy(finding => unchecked(finding.Seed - firstSeed))];
    }

    /// <summary>Runs further simulations from the same seed: small applications with all kinds of subscriptions.</summary>
    private static IEnumerable<FaultFinding> ExamineService(SimulationOptions scenario)
    {
        var plain = new RandomService(scenario.Seed);
        var durable = new RandomDurableService(scenario.Seed);
        var deployed = new RandomDeployedService(scenario.Seed);
        var disks = new RandomDiskService(scenario.Seed);
        var stalled = new RandomStalledService(scenario.Seed);
        var dwindling = new RandomDwindlingService(scenario.Seed);
        plain.Run();
        durable.Run();
        deployed.Run();
        disks.Run();
        stalled.Run();
        dwindling.Run();
        return FindingsOf(plain.Service, $"service [{plain}]")
            .Concat(FindingsOf(durable.Service, $"durable service [{durable}]"))
            .Concat(FindingsOf(deployed.Service, $"deployed service [{deployed}]"))
            .Concat(FindingsOf(disks.Service, $"service with bad disks [{disks}]"))
            .Concat(FindingsOf(stalled.Service, $"small service with stalls [{stalled}]"))
            .Concat(FindingsOf(dwindling.Service, $"dwindling service [{dwindling}]"));

        IEnumerable<FaultFinding> FindingsOf(Services.SimulatedService service, string name) => service.History.Violations.Select(
            each => new FaultFinding(scenario.Seed, each.Key, $"{each.Value}, in the seed's {name}", scenario));
    }

    private IReadOnlyList<FaultFinding> Examine(ulong seed, CancellationToken stop)
    {
        var scenario = RandomScenario.Of(seed);
        var invariantRun = new InvariantRun(scenario, stop);
        IReadOnlyList<FaultFinding> findings =
        [
            .. invariantRun.Run(),
            .. new InternetRun(seed, stop).Run(),
            .. new AddressRun(seed).Run(),
            .. new FairShareRun(seed, stop).Run(),
            .. new ValidationRun(seed, stop).Run(),
            .. new RequestRun(seed, stop).Run(),
            .. new BanRun(seed, stop).Run(),
            .. new RecordRun(seed, stop).Run(),
            .. new ChannelRun(seed, stop).Run(),
            .. ExamineService(scenario),
        ];
        if (seed % (ulong)_options.CompareThreadsEvery != 0 || stop.IsCancellationRequested)
            return findings;

        var again = new InvariantRun(scenario with { Threads = 2 }, stop);
        again.Run();
        return again.TraceHash == invariantRun.TraceHash
            ? findings
            : [.. findings, new FaultFinding(
                seed,
                "the number of threads does not change the run",
                FormattableString.Invariant($"trace {invariantRun.TraceHash:x16} with one thread, {again.TraceHash:x16} with two"),
                scenario)];
    }
}

/// <summary>The options of a fault search. They do not change the scenario or the events of a seed's run.</summary>
internal sealed record FaultSearchOptions
{
    /// <summary>The number of scenarios to run in parallel, 1 to 64.</summary>
    public int Parallelism { get; init; } = 1;

    /// <summary>
    /// Every scenario whose seed is a multiple of this number runs a second time with two worker threads, and must end the
    /// same. At least 1.
    /// </summary>
    public int CompareThreadsEvery { get; init; } = 25;
}

/// <summary>The progress of a fault search.</summary>
/// <param name="Done">The number of finished seeds.</param>
/// <param name="Count">The total number of seeds.</param>
/// <param name="Latest">The violated invariants of the last run, or none.</param>
internal sealed record FaultSearchProgress(int Done, int Count, IReadOnlyList<FaultFinding> Latest);

/// <summary>A violated invariant.</summary>
/// <param name="Seed">The random seed that determines the scenario and the run.</param>
/// <param name="Invariant">The invariant in a few words.</param>
/// <param name="Figures">The figures that violate it.</param>
/// <param name="Scenario">The scenario.</param>
internal sealed record FaultFinding(ulong Seed, string Invariant, string Figures, SimulationOptions Scenario)
{
    /// <summary>The command that replays only this run.</summary>
    public string Command => FormattableString.Invariant($"hypertoken simulate --search 1 --seed {Seed}");

    /// <inheritdoc />
    public override string ToString() =>
        FormattableString.Invariant($"seed {Seed}: {Invariant}: {Figures} ({RandomScenario.Describe(Scenario)}). {Command}");
}
