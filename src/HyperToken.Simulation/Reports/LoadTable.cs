using HyperToken.Simulation.Results;

namespace HyperToken.Simulation.Reports;

/// <summary>The table of all bytes on the wire, and of the figures under load.</summary>
internal static class LoadTable
{
    private static readonly string[] LoadColumns = ["goodput", "refused", "fairness", "p99 ms from call", "dropped"];

    /// <summary>Formats the results with broadcasts. Returns null if there are none.</summary>
    public static string? Format(IReadOnlyList<SimulationResult> results)
    {
        var runs = new RunColumns(results);
        var hasLoad = results.Any(result => result.Load is not null);
        string[] heading = ["peers", "topology", "wire bytes", .. hasLoad ? LoadColumns : []];
        var table = new TextTable([.. heading, .. runs.Heading]) { LeftAligned = runs.TextColumnIndexes(first: heading.Length) };
        var shown = results.Where(result => result.WireBytesPerPeer is not null).ToArray();
        foreach (var result in shown)
        {
            table.Add([
                FigureText.Whole(result.Peers),
                FigureText.TopologyAndPlan(result),
                FigureText.Whole(result.WireBytesPerPeer),
                .. hasLoad ? LoadOf(result) : [],
                .. runs.Of(result)]);
        }

        var goodput = hasLoad ? "; goodput = new payload ÷ the lines' capacity" : "";
        return shown.Length == 0 ? null : $"{table}wire bytes = all frames per peer, with signatures and framing{goodput}\n";
    }

    private static string[] LoadOf(SimulationResult result) =>
    [
        FigureText.Percent(result.Load?.Goodput),
        FigureText.Whole(result.Load?.Refused),
        FigureText.Hundredths(result.Load?.Fairness),
        FigureText.Whole(result.Load?.FromCallMs?.P99),
        FigureText.Whole(result.Load?.DroppedFrames),
    ];
}
