using HyperToken.Simulation.Options.Settings.Forms;
using HyperToken.Simulation.Results;

namespace HyperToken.Simulation.Reports;

/// <summary>The main table of results, with one row for each run.</summary>
internal static class ResultsTable
{
    /// <summary>The definition of the figures, which every report includes.</summary>
    public const string WhatIsCounted =
        """
        messages     payload and control frames sent, lost ones included
        copies       payload frames received; 1.00 is the least
        connections  open links of a live peer at the end, on average
        delivery     share of the peers that should be reached that were
        latency      virtual time from publishing to the first copy, in ms
        Messages and copies are per broadcast and live peer. Joining, lookups and heartbeats are not among them.
        """;

    public const string StoppedEarlyNote = "stopped before its end: the figures are those up to then";

    public static string Format(IReadOnlyList<SimulationResult> results)
    {
        ArgumentNullException.ThrowIfNull(results);
        return results.Any(result => result.IsPartial) ? $"{Of(results)}* {StoppedEarlyNote}\n" : Of(results).ToString();
    }

    public static TextTable Of(IReadOnlyList<SimulationResult> results)
    {
        var runs = new RunColumns(results);
        var table = new TextTable(
            ["peers", "topology", "connections", "messages/peer", "p50 ms", "p90 ms", "p99 ms", "delivery", "copies", .. runs.Heading])
        {
            LeftAligned = runs.TextColumnIndexes(first: 9),
        };
        foreach (var result in results)
        {
            table.Add([
                $"{(result.IsPartial ? "*" : "")}{result.Peers}",
                FigureText.TopologyAndPlan(result),
                FigureText.Tenths(result.Connections.Avg),
                FigureText.Hundredths(result.MessagesPerPeer),
                FigureText.Whole(result.LatencyMs?.P50),
                FigureText.Whole(result.LatencyMs?.P90),
                FigureText.Whole(result.LatencyMs?.P99),
                FigureText.Percent(result.DeliveryRate),
                FigureText.Hundredths(result.CopiesPerPeer),
                .. runs.Of(result)]);
        }

        return table;
    }
}

/// <summary>The table of each run's random seed, trace hash, running time and memory.</summary>
internal static class RunTable
{
    private const double Mebibyte = 1024 * 1024;

    public static string Format(IReadOnlyList<SimulationResult> results)
    {
        var table = new TextTable(
            "peers", "topology", "build", "seed", "broadcasts", "misses", "events", "events/s", "seconds", "peak MiB", "trace")
        {
            LeftAligned = new HashSet<int> { 1, 2 },
        };
        foreach (var result in results)
        {
            table.Add(
                FigureText.Whole(result.Peers),
                FigureText.TopologyAndPlan(result),
                EnumText.Write(result.Build),
                $"{result.Seed}",
                FigureText.Whole(result.Broadcasts),
                FigureText.Whole(result.UnexplainedMisses),
                FigureText.Abbreviated(result.Events),
                FigureText.Abbreviated(result.EventsPerSecond),
                FigureText.Tenths(result.WallSeconds),
                FigureText.Whole(result.PeakMemoryBytes / Mebibyte),
                result.TraceHash);
        }

        return $"{table}misses = missed deliveries to peers that were neither down nor cut off the whole time\n";
    }
}

/// <summary>The cost of broadcasts by kind of frame, and how fast they arrived.</summary>
internal static class TrafficTable
{
    /// <summary>Formats the results with broadcasts. Returns null if there are none.</summary>
    public static string? Format(IReadOnlyList<SimulationResult> results)
    {
        var runs = new RunColumns(results);
        var table = new TextTable(
            [
                "peers", "topology", "copies", "sent", "repairs", "control", "digests", "bytes",
                "hops", "most", "in 1 s", "in 2 s", "in 10 s", "Gini", "busiest", "twice", .. runs.Heading,
            ])
        {
            LeftAligned = runs.TextColumnIndexes(first: 16),
        };
        var any = false;
        foreach (var result in results)
        {
            if (result.CopiesPerPeer is null)
                continue;

            any = true;
            table.Add([
                FigureText.Whole(result.Peers),
                FigureText.TopologyAndPlan(result),
                FigureText.Thousandths(result.CopiesPerPeer),
                FigureText.Thousandths(result.PayloadsSentPerPeer),
                FigureText.Thousandths(result.RepairPayloadsPerPeer),
                FigureText.Thousandths(result.ControlFramesPerPeer),
                FigureText.Hundredths(result.DigestFramesPerPeer),
                FigureText.Whole(result.BytesPerPeer),
                FigureText.Tenths(result.Hops?.Avg),
                FigureText.Whole(result.Hops?.Max),
                Within(result, "1s"),
                Within(result, "2s"),
                Within(result, "10s"),
                FigureText.Hundredths(result.ForwardLoad?.Gini),
                FigureText.Hundredths(result.ForwardLoad?.MaxOverMean),
                FigureText.Whole(result.DeliveredTwice),
                .. runs.Of(result)]);
        }

        return any
            ? $"{table}copies to bytes: per peer; bytes = payload and control frames; "
                + "busiest = payloads sent by the busiest peer ÷ the average\n"
            : null;
    }

