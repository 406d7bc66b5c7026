using HyperToken.Benchmarks.Publishing;
using HyperToken.Simulation.Upkeep;

namespace HyperToken.Benchmarks.Upkeep;

/// <summary>Prints what an idle peer, a quiet network and a join cost, by kind of frame.</summary>
internal static class UpkeepReport
{
    public const int DefaultPeers = 1000;

    /// <summary>The heading of the first column of the totals, by which they are found in RESULTS.md.</summary>
    public const string Title = "upkeep";

    public static IEnumerable<UpkeepCosts> Measure(int joiningPeers)
    {
        yield return UpkeepRun.IdleLeaf();
        yield return UpkeepRun.IdleLeafBehindNat();
        yield return UpkeepRun.IdleServer();
        yield return UpkeepRun.QuietNetwork();
        yield return UpkeepRun.YoungQuietNetwork();
        yield return UpkeepRun.Join(joiningPeers);
    }

    public static string RowOf(UpkeepCosts costs) => $"{costs.Name}, {costs.Unit}";

    public static int Run(string[] args)
    {
        var peers = DefaultPeers;
        if (args is not [] && !(args is [var text] && int.TryParse(text, out peers) && peers is >= 2 and <= 100_000))
        {
            Console.Error.WriteLine("upkeep [PEERS]   (PEERS: 2 to 100000)");
            return 2;
        }

        List<UpkeepCosts> all = [];
        foreach (var costs in Measure(peers))
        {
            all.Add(costs);
            PrintTable(RowOf(costs), costs.ByKind.OrderByDescending(each => each.Value.Bytes).Select(each => (each.Key, each.Value)));
            if (costs.Events is { } events)
                Console.WriteLine($"\nThe simulator has processed {Table.Cell(events)} events for each peer.");
        }

        PrintTable(Title, all.Select(costs => (RowOf(costs), costs.Total)));
        return 0;
    }

    private static void PrintTable(string title, IEnumerable<(string Name, WireCost Cost)> rows)
    {
        Console.WriteLine($"\n{Table.Line([title, "frames", "packets", "bytes"])}\n|---|--:|--:|--:|");
        foreach (var (name, cost) in rows)
            Console.WriteLine(Table.Line([name, Table.Cell(cost.Count), Table.Cell(cost.Packets), Table.Cell(cost.Bytes)]));
    }
}
