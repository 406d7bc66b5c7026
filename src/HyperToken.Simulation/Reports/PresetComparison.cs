using HyperToken.Simulation.Options;
using HyperToken.Simulation.Results;
using HyperToken.Simulation.Scenarios;

namespace HyperToken.Simulation.Reports;

/// <summary>
/// Puts the original design's estimates beside the results with the defaults, which save bandwidth, and with the low-latency preset, which
/// spends it on extra copies.
/// </summary>
internal sealed class PresetComparison
{
    private const string Benchmark = "seed-batch";
    private const string Preset = "low-latency";

    private PresetComparison(IReadOnlyList<SimulationOptions> presetRuns) => PresetRuns = presetRuns;

    /// <summary>The same runs with the preset, in the same order.</summary>
    public IReadOnlyList<SimulationOptions> PresetRuns { get; }

    /// <summary>Returns null unless the runs are the design's benchmark, with the defaults in place of the preset's settings.</summary>
    public static PresetComparison? For(string? scenario, IReadOnlyList<SimulationOptions> runs)
    {
        var defaults = new SimulationOptions();
        if (scenario != Benchmark
            || !runs.All(run => DesignEstimate.Covers(run) && run.Broadcasts > 0 && EstimateOf(run.Peers, run.Topology) is not null)
            || runs.Any(run => run.ExtraCopies != defaults.ExtraCopies || run.SupernodesPerLeaf != defaults.SupernodesPerLeaf))
            return null;

        var preset = Scenario.Load(Preset).ToOptions()[0];
        return new([.. runs.Select(run => run with { ExtraCopies = preset.ExtraCopies, SupernodesPerLeaf = preset.SupernodesPerLeaf })]);
    }

    /// <summary>Formats the table. A preset's run that was stopped, or has not begun, leaves its cells empty.</summary>
    public static string Format(IReadOnlyList<SimulationResult> withDefaults, IReadOnlyList<SimulationResult> withPreset)
    {
        var table = new TextTable(
            "peers", "topology", "p99 ms: expected", "defaults", "preset", "messages/peer: expected", "defaults", "preset")
        {
            LeftAligned = new HashSet<int> { 1 },
        };
        foreach (var (index, result) in withDefaults.Index())
        {
            var expected = EstimateOf(result.Peers, result.Topology)!;
            var preset = withPreset.ElementAtOrDefault(index) is { IsPartial: false } finished ? finished : null;
            table.Add(
                $"{result.Peers}",
                FigureText.TopologyAndPlan(result),
                expected.P99,
                FigureText.Whole(result.LatencyMs?.P99),
                FigureText.Whole(preset?.LatencyMs?.P99),
                expected.Messages,
                FigureText.Tenths(result.MessagesPerPeer),
                FigureText.Tenths(preset?.MessagesPerPeer));
        }

        return $"The original design's table, with the defaults and with the low-latency preset:\n\n{table}"
            + "The defaults save bandwidth. The preset, hocon/low-latency.conf, sends extra copies.\n";
    }

    private static DesignEstimate? EstimateOf(int peers, Topology topology) =>
        DesignEstimate.All.FirstOrDefault(row => row.Peers == peers && row.Topology == topology);
}
