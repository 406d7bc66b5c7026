using HyperToken.Simulation.Options.Settings.Forms;
using HyperToken.Simulation.Results;

namespace HyperToken.Simulation.Scenarios;

/// <summary>Compares results with the expectations of a scenario. Partial results are ignored.</summary>
internal sealed class ExpectationCheck
{
    private static readonly string[] Compared = ["copiesPerPeer", "payloadsSentPerPeer", "controlFramesPerPeer"];
    private readonly List<string> _broken = [];
    private readonly List<(PlannedRun Run, SimulationResult Result)> _complete;

    /// <summary>Checks the results.</summary>
    /// <param name="runs">The planned runs.</param>
    /// <param name="results">Their results, in the same order. There are fewer if the batch was stopped.</param>
    public ExpectationCheck(IReadOnlyList<PlannedRun> runs, IReadOnlyList<SimulationResult> results)
    {
        ArgumentNullException.ThrowIfNull(runs);
        ArgumentNullException.ThrowIfNull(results);
        _complete = [.. runs.Zip(results).Where(pair => !pair.Second.IsPartial)];
        for (var i = 0; i < Math.Min(runs.Count, results.Count); i++)
        {
            if (!results[i].IsPartial)
                CheckLimits(i + 1, runs[i], results[i]);
        }

        foreach (var group in _complete.Where(pair => pair.Run.Expected.Comparison is not null).GroupBy(pair => KeyOf(pair.Run)))
            Compare(group.Key, group.First().Run.Expected.Comparison!, [.. group.Select(pair => pair.Result)]);
    }

    /// <summary>The number of limits and comparisons that were checked.</summary>
    public int Checked { get; private set; }

    /// <summary>The expectations that were not met, one line each with the name of the run.</summary>
    public IReadOnlyList<string> Broken => _broken;

    private void CheckLimits(int number, PlannedRun run, SimulationResult result)
    {
        Checked += run.Expected.Limits.Count;
        var name = FormattableString.Invariant(
            $"run {number}{(run.Case is null ? "" : $", {run.Case}")} ({Describe(KeyOf(run))}, seed {run.Options.Seed})");
        _broken.AddRange(run.Expected.BrokenBy(result).Select(broken => $"{name}: {broken}"));
    }

    private void Compare(Key key, Comparison comparison, SimulationResult[] results)
    {
        SimulationResult[] others =
            [.. _complete.Where(pair => KeyOf(pair.Run) == key with { Case = comparison.Case }).Select(pair => pair.Result)];
        foreach (var figure in Compared.Select(name => ResultFigures.Find(name)!))
            Compare(key, comparison, figure.Name, "on average", Average(figure, results), Average(figure, others));

        Compare(
            key,
            comparison,
            "latencyMsP99",
            "over all runs",
            PooledLatency.Percentile(results, 0.99),
            PooledLatency.Percentile(others, 0.99));
    }

    private void Compare(Key key, Comparison comparison, string name, string how, double? value, double? other)
    {
        Checked++;
        if (other is null || value is null || value > other * (1 + comparison.Share))
            _broken.Add(
                $"{key.Case} ({Describe(key)}): {name} is {Text(value)} {how}, {Text(other)} in {comparison.Case}, "
                + FormattableString.Invariant($"at most {comparison.Share * 100:0.##} % more allowed"));
    }

    private static double? Average(ResultFigure figure, SimulationResult[] results) => results.Average(figure.Of);

    private static string Text(double? value) => value is { } number ? NumberText.Write(Math.Round(number, 4)) : "nothing";

    private static string Describe(Key key) => FormattableString.Invariant($"{key.Peers} peers {key.Network}");

    private static Key KeyOf(PlannedRun run) =>
        new(
            run.Case,
            run.Options.Peers,
            $"{EnumText.Write(run.Options.Topology)}, {EnumText.Write(run.Options.EffectivePlan)}, build "
            + $"{EnumText.Write(run.Options.EffectiveBuild)}");

    private sealed record Key(string? Case, int Peers, string Network);
}

/// <summary>
/// The latency of several runs taken together. This makes runs with one broadcast comparable to runs with ten. The 99th
/// percentile of ten broadcasts is dominated by the slowest one, so it is higher than the average over single broadcasts.
/// </summary>
internal static class PooledLatency
{
    /// <summary>
    /// Returns the latency that the given share of all deliveries did not exceed, in milliseconds. Each run has the same weight. Null if a
    /// run has no deliveries.
    /// </summary>
    public static double? Percentile(IReadOnlyCollection<SimulationResult> results, double share)
    {
        if (results.Count == 0 || results.Any(result => result.LatencyCdf is null or { Count: 0 }))
            return null;

        // LatencyCdf is cumulative, so the difference between two points is what was delivered between them.
        var steps = results.SelectMany(result =>
        {
            var points = result.LatencyCdf!;
            return points.Select((point, i) =>
                (point.Milliseconds, Delivered: (point.Share - (i == 0 ? 0 : points[i - 1].Share)) / points[^1].Share));
        }).OrderBy(step => step.Milliseconds).ToArray();

        var delivered = 0.0;
        foreach (var step in steps)
        {
            delivered += step.Delivered / results.Count;
            if (delivered >= share - 1e-9)
                return step.Milliseconds;
        }

        return steps[^1].Milliseconds;
    }
}
