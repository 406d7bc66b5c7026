using System.Text.Json;
using HyperToken.Benchmarks.Channels;
using HyperToken.Benchmarks.Claims;
using HyperToken.Benchmarks.Cluster;
using HyperToken.Benchmarks.Orders;
using HyperToken.Benchmarks.Overload;
using HyperToken.Benchmarks.Publishing;
using HyperToken.Benchmarks.Requests;
using HyperToken.Benchmarks.Shell;
using HyperToken.Benchmarks.Steady;
using HyperToken.Benchmarks.Upkeep;

namespace HyperToken.Benchmarks;

/// <summary>Measures the main ratios of RESULTS.md again and says which have moved, so that no change costs speed unseen.</summary>
internal static class MainRatios
{
    private const string Usage =
        "ratios [CHECKOUT] [OPTIONS of publish]   (a checkout of bb3fb8d; build both with: dotnet build -c Release)";

    private const int Rounds = 2;

    /// <summary>Runs of the same build differ by less than this factor.</summary>
    private const double Noise = 1.5;

    /// <summary>Any change of the protocol draws other random numbers, which moves the bytes of upkeep by less than this factor.</summary>
    private const double UpkeepTolerance = 1.1;

    /// <returns>1 if a message was lost, or if a ratio has become worse or is missing in RESULTS.md.</returns>
    public static async Task<int> RunAsync(string[] args)
    {
        var own = Comparison.OwnCheckout();
        var released = args is [var first, ..] && !first.StartsWith("--", StringComparison.Ordinal) ? first : null;
        if (PublishOptions.Read(args.AsSpan(released is null ? 0 : 1)) is not { } options
            || (released is not null && !(IsBuilt(released) && IsBuilt(own))))
        {
            await Console.Error.WriteLineAsync($"{Usage}\n{PublishOptions.Usage}");
            return 2;
        }

        var results = new RecordedFigures(await File.ReadAllLinesAsync(Path.Combine(own, "tests", "HyperToken.Benchmarks", "RESULTS.md")));
        var report = await PublishRun.MeasureAsync(options);
        report.Print();
        var orders = await OrdersAsync(options).ToListAsync();
        orders.ForEach(each => each.Print());

        var isFine = report.Faults is [] && orders.All(each => each.Faults is []);
        Console.WriteLine("\n| figure | the other | HyperToken | ratio | worst round | in RESULTS.md | |\n|---|--:|--:|--:|--:|--:|---|");
        foreach (var pairing in Pairing.Among(report.Systems))
        {
            var column = pairing.Title;
            foreach (var (table, ratio) in report.Tables.Where(table => table.IsMain).SelectMany(table => table.RatiosOf(pairing), Pair))
                isFine &= Judge(ratio with { Name = $"{column}, {table}: {ratio.Name}" }, results.Find(table, ratio.Name, column));
        }

        foreach (var ratio in orders.SelectMany(each => each.Ratios))
            isFine &= Judge(ratio, results.Find("figure", ratio.Name, "ratio"));

        await foreach (var ratio in InOneProcessAsync(options.Rounds).Concat(ClaimsRun.MeasureAsync(options.Rounds)))
            isFine &= Judge(ratio, results.Find("figure", ratio.Name, "ratio"));

        await foreach (var ratio in RecordsRun.MeasureAsync(options.Rounds).Concat(RequestsRun.MeasureAsync(options.Rounds)))
            isFine &= Judge(ratio, results.Find("figure", ratio.Name, "ratio"));

        await foreach (var ratio in ChannelsRun.MeasureAsync(options.Rounds).Concat(ShellRun.MeasureAsync(options.Rounds)))
            isFine &= Judge(ratio, results.Find("figure", ratio.Name, "ratio"));

        var start = await KeeperRun.MeasureStartAsync();
        isFine &= Judge(start, results.Find("figure", start.Name, "ratio"));

        foreach (var costs in UpkeepReport.Measure(UpkeepReport.DefaultPeers))
            isFine &= JudgeUpkeep(UpkeepReport.RowOf(costs), costs.Total.Bytes, results);

        foreach (var (ratio, baseline) in released is null ? [] : await BesideReleasedAsync(released, own))
            isFine &= Judge(ratio, baseline);

        return isFine ? 0 : 1;

        static (string, Ratio) Pair(Table table, Ratio ratio) => (table.Title, ratio);
    }

    /// <summary>Prints the row of a ratio, and returns whether it is at least as good as the recorded one.</summary>
    private static bool Judge(Ratio ratio, double? recorded)
    {
        var gain = ratio.MoreIsBetter ? ratio.Median / recorded : recorded / ratio.Median;
        double?[] figures = [ratio.Theirs, ratio.Ours, ratio.Median, ratio.Worst, recorded];
        Console.WriteLine(Table.Line([ratio.Name, .. figures.Select(Table.Cell), VerdictOf(gain, Noise)]));
        return gain >= 1 / Noise;
    }

