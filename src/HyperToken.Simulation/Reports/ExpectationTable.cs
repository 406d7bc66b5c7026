using System.Globalization;
using HyperToken.Overlay.Strategy;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Results;

namespace HyperToken.Simulation.Reports;

/// <summary>
/// Compares measured results with those that the original design (docs/explanation/original-design.md) expects, and explains the
/// differences.
/// </summary>
internal static class ExpectationTable
{
    /// <summary>The relative difference up to which a result counts as matching the estimate.</summary>
    private const double Tolerance = 0.2;

    /// <param name="results">Results of networks that the expectations apply to; see <see cref="DesignEstimate.Covers"/>.</param>
    /// <returns>The table of expectations for these network sizes, or null if there are none.</returns>
    public static string? Format(IReadOnlyList<SimulationResult> results)
    {
        var complete = results.Where(result => !result.IsPartial && result.MessagesPerPeer is not null).ToList();
        var measured = DesignEstimate.All
            .Select(expected => (expected, complete.Find(result => result.Peers == expected.Peers && result.Topology == expected.Topology)))
            .ToList();
        if (measured.All(row => row.Item2 is null))
            return null;

        var table = new TextTable("peers", "topology", "connections", "expected", "messages/peer", "expected", "p99 ms", "expected")
        {
            LeftAligned = new HashSet<int> { 1 },
        };
        var reasons = new List<string>();
        foreach (var (expected, result) in measured)
        {
            if (result is not null)
                Add(table, reasons, expected, result);
        }

        var why = string.Concat(reasons.Distinct().Select(reason => $"  {reason}\n"));
        return why.Length == 0 ? table.ToString() : $"{table}Why they differ:\n{why}";
    }

    private static void Add(TextTable table, List<string> reasons, DesignEstimate expected, SimulationResult result)
    {
        table.Add(
            $"{expected.Peers}",
            FigureText.TopologyAndPlan(result),
            FigureText.Tenths(result.Connections.Avg),
            expected.Connections,
            FigureText.Hundredths(result.MessagesPerPeer),
            expected.Messages,
            FigureText.Whole(result.LatencyMs?.P99),
            expected.P99);

        var isTree = result.Plan is BroadcastPlan.Tree or BroadcastPlan.Supernode;
        reasons.AddRange(
            Reason(result.Connections.Avg, expected.Connections, DifferenceReasons.MoreConnections, DifferenceReasons.FewerConnections));
        reasons.AddRange(Reason(
            result.MessagesPerPeer,
            expected.Messages,
            DifferenceReasons.MoreMessages,
            isTree ? DifferenceReasons.FewerMessagesOfTree : DifferenceReasons.FewerMessages));
        reasons.AddRange(Reason(
            result.LatencyMs?.P99,
            expected.P99,
            DifferenceReasons.MoreLatency,
            isTree ? DifferenceReasons.LessLatencyOfTree : DifferenceReasons.LessLatency));
        if (result is { Plan: BroadcastPlan.Supernode, Hops: not null })
            reasons.Add(DifferenceReasons.LatencyOfHops(result, Number(expected.P99)));
    }

    private static IEnumerable<string> Reason(double? measured, string expected, string more, string fewer)
    {
        var about = Number(expected);
        if (measured is { } figure && Math.Abs(figure - about) > Tolerance * about)
            yield return figure > about ? more : fewer;
    }

    private static double Number(string expected) => double.Parse(expected.TrimStart('~'), CultureInfo.InvariantCulture);
}

/// <summary>A row of the original design's table of expected results.</summary>
/// <param name="Peers">The number of peers.</param>
/// <param name="Topology">The topology of the network.</param>
/// <param name="Connections">The average number of links per peer.</param>
/// <param name="Messages">The number of messages per peer.</param>
/// <param name="P99">The 99th percentile of the latency in milliseconds.</param>
internal sealed record DesignEstimate(int Peers, Topology Topology, string Connections, string Messages, string P99)
{
    /// <summary>All rows, in the order and wording of the original design.</summary>
    public static readonly IReadOnlyList<DesignEstimate> All =
    [
        new(100, Topology.Naive, "99", "99", "~100"),
        new(100, Topology.Kademlia, "~60", "~20", "~200"),
        new(100, Topology.Supernode, "~13", "~12", "~150"),
        new(1_000, Topology.Kademlia, "~140", "~20", "~400"),
        new(1_000, Topology.Supernode, "~35", "~32", "~200"),
        new(10_000, Topology.Kademlia, "~200", "~20", "~600"),
        new(10_000, Topology.Supernode, "~104", "~102", "~300"),
    ];

