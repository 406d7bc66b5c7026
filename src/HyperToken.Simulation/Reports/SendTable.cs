using HyperToken.Simulation.Results;

namespace HyperToken.Simulation.Reports;

/// <summary>The table of direct messages.</summary>
internal static class SendTable
{
    /// <summary>Formats the results with direct messages. Returns null if there are none.</summary>
    public static string? Format(IReadOnlyList<SimulationResult> results)
    {
        if (results.All(result => result.Sends is null))
            return null;

        var runs = new RunColumns(results);
        var table = new TextTable(["peers", "topology", "sends", "failed", "confirmed: p50 ms", "p99 ms", .. runs.Heading])
        {
            LeftAligned = runs.TextColumnIndexes(first: 6),
        };
        foreach (var result in results)
        {
            if (result.Sends is not { } sends)
                continue;

            table.Add([
                FigureText.Whole(result.Peers),
                FigureText.TopologyAndPlan(result),
                FigureText.Whole(sends.Count),
                FigureText.Whole(sends.Failed),
                FigureText.Whole(sends.ConfirmedMs?.P50),
                FigureText.Whole(sends.ConfirmedMs?.P99),
                .. runs.Of(result)]);
        }

        return table.ToString();
    }
}
