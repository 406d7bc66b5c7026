using System.Diagnostics;
using HyperToken.Benchmarks.CutOff;
using HyperToken.Benchmarks.Publishing;

namespace HyperToken.Benchmarks.Backplanes;

/// <summary>Compares a HyperToken backplane with the Redis backplane, with each node in a process of its own.</summary>
/// <param name="Name">The benchmark's name on the command line.</param>
/// <param name="Unit">The unit of its throughput.</param>
/// <param name="CutColumns">
/// The names of the counts after a partition. The first counts missed messages, and the first two must be zero.
/// </param>
internal sealed record BackplaneRun(string Name, string Unit, string[] CutColumns)
{
    public static readonly BackplaneRun Caches = new("caches", "invalidations", ["missed", "stale entries", "valid entries dropped"]);
    public static readonly BackplaneRun SignalR = new("signalr", "deliveries", ["missed", "repeated", "calls that failed"]);

    public static readonly Contender Redis = new("redis", "Redis");
    public static readonly Contender Remote = new("remote", "Akka.Remote", Redis);
    public static readonly Contender Direct = new("direct", "direct links", Redis);
    public static readonly IReadOnlyList<Contender> Systems = [Redis, Remote, Direct];

    private const int DefaultRounds = 5;
    private const int Seconds = 2;
    private const int WarmUpSeconds = 6;
    private const int CutSteps = 100;
    private const int MessagesPerStep = BackplaneProcess.CutMessages / CutSteps;
    private const int CrossingMessages = 2 * (BackplaneFleet.Nodes - 1) * BackplaneProcess.CutMessages;

    private static readonly string[] Cases = ["awaited", "all", "delay"];
    private static readonly TimeSpan CutTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RepairTimeout = TimeSpan.FromSeconds(30);

    /// <returns>1 if one of our nodes has missed a message.</returns>
    public async Task<int> RunAsync(string[] args)
    {
        if (!CountArgument.TryRead(args, DefaultRounds, max: 100, out var rounds) || RedisServer.Program is null)
        {
            await Console.Error.WriteLineAsync($"{Name} [ROUNDS] takes 1 to 100 rounds, and needs redis-server on the PATH.");
            return 2;
        }

        var isComplete = await MeasureAsync(rounds);
        Console.WriteLine(Table.Line(["after a cut of 10 s", .. CutColumns, "last repair after, s"]));
        Console.WriteLine("|---|--:|--:|--:|--:|");
        await CutAsync(Redis);

        // Direct links are not tested here: they connect to the port that the node announces, and so bypass the proxies.
        return await CutAsync(Remote) && isComplete ? 0 : 1;
    }

    private async Task<bool> MeasureAsync(int rounds)
    {
        var (rates, delays) = (new Table($"{Unit} a second", moreIsBetter: true), new Table("latency, ms"));
        var fleets = Systems.Select(system => new BackplaneFleet(Name, system)).ToList();
        var isComplete = true;
        try
        {
            foreach (var fleet in fleets)
                await fleet.StartAsync(proxies: null);

            for (var round = 0; round <= rounds; round++)
            {
                await Console.Error.WriteLineAsync(round == 0 ? "warm-up" : $"round {round} of {rounds}");
                foreach (var (load, fleet) in Cases.SelectMany(_ => fleets, (load, each) => (load, each)))
                {
                    var command = $"publish {load} {(round == 0 ? WarmUpSeconds : Seconds)}";
                    var published = load == "all"
                        ? await fleet.AskAllAsync<Published>(command)
                        : [await fleet.First.AskAsync<Published>(command)];
                    double[] times = [.. (await fleet.AskAllAsync<double[]>("delays")).SelectMany(each => each).Order()];
                    if (published.Sum(each => each.Received.Sum(received => Math.Abs(each.Sent - received))) is > 0 and var wrong)
                    {
                        Console.WriteLine($"{fleet.System.Title}: {wrong} deliveries are missing or too many.");
                        isComplete &= fleet.System == Redis;
                    }

                    if (round == 0)
                        continue;

                    if (times is [])
                    {
                        rates.Add(load == "all" ? "all nodes send" : "one node sends", fleet.System, RateOf(published));
                        continue;
                    }

                    delays.Add("1,000 a second, median", fleet.System, times[times.Length / 2]);
                    delays.Add("1,000 a second, 99th percentile", fleet.System, times[times.Length * 99 / 100]);
                }
            }
        }
        finally
        {
            fleets.ForEach(fleet => fleet.Dispose());
        }

        Console.WriteLine(string.Join('\n', [.. rates.Markdown(Systems), "", .. delays.Markdown(Systems), ""]));
        return isComplete;
    }

    private static double RateOf(Published[] published) => published.Sum(each => each.Received.Sum())
        / Stopwatch.GetElapsedTime(published.Min(each => each.Began), published.Max(each => each.Ended)).TotalSeconds;

    /// <summary>Cuts one node off while all nodes send, and prints a row. Returns whether all messages arrived.</summary>
    private async Task<bool> CutAsync(Contender system)
    {
        await using var proxies = new TcpProxies();
        using var fleet = new BackplaneFleet(Name, system);
        await fleet.StartAsync(proxies);
        await fleet.AskAllAsync<object?>("before-cut");

        var heal = proxies.Cut();
        using var steps = new PeriodicTimer(CutTime / CutSteps);
        for (var step = 0; step < CutSteps; step++)
        {
            await fleet.AskAllAsync<object?>($"in-cut {step * MessagesPerStep} {MessagesPerStep}");
            await steps.WaitForNextTickAsync();
        }

        heal(false);
        var (since, missed, repairedAfter) = (Stopwatch.StartNew(), CrossingMessages, (TimeSpan?)null);
        int[] counts;
        do
        {
            await steps.WaitForNextTickAsync();
            var nodes = await fleet.AskAllAsync<int[]>("after-cut");
            counts = [.. CutColumns.Select((_, column) => nodes.Sum(node => node[column]))];
            if (counts[0] < missed)
                (missed, repairedAfter) = (counts[0], since.Elapsed);
        }
        while (missed > 0 && since.Elapsed < RepairTimeout);

        var cells = counts.Select(count => FormattableString.Invariant($"{count:#,0}"));
        Console.WriteLine(Table.Line([system.Title, .. cells, repairedAfter is { } time ? Table.Cell(time.TotalSeconds) : "–"]));
        return counts is [0, 0, _];
    }
}