    private static string Within(SimulationResult result, string time) =>
        FigureText.Percent(result.DeliveredWithin is { } within && within.TryGetValue(time, out var share) ? share : null);
}

/// <summary>The latency of large broadcasts among small ones.</summary>
internal static class LargeBroadcastTable
{
    /// <summary>Formats the results with large broadcasts. Returns null if there are none.</summary>
    public static string? Format(IReadOnlyList<SimulationResult> results)
    {
        var runs = new RunColumns(results);
        var table = new TextTable(["peers", "topology", "large: p50 ms", "p90 ms", "p99 ms", "max ms", .. runs.Heading])
        {
            LeftAligned = runs.TextColumnIndexes(first: 6),
        };
        var any = false;
        foreach (var result in results)
        {
            if (result.LargeLatencyMs is not { } latency)
                continue;

            any = true;
            table.Add([
                FigureText.Whole(result.Peers),
                FigureText.TopologyAndPlan(result),
                FigureText.Whole(latency.P50),
                FigureText.Whole(latency.P90),
                FigureText.Whole(latency.P99),
                FigureText.Whole(latency.Max),
                .. runs.Of(result)]);
        }

        return any ? $"{table}large = the large broadcasts alone; the first table has the latency of the small ones\n" : null;
    }
}

/// <summary>The cost, success and duration of random lookups.</summary>
internal static class LookupTable
{
    /// <summary>Formats the results with lookups. Returns null if there are none.</summary>
    public static string? Format(IReadOnlyList<SimulationResult> results)
    {
        var runs = new RunColumns(results);
        var table = new TextTable(
            ["peers", "topology", "lookups", "queries", "rounds", "closest found", "recall", "p50 ms", "p99 ms", .. runs.Heading])
        {
            LeftAligned = runs.TextColumnIndexes(first: 9),
        };
        var any = false;
        foreach (var result in results)
        {
            if (result.Lookups is not { } lookups)
                continue;

            any = true;
            table.Add([
                FigureText.Whole(result.Peers),
                FigureText.TopologyAndPlan(result),
                FigureText.Whole(lookups.Count),
                FigureText.Tenths(lookups.QueriesAvg),
                FigureText.Tenths(lookups.RoundsAvg),
                FigureText.Percent(lookups.ClosestFoundRate),
                FigureText.Percent(lookups.Recall),
                FigureText.Whole(result.LookupLatencyMs?.P50),
                FigureText.Whole(result.LookupLatencyMs?.P99),
                .. runs.Of(result)]);
        }

        return any ? table.ToString() : null;
    }
}

/// <summary>The supernodes and leaves at the end of each run, and the share of deliveries within 3 s and 30 s.</summary>
internal static class RoleTable
{
    /// <summary>Formats the results with roles. Returns null if there are none.</summary>
    public static string? Format(IReadOnlyList<SimulationResult> results)
    {
        var runs = new RunColumns(results);
        var table = new TextTable(
            ["peers", "topology", "supernodes", "links, most", "attached", "leaves, busiest", "in 3 s", "in 30 s", .. runs.Heading])
        {
            LeftAligned = runs.TextColumnIndexes(first: 8),
        };
        var any = false;
        foreach (var result in results)
        {
            if (result.Roles is not { } roles)
                continue;

            any = true;
            table.Add([
                FigureText.Whole(result.Peers),
                FigureText.TopologyAndPlan(result),
                FigureText.Whole(roles.Supernodes),
                FigureText.Whole(result.Connections.Max),
                FigureText.Percent(roles.AttachedRate),
                FigureText.Hundredths(roles.MaxLeavesOverMean),
                FigureText.Percent(Within(result, "3s")),
                FigureText.Percent(Within(result, "30s")),
                .. runs.Of(result)]);
        }

        return any
            ? $"{table}attached = live leaves with enough live supernodes; "
                + "busiest = primary leaves of the busiest supernode ÷ the average\n"
            : null;
    }

    private static double? Within(SimulationResult result, string time) =>
        result.DeliveredWithin is { } within && within.TryGetValue(time, out var share) ? share : null;
}

/// <summary>
/// The last columns of a table, which tell its runs apart: the names that a scenario gives them, and the settings that are tried with
/// several values.
/// </summary>
internal sealed class RunColumns(IReadOnlyList<SimulationResult> results)
{
    private readonly bool _hasCases = results.Any(result => result.Case is not null);
    private readonly string[] _swept = [.. results.SelectMany(result => result.Swept?.Keys ?? []).Distinct()];

    public string[] Heading => [.. _hasCases ? (string[])["case"] : [], .. _swept];

    /// <summary>Returns the indexes of the text columns: the topology, and the case name if there is one.</summary>
    /// <param name="first">The index of the first column that this class adds.</param>
    public HashSet<int> TextColumnIndexes(int first) => _hasCases ? [1, first] : [1];

    public string[] Of(SimulationResult result) =>
        [.. _hasCases ? (string[])[result.Case ?? ""] : [], .. _swept.Select(name => result.Swept?.GetValueOrDefault(name) ?? "")];
}
