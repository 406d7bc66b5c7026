using HyperToken.Simulation.Results;

namespace HyperToken.Simulation.Reports;

/// <summary>The table of claim outcomes.</summary>
internal static class ClaimTable
{
    /// <summary>Formats the results with claims. Returns null if there are none.</summary>
    public static string? Format(IReadOnlyList<SimulationResult> results)
    {
        var runs = new RunColumns(results);
        var table = new TextTable(
            [
                "peers", "topology", "claims", "lost", "keepers", "contacts, most",
                "found: p50 ms", "p99 ms", "told", "told: p50 ms", "p99 ms", "max ms", .. runs.Heading,
            ])
        {
            LeftAligned = runs.TextColumnIndexes(first: 12),
        };
        var any = false;
        foreach (var result in results)
        {
            if (result.Claims is not { } claims)
                continue;

            any = true;
            table.Add([
                FigureText.Whole(result.Peers),
                FigureText.TopologyAndPlan(result),
                FigureText.Whole(claims.Made),
                FigureText.Whole(claims.Lost),
                FigureText.Tenths(claims.KeepersAvg),
                FigureText.Whole(claims.ContactsMax),
                FigureText.Whole(claims.FindMs?.P50),
                FigureText.Whole(claims.FindMs?.P99),
                FigureText.Percent(claims.ToldRate),
                FigureText.Whole(claims.ToldMs?.P50),
                FigureText.Whole(claims.ToldMs?.P99),
                FigureText.Whole(claims.ToldMs?.Max),
                .. runs.Of(result)]);
        }

        return any
            ? $"{table}contacts = peers asked for one claim, lookups included; "
                + "told = live peers that know of a second claim, since it was made or the partition healed\n"
            : null;
    }
}