    /// <summary>These bytes are simulated, so they have no noise and need no other system beside them.</summary>
    private static bool JudgeUpkeep(string row, double bytes, RecordedFigures results)
    {
        var recorded = results.Find(UpkeepReport.Title, row, "bytes");
        var gain = recorded / bytes;
        double?[] figures = [null, bytes, null, null, recorded];
        Console.WriteLine(Table.Line([$"{row}: bytes", .. figures.Select(Table.Cell), VerdictOf(gain, UpkeepTolerance)]));
        return gain >= 1 / UpkeepTolerance;
    }

    private static string VerdictOf(double? gain, double tolerance) =>
        gain is null ? "MISSING" : gain < 1 / tolerance ? "WORSE" : gain > tolerance ? "better" : "holds";

    /// <summary>Each system takes a minute or two, so only those run that a ratio needs. All of these ratios need NATS.</summary>
    private static async IAsyncEnumerable<OrdersReport> OrdersAsync(PublishOptions given)
    {
        if (!given.Systems.Contains(Contender.Nats) || NatsServer.Find(given.NatsServer) is not { } server)
            yield break;

        var options = new OrdersOptions { Rounds = given.Rounds, WarmUp = given.WarmUp, Hocon = given.Hocon, NatsServer = server };
        OrderSystem[] inMemory = [OrderSystem.Memory, OrderSystem.JetStream3InMemory];
        OrderSystem[] withFiles = [OrderSystem.Files, OrderSystem.JetStream3];
        yield return await OrdersRun.MeasureAsync(
            options with { Systems = [OrderSystem.Plain, OrderSystem.JetStream1, .. inMemory, .. withFiles] });
        yield return await OrdersRun.MeasureAsync(options with { Systems = withFiles, Nodes = 9 });
    }

    /// <summary>Twenty nodes are too many for a process each.</summary>
    private static IAsyncEnumerable<Ratio> InOneProcessAsync(int rounds) => ClusterRun
        .MeasureAsync(ClusterOptions.Read(["--nodes", "20", "--in-flight", "64", "--rounds", $"{rounds}"])!)
        .Where(row => row.IsMain)
        .Select(row => row.Ratio with { Name = $"{row.Nodes} nodes, {row.InFlight} in flight, {row.Ratio.Name}" });

    /// <summary>These baselines are not in RESULTS.md, which describes only the current code.</summary>
    private static async Task<(Ratio Ratio, double Baseline)[]> BesideReleasedAsync(string released, string own)
    {
        List<(double, double)> one = [], all = [], overload = [];
        for (var round = 0; round < Rounds; round++)
        {
            var (theirs, ours) = (await SteadyAsync(released), await SteadyAsync(own));
            one.Add((theirs[0], ours[0]));
            all.Add((theirs[1], ours[1]));
            overload.Add((await OverloadAsync(released), await OverloadAsync(own)));
        }

        return
        [
            (new Ratio("steady, one: µs of CPU time a delivery", MoreIsBetter: false, one), 0.79),
            (new Ratio("steady, all: µs of CPU time a delivery", MoreIsBetter: false, all), 1.09),
            (new Ratio("overload: deliveries a second", MoreIsBetter: true, overload), 23.29),
        ];
    }

    private static ValueTask<double[]> SteadyAsync(string checkout) =>
        SteadyRun.MeasureAsync(ProgramOf(checkout)!, signatures: "on", count: 5, rate: 1_000, seconds: 5)
            .Select(result => result.Missing == 0
                ? result.Micros
                : throw new InvalidOperationException($"{checkout} has lost {result.Missing} deliveries."))
            .ToArrayAsync();

    /// <summary>
    /// The last load counts, because the others also compile the code. With 256 calls at once, bb3fb8d refuses some as busy. The program
    /// fails if a message is missing or comes twice.
    /// </summary>
    private static async Task<double> OverloadAsync(string checkout)
    {
        using var process = Comparison.Start(
            BenchmarksOf(checkout)!, "overload", "--json", "--rounds", "1", "--messages", "300", "--calls", "16,16,16");
        var json = await process.StandardOutput.ReadToEndAsync();
        await Comparison.EndAsync(process);
        return JsonSerializer.Deserialize<OverloadResult[]>(json, JsonSerializerOptions.Web)!.Last(result =>
            result.Name == "HyperToken, 16").DeliveriesPerSecond;
    }

    private static bool IsBuilt(string checkout) => ProgramOf(checkout) is not null && BenchmarksOf(checkout) is not null;

    private static string? ProgramOf(string checkout) => Comparison.Find(checkout, "HyperToken.Node", "hypertoken.dll");

    private static string? BenchmarksOf(string checkout) => Comparison.Find(checkout, "HyperToken.Benchmarks", "HyperToken.Benchmarks.dll");
}
