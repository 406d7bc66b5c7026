using HyperToken.Simulation.Options;
using HyperToken.Simulation.Results;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Batches;

/// <summary>
/// Executes the runs of a batch in parallel, as far as cores and memory allow. Runs that differ only after the peers have joined build
/// their network once, and each continues with a copy. Neither parallelism nor sharing changes a result.
/// </summary>
/// <param name="runs">The validated options of each run.</param>
/// <param name="memoryBytes">The memory that all runs together may take. One run starts in any case.</param>
/// <param name="progress">Receives the progress of the earliest run that has not ended.</param>
internal sealed class BatchRun(IReadOnlyList<SimulationOptions> runs, long memoryBytes, IProgress<SimulationBatchProgress>? progress)
{
    private readonly Dictionary<SimulationOptions, int> _unstarted = runs.CountBy(JoinedNetwork.KeyOf).ToDictionary();
    private readonly Dictionary<SimulationOptions, Lazy<SimulationRun>> _networks = [];
    private readonly SortedSet<int> _unfinished = [];
    private readonly Lock _progressLock = new();
    private int _working;

    /// <summary>Gets the index and the result of each run that ends.</summary>
    public Action<int, SimulationResult>? OnEnded { get; init; }

    /// <summary>The number of networks that were built, for tests.</summary>
    public int NetworksBuilt { get; private set; }

    /// <summary>The highest number of concurrent runs, for tests.</summary>
    public int PeakConcurrency { get; private set; }

    /// <summary>Returns one result for each run that started, in the order of the runs.</summary>
    public IReadOnlyList<SimulationResult> Run(CancellationToken stop)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var all = new List<Task<SimulationResult>>();
        var running = new List<(Task Task, long Bytes)>();
        for (var number = 0; number < runs.Count; number++)
        {
            var options = runs[number];
            var bytes = MemoryEstimate.Of(runs[number]);
            while (running.Count > 0 && (running.Count >= runs.Min(each => each.Threads) || Reserved() + bytes > memoryBytes))
                running.RemoveAt(Task.WaitAny([.. running.Select(each => each.Task)], CancellationToken.None));
            if (end.IsCancellationRequested)
                break;

            var hasMemoryToShare = Reserved() + bytes + MemoryEstimate.OfNetwork(options) <= memoryBytes;
            all.Add(Start(number, TakeSharedNetwork(number, hasMemoryToShare, end.Token), end));
            running.Add((all[^1], bytes));
            PeakConcurrency = Math.Max(PeakConcurrency, running.Count);
        }

        return Task.WhenAll(all).GetAwaiter().GetResult();