    /// <summary>
    /// Whether the expectations apply to a simulation: it must use the original design's latencies and parameters, lose at most one frame
    /// in a hundred, and have none of the faults listed here.
    /// </summary>
    public static bool Covers(SimulationOptions options) =>
        options.Latency == LatencyOptions.Default
        && options is { Loss: <= 0.01, Bandwidth: null, K: 20, EffectiveFanOut: 20, TimeToLive: >= 10 }
        && options is { HasFirewalls: false, Sleep: null }
        && options
            is { EffectiveCrashShare: 0, Holes: 0, Partition: null, Churn: null, ChurnTrace: null, SlowPeers: null, SlowLines: null };
}

/// <summary>The possible reasons why a measured figure differs from the expected one.</summary>
internal static class DifferenceReasons
{
    public const string MoreConnections =
        "more connections: each link counts at both ends. A peer has links to its own contacts and to peers that have it in their tables.";

    public const string FewerConnections =
        "fewer connections: only links in use are counted. The original design counted the capacity of the tables.";

    public const string MoreMessages =
        "more messages: every frame that a peer sends is counted, including forwarded, lost and control frames. "
        + "The original design counted only what publishers send.";

    public const string FewerMessages =
        "fewer messages: a peer forwards a broadcast only once, and not back to its sender.";

    public const string FewerMessagesOfTree =
        "fewer messages: the tree plan sends each peer one copy, which the peer acknowledges. The original design sends about 20.";

    public const string MoreLatency =
        "longer p99: it includes paths of several links and frames that were sent again. The original design only estimated it.";

    public const string LessLatency =
        "shorter p99: the first of many copies counts, which takes the fastest path. "
        + "The original design added up the hops of a single path.";

    public const string LessLatencyOfTree =
        "shorter p99: the tree plan picks a nearby contact for each subtree. The original design only estimated the figure.";

    /// <summary>Compares the expected latency with the <see cref="PathLatency"/> for the measured number of hops.</summary>
    public static string LatencyOfHops(SimulationResult result, double expectedP99) => string.Create(
        CultureInfo.InvariantCulture,
        $"p99 of {result.Topology.ToString().ToLowerInvariant()} with {result.Peers} peers: a copy makes {result.Hops!.Avg:0.0} hops. That "
        + $"many random links of 10 to 100 ms take {PathLatency.MeanOf(result.Hops.Avg):0} ms on average and "
        + $"{PathLatency.P99Of(result.Hops.Avg):0} ms at the 99th percentile. "
        + $"The expected {expectedP99:0} ms are enough for {PathLatency.LinksWithin(expectedP99):0.0} links.");
}

/// <summary>
/// The total latency of several links in a row. Each link takes 10 to 100 ms at random, as in the original design: 55 ms on
/// average, with a standard deviation of 90 / √12 ms. The sum is nearly normally distributed from three links on.
/// </summary>
internal static class PathLatency
{
    private const double Mean = 55;
    private const double Deviation = 25.98;

    /// <summary>The 99th percentile of the standard normal distribution.</summary>
    private const double At99 = 2.326;

    /// <summary>Returns the average in milliseconds.</summary>
    public static double MeanOf(double links) => links * Mean;

    /// <summary>Returns the 99th percentile in milliseconds.</summary>
    public static double P99Of(double links) => MeanOf(links) + (At99 * Deviation * Math.Sqrt(links));

    /// <summary>Returns the number of links that have this 99th percentile.</summary>
    public static double LinksWithin(double p99)
    {
        // Solve Mean × n + b × √n = p99 for √n.
        const double b = At99 * Deviation;
        var root = (Math.Sqrt((b * b) + (4 * Mean * p99)) - b) / (2 * Mean);
        return root * root;
    }
}
