using System.ComponentModel;
using HyperToken.Simulation.Batches;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Reports;
using HyperToken.Simulation.Results;

namespace HyperToken.Simulation;

/// <summary>
/// Runs several simulations and formats their results as a table. It corresponds to runSimulationBatch and formatResultsTable of the
/// original design (docs/explanation/original-design.md).
/// </summary>
public static class SimulationBatch
{
    /// <summary>
    /// Runs the simulations, several at a time if <see cref="SimulationOptions.Threads"/> and the memory allow it. The results are in the
    /// order of the options, and the same as those of single runs. If the batch is stopped, the last ones are missing or partial.
    /// </summary>
    /// <param name="options">The options of each simulation. All of them are checked before the first one runs.</param>
    /// <param name="progress">Receives the progress a few times a second.</param>
    /// <param name="stop">Stops the batch early.</param>
    /// <exception cref="SimulationOptionsException">An option is invalid.</exception>
    public static IReadOnlyList<SimulationResult> RunSimulationBatch(
        IReadOnlyList<SimulationOptions> options, IProgress<SimulationBatchProgress>? progress = null, CancellationToken stop = default)
    {
        Check(options);
        return new BatchRun(options, MemoryEstimate.Available(), progress).Run(stop);
    }

    /// <summary>Runs the simulations like the overload without <paramref name="onEnded"/>, and reports each result at once.</summary>
    /// <param name="options">The options of each simulation. All of them are checked before the first one runs.</param>
    /// <param name="progress">Receives the progress a few times a second.</param>
    /// <param name="onEnded">Gets the index and the result of each run that ends. It is never called during another report.</param>
    /// <param name="stop">Stops the batch early.</param>
    /// <exception cref="SimulationOptionsException">An option is invalid.</exception>
    public static IReadOnlyList<SimulationResult> RunSimulationBatch(
        IReadOnlyList<SimulationOptions> options,
        IProgress<SimulationBatchProgress>? progress,
        Action<int, SimulationResult> onEnded,
        CancellationToken stop)
    {
        Check(options);
        return new BatchRun(options, MemoryEstimate.Available(), progress) { OnEnded = onEnded }.Run(stop);
    }

    /// <summary>Runs the simulations one after another, each with <paramref name="runner"/>.</summary>
    /// <param name="options">The options of each simulation. All of them are checked before the first one runs.</param>
    /// <param name="runner">Runs one simulation.</param>
    /// <param name="progress">Receives the progress a few times a second.</param>
    /// <param name="stop">Stops the batch early.</param>
    /// <exception cref="SimulationOptionsException">An option is invalid.</exception>
    public static IReadOnlyList<SimulationResult> RunSimulationBatch(
        IReadOnlyList<SimulationOptions> options,
        SimulationRunner runner,
        IProgress<SimulationBatchProgress>? progress = null,
        CancellationToken stop = default)
    {
        ArgumentNullException.ThrowIfNull(runner);
        Check(options);
        var results = new List<SimulationResult>();
        for (var i = 0; i < options.Count && !stop.IsCancellationRequested; i++)
            results.Add(runner(options[i], progress is null ? null : new OneRun(i + 1, options, progress), stop));

        return results;
    }

    /// <summary>Formats the results as a table with one line each.</summary>
    public static string FormatResultsTable(IReadOnlyList<SimulationResult> results) => ResultsTable.Format(results);

    private static void Check(IReadOnlyList<SimulationOptions> options)
    {
        ArgumentNullException.ThrowIfNull(options);
        foreach (var one in options)
            SimulationOptionsValidator.Check(one);
    }

    /// <summary>Reports the progress of one run as progress of the batch.</summary>
    private sealed class OneRun(int run, IReadOnlyList<SimulationOptions> options, IProgress<SimulationBatchProgress> batch)
        : IProgress<SimulationProgress>
    {
        public void Report(SimulationProgress value) =>
            batch.Report(new SimulationBatchProgress(run, options.Count, options[run - 1], value));
    }
}

/// <summary>The progress of a batch.</summary>
/// <param name="Run">The number of the current run, starting at 1.</param>
/// <param name="Runs">The number of runs.</param>
/// <param name="Options">The options of the current run.</param>
/// <param name="Progress">The progress of the current run.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SimulationBatchProgress(int Run, int Runs, SimulationOptions Options, SimulationProgress Progress);

/// <summary>Runs one simulation, like <see cref="GossipSimulator.Run"/>.</summary>
/// <param name="options">The options of the simulation.</param>
/// <param name="progress">Receives the progress.</param>
/// <param name="stop">Stops the simulation early. The result then covers what was measured so far.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public delegate SimulationResult SimulationRunner(
    SimulationOptions options, IProgress<SimulationProgress>? progress, CancellationToken stop);