        long Reserved() => running.Sum(each => each.Bytes) + _networks.Keys.Sum(MemoryEstimate.OfNetwork);
    }

    /// <summary>Counts a run as started, and returns the network that it shares with others, or null if it builds its own.</summary>
    private Lazy<SimulationRun>? TakeSharedNetwork(int number, bool hasMemoryToShare, CancellationToken stop)
    {
        var key = JoinedNetwork.KeyOf(runs[number]);
        var isLast = --_unstarted[key] == 0;
        if (_networks.TryGetValue(key, out var network))
        {
            if (isLast)
                _networks.Remove(key);

            return network;
        }

        NetworksBuilt++;
        return isLast || !hasMemoryToShare
            ? null
            : _networks[key] = new Lazy<SimulationRun>(() => CountAsWorking(() => Build(number, stop)));
    }

    /// <param name="number">The index of the run.</param>
    /// <param name="shared">The network that the run shares with other runs, or null.</param>
    /// <param name="end">Cancelled if the run fails, so that the failure is reported without waiting for the other runs.</param>
    private Task<SimulationResult> Start(int number, Lazy<SimulationRun>? shared, CancellationTokenSource end)
    {
        lock (_progressLock)
            _unfinished.Add(number);

        return Task.Factory.StartNew(Simulate, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        SimulationResult Simulate()
        {
            try
            {
                var result = CountAsWorking(Prepare(number, ref shared, end.Token).Measure);
                lock (_progressLock)
                    OnEnded?.Invoke(number, result);

                return result;
            }
            catch
            {
                end.Cancel();
                throw;
            }
            finally
            {
                lock (_progressLock)
                    _unfinished.Remove(number);
            }
        }
    }

    /// <summary>
    /// Returns a run with a network of its own. Clears the reference to the shared network, so that it can be collected after the last
    /// copy.
    /// </summary>
    private SimulationRun Prepare(int number, ref Lazy<SimulationRun>? shared, CancellationToken stop)
    {
        var joined = shared?.Value;
        shared = null;
        return CountAsWorking(() =>
            joined is null ? Build(number, stop) : UseIdleCores(joined.CopyFor(runs[number], new ProgressOfRun(this, number), stop)));
    }

    private SimulationRun Build(int number, CancellationToken stop)
    {
        var run = UseIdleCores(new SimulationRun(runs[number], new ProgressOfRun(this, number), stop));
        run.Build();
        return run;
    }

    /// <summary>Lets a run use idle cores, for example while the other runs wait for its network or have finished.</summary>
    private SimulationRun UseIdleCores(SimulationRun run)
    {
        run.World.Loop.ConcurrentRuns = () => Volatile.Read(ref _working);
        return run;
    }

    private T CountAsWorking<T>(Func<T> work)
    {
        Interlocked.Increment(ref _working);
        try
        {
            return work();
        }
        finally
        {
            Interlocked.Decrement(ref _working);
        }
    }

    private void Report(int number, SimulationProgress value)
    {
        lock (_progressLock)
        {
            if (number == _unfinished.Min)
                progress?.Report(new SimulationBatchProgress(number + 1, runs.Count, runs[number], value));
        }
    }

    private sealed class ProgressOfRun(BatchRun batch, int number) : IProgress<SimulationProgress>
    {
        public void Report(SimulationProgress value) => batch.Report(number, value);
    }
}

/// <summary>Identifies the runs that can share a network after its peers have joined.</summary>
internal static class JoinedNetwork
{
    /// <summary>Returns only the options that affect joining. Runs with equal keys are identical until their peers have joined.</summary>
    public static SimulationOptions KeyOf(SimulationOptions run) => new()
    {
        Peers = run.Peers,
        Topology = run.Topology,
        Build = run.EffectiveBuild,
        Latency = run.Latency,
        LatencyScope = run.LatencyScope,
        Loss = run.Loss,
        Bandwidth = run.Bandwidth,
        MaxBandwidth = run.MaxBandwidth,
        Processing = run.Processing,
        DialCost = run.DialCost,
        MaxLinks = run.MaxLinks,
        Nat = run.Nat,
        BlockedPairs = run.BlockedPairs,
        Holes = run.Holes,
        SlowPeers = run.SlowPeers,
        SlowLines = run.SlowLines,
        Regions = run.Regions,
        IgnoreRegions = run.IgnoreRegions,
        Hostile = run.Hostile,
        Undefended = run.Undefended,
        MaintenancePause = run.MaintenancePause,
        HostileKeepers = run.HostileKeepers,
        // Claims affect joining only through the hostile keepers, whose ids lie next to the claims' keys.
        Claims = run.HostileKeepers > 0 ? run.Claims : 0,
        Plan = run.EffectivePlan,
        ExplicitExtraCopies = run.ExplicitExtraCopies,
        ExplicitSupernodesPerLeaf = run.ExplicitSupernodesPerLeaf,
        StandardSupernodes = run.StandardSupernodes,
        LiveTimeouts = run.LiveTimeouts,
        ExplicitK = run.ExplicitK,
        ExplicitAlpha = run.ExplicitAlpha,
        Seed = run.Seed,
        Threads = run.Threads,
    };
}
