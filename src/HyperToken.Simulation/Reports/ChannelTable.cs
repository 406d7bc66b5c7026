using HyperToken.Simulation.Results;

namespace HyperToken.Simulation.Reports;

/// <summary>The table of channels.</summary>
internal static class ChannelTable
{
    private static readonly string[] Heading =
    [
        "peers", "topology", "channel", "deliveries", "misses", "copies: at a member", "all", "at other leaves", "at other servers",
        "p50 ms", "p99 ms", "first message: p99 ms", "upkeep B/s",
    ];

    /// <summary>Formats the results with channels. Returns null if there are none.</summary>
    public static string? Format(IReadOnlyList<SimulationResult> results)
    {
        if (results.All(result => result.Channels is null))
            return null;

        var runs = new RunColumns(results);
        var table = new TextTable([.. Heading, .. runs.Heading]) { LeftAligned = runs.TextColumnIndexes(first: Heading.Length) };
        foreach (var result in results)
        {
            AddRow(result, "small", result.Channels);
            AddRow(result, "large", result.LargeChannel);
        }

        return table.ToString();

        void AddRow(SimulationResult result, string size, ChannelFigures? channels)
        {
            if (channels is null)
                return;

            table.Add([
                FigureText.Whole(result.Peers),
                FigureText.TopologyAndPlan(result),
                size,
                FigureText.Whole(channels.Expected),
                FigureText.Whole(channels.UnexplainedMisses),
                FigureText.Hundredths(channels.CopiesAtMember),
                FigureText.Hundredths(channels.AllCopies),
                FigureText.Whole(channels.CopiesAtOtherLeaves),
                FigureText.Percent(channels.OtherServersRate),
                FigureText.Whole(channels.LatencyMs?.P50),
                FigureText.Whole(channels.LatencyMs?.P99),
                FigureText.Whole(channels.FirstMessageMs?.P99),
                FigureText.Tenths(channels.UpkeepBytes),
                .. runs.Of(result)]);
        }
    }
}
