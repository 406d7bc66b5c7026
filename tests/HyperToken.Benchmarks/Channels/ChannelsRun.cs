using HyperToken.Benchmarks.Claims;
using HyperToken.Benchmarks.Publishing;

namespace HyperToken.Benchmarks.Channels;

/// <summary>
/// Measures channels beside the topics of <c>@libp2p/gossipsub</c>. The systems run one after the other, because the bytes of both are
/// those of the machine's loopback: with upkeep, encryption, and the headers and acknowledgements of TCP.
/// </summary>
internal static class ChannelsRun
{
    public const int DefaultRounds = 3;

    private const int MaxRounds = 100, SettleSeconds = 5, WarmUpSeconds = 30, Seconds = 20;

    public static async Task<int> RunAsync(string[] args)
    {
        if (!CountArgument.TryRead(args, DefaultRounds, MaxRounds, out var rounds))
        {
            await Console.Error.WriteLineAsync($"channels takes the number of rounds, from 1 to {MaxRounds}.");
            return 2;
        }

        Console.WriteLine(
            $"{ChannelFleet.Peers} peers in {ChannelFleet.ProcessCount} processes, and {ChannelFleet.Topics} topics of "
            + $"{ChannelFleet.MembersPerTopic} with a move of {ChannelFleet.MoveBytes} bytes a second, in {rounds} rounds of {Seconds} s.\n"
            + "Other programs must not use loopback meanwhile.\n");
        var results = await PlayBothAsync(rounds);
        Ratio[] ratios =
        [
            .. MainRatiosOf(results),
            RatioOf("median ms of a move", results, round => round.Percentile(50)),
            RatioOf("packets for a delivery", results, round => round.Costs.Packets),
            RatioOf("µs of CPU time for a delivery", results, round => round.CpuMicros),
        ];
        await ClaimsRun.PrintAsync(ratios.ToAsyncEnumerable(), rival: "gossipsub");
        PrintFrames([.. results.Select(round => round.Ours)]);
        return 0;
    }

    public static async IAsyncEnumerable<Ratio> MeasureAsync(int rounds)
    {
        foreach (var ratio in MainRatiosOf(await PlayBothAsync(rounds)))
            yield return ratio;
    }

    private static Ratio[] MainRatiosOf((ChannelRound Theirs, ChannelRound Ours)[] results) =>
    [
        RatioOf("bytes for a delivery in a channel", results, round => round.Costs.WireBytes),
        RatioOf("p99 ms of a move in a channel", results, round => round.Percentile(99)),
    ];

    private static Ratio RatioOf(string name, (ChannelRound Theirs, ChannelRound Ours)[] results, Func<ChannelRound, double> read) =>
        new(name, MoreIsBetter: false, [.. results.Select(round => (read(round.Theirs), read(round.Ours)))]);

    private static async Task<(ChannelRound Theirs, ChannelRound Ours)[]> PlayBothAsync(int rounds)
    {
        await Libp2pRival.InstallAsync();
        var ours = await PlayAsync(() => new ChildProcess(ChannelNode.Verb), dialsMembers: false, rounds);
        var theirs = await PlayAsync(() => Libp2pRival.Start("gossipsub.mjs"), dialsMembers: true, rounds);
        return [.. theirs.Zip(ours)];
    }

    private static async Task<List<ChannelRound>> PlayAsync(Func<ChildProcess> start, bool dialsMembers, int rounds)
    {
        using var fleet = new ChannelFleet(start);
        await fleet.StartAsync(dialsMembers);

        // gossipsub has no call that completes when its peers know each other's topics.
        await Task.Delay(TimeSpan.FromSeconds(SettleSeconds));
        await fleet.PlayAsync(WarmUpSeconds);
        List<ChannelRound> played = [];
        while (played.Count < rounds)
            played.Add(await fleet.PlayAsync(Seconds));

        return played;
    }

    private static void PrintFrames(ChannelRound[] rounds)
    {
        double deliveries = rounds.Sum(round => round.DelaysMs.Length);
        var kinds = rounds.SelectMany(round => round.Frames)
            .AggregateBy(each => each.Key, default(FrameCost), (sum, each) => sum + each.Value)
            .OrderByDescending(kind => kind.Value.Bytes)
            .ToArray();
        Console.WriteLine("\n| HyperToken, for a delivery | frames | bytes |\n|---|--:|--:|");
        foreach (var (kind, cost) in kinds)
            Console.WriteLine(Table.Line([kind, Table.Cell(cost.Count / deliveries), Table.Cell(cost.Bytes / deliveries)]));

        var rest = rounds.Average(round => round.Costs.WireBytes) - (kinds.Sum(kind => kind.Value.Bytes) / deliveries);
        Console.WriteLine(Table.Line(["handshakes, TLS, TCP and IP", "", Table.Cell(rest)]));
    }
}
