using HyperToken.Simulation.Results;

namespace HyperToken.Simulation.Reports;

/// <summary>The table of junk.</summary>
internal static class JunkTable
{
    /// <summary>Formats the results with junk. Returns null if there are none.</summary>
    public static string? Format(IReadOnlyList<SimulationResult> results)
    {
        if (results.All(result => result.Junk is null))
            return null;

        var runs = new RunColumns(results);
        var table = new TextTable(["peers", "topology", "published", "delivered", "beyond first hop", "mutes", .. runs.Heading])
        {
            LeftAligned = runs.TextColumnIndexes(first: 6),
        };
        foreach (var result in results)
        {
            if (result.Junk is not { } junk)
                continue;

            table.Add([
                FigureText.Whole(result.Peers),
                FigureText.TopologyAndPlan(result),
                FigureText.Whole(junk.Published),
                FigureText.Whole(junk.Delivered),
                FigureText.Whole(junk.Forwarded),
                FigureText.Whole(junk.Mutes),
                .. runs.Of(result)]);
        }

        return table.ToString();
    }
}
