using HyperToken.Simulation.Options;
using HyperToken.Simulation.Results;

namespace HyperToken.Simulation.Reports;

/// <summary>Formats all tables about a batch of simulations as text.</summary>
internal static class SimulationReport
{
    private static readonly string FreeLinksNotice =
        $"Links were free or unlimited here. For the limits of live peers, add --max-links {SimulationOptions.LiveMaxLinks} --dial-cost.\n";

    /// <summary>Formats every table that has content.</summary>
    /// <param name="options">The options of the planned runs.</param>
    /// <param name="results">One result for each run that started, in the same order. There are fewer if the batch was stopped.</param>
    public static string Format(IReadOnlyList<SimulationOptions> options, IReadOnlyList<SimulationResult> results)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(results);
        return $"{SimulationBatch.FormatResultsTable(results)}\n{ResultsTable.WhatIsCounted}\n\n{FormatDetails(options, results)}";
    }

    /// <summary>Formats the tables that follow the main one.</summary>
    internal static string FormatDetails(IReadOnlyList<SimulationOptions> options, IReadOnlyList<SimulationResult> results)
    {
        var comparable = results.Where((_, i) => DesignEstimate.Covers(options[i])).ToList();
        string?[] parts =
        [
            Titled("The cost and the reach of a broadcast", TrafficTable.Format(results)),
            Titled("On the wire", LoadTable.Format(results)),
            Titled("Light publishers", LightTable.Format(results)),
            Titled("Junk", JunkTable.Format(results)),
            Titled("Channels", ChannelTable.Format(results)),
            Titled("Large messages", LargeBroadcastTable.Format(results)),
            Titled("Lookups", LookupTable.Format(results)),
            Titled("Direct messages", SendTable.Format(results)),
            Titled("Claims", ClaimTable.Format(results)),
            Titled("Supernodes and leaves", RoleTable.Format(results)),
            Titled("Regions and slow lines", PlacementTable.Format(results)),
            Titled("Beside the original design's estimate", ExpectationTable.Format(comparable)),
            Titled("The run itself", RunTable.Format(results)),
            options.All(run => run is { DialCost: true, MaxLinks: not null }) ? null : FreeLinksNotice,
        ];
        return string.Join('\n', parts.Where(part => part is not null));
    }

    private static string? Titled(string title, string? table) => table is null ? null : $"{title}:\n\n{table}";
}
