using HyperToken.Simulation.Results;

namespace HyperToken.Simulation.Reports;

/// <summary>The table of cross-region traffic, and of the share of supernodes on slow lines (with low bandwidth).</summary>
internal static class PlacementTable
{
    /// <summary>Formats the results with regions or slow lines. Returns null if there are none.</summary>
    public static string? Format(IReadOnlyList<SimulationResult> results)
    {
        var shown = results.Where(result => result is not { CrossRegion: null, SlowSupernodesRate: null }).ToList();
        if (shown.Count == 0)
            return null;

        var runs = new RunColumns(results);
        string[] heading = ["peers", "topology", "between regions: payload", "control", "digests", "supernodes on slow lines"];
        var table = new TextTable([.. heading, .. runs.Heading]) { LeftAligned = runs.TextColumnIndexes(first: heading.Length) };
        foreach (var result in shown)
        {
            table.Add([
                FigureText.Whole(result.Peers),
                FigureText.TopologyAndPlan(result),
                FigureText.Tenths(result.CrossRegion?.PayloadBytes),
                FigureText.Tenths(result.CrossRegion?.ControlBytes),
                FigureText.Tenths(result.CrossRegion?.DigestBytes),
                FigureText.Percent(result.SlowSupernodesRate),
                .. runs.Of(result)]);
        }

        return $"{table}between regions = bytes per peer and broadcast\n";
    }
}
