using HyperToken.Simulation.Results;

namespace HyperToken.Simulation.Reports;

/// <summary>The table of light publishers.</summary>
internal static class LightTable
{
    /// <summary>Formats the results with light publishers. Returns null if there are none.</summary>
    public static string? Format(IReadOnlyList<SimulationResult> results)
    {
        if (results.All(result => result.Light is null))
            return null;

        var runs = new RunColumns(results);
        var table = new TextTable(["peers", "topology", "calls", "unpublished", "from call: p50 ms", "p99 ms", .. runs.Heading])
        {
            LeftAligned = runs.TextColumnIndexes(first: 6),
        };
        foreach (var result in results)
        {
            if (result.Light is not { } light)
                continue;

            table.Add([
                FigureText.Whole(result.Peers),
                FigureText.TopologyAndPlan(result),
                FigureText.Whole(light.Calls),
                FigureText.Whole(light.Unpublished),
                FigureText.Whole(light.FromCallMs?.P50),
                FigureText.Whole(light.FromCallMs?.P99),
                .. runs.Of(result)]);
        }

        return table.ToString();
    }
}
