using HyperToken.Benchmarks.Claims;

namespace HyperToken.Benchmarks.Requests;

/// <summary>Measures requests between two processes, in turns with streams of js-libp2p.</summary>
internal static class RequestsRun
{
    public const int DefaultRounds = 5;

    private const int MaxRounds = 100, WarmUpRounds = 2, Seconds = 2;

    private static readonly int[] Sizes = [256, 2_560];

    /// <summary>The rival's two ways to ask: the verb of each, and its name.</summary>
    private static readonly (string Verb, string Name)[] Ways = [("new", "a new stream for each"), ("open", "open streams")];

    public static async Task<int> RunAsync(string[] args)
    {
        if (!CountArgument.TryRead(args, DefaultRounds, MaxRounds, out var rounds))
        {
            await Console.Error.WriteLineAsync($"requests takes the number of rounds, from 1 to {MaxRounds}.");
            return 2;
        }

        Console.WriteLine($"Rates with {Load.Callers} requests at once, and delays with one, in {rounds} rounds of {Seconds} s.\n");
        await ClaimsRun.PrintAsync(MeasureAsync(rounds), rival: "js-libp2p");
        return 0;
    }

    public static async IAsyncEnumerable<Ratio> MeasureAsync(int rounds)
    {
        await Libp2pRival.InstallAsync();
        using ChildProcess theirAnswerer = StartRival(), theirs = StartRival();
        using ChildProcess ourAnswerer = new(RequestNode.Verb), ours = new(RequestNode.Verb);
        await Task.WhenAll(LinkAsync(theirs, theirAnswerer), LinkAsync(ours, ourAnswerer));
        foreach (var bytes in Sizes)
        {
            var rates = await InTurnsAsync(Load.Callers, bytes);
            var delays = await InTurnsAsync(callers: 1, bytes);
            foreach (var (way, (_, name)) in Ways.Index())
            {
                yield return new Ratio(
                    $"requests a second, {bytes} bytes, {name}",
                    MoreIsBetter: true,
                    [.. rates.Select(round => (round.Theirs[way].Rate, round.Ours.Rate))]);
                yield return new Ratio(
                    $"median ms of a request, {bytes} bytes, {name}",
                    MoreIsBetter: false,
                    [.. delays.Select(round => (round.Theirs[way].MedianMs, round.Ours.MedianMs))]);
            }
        }

        async Task<List<(Load[] Theirs, Load Ours)>> InTurnsAsync(int callers, int bytes)
        {
            List<(Load[], Load)> all = [];
            while (all.Count < WarmUpRounds + rounds)
            {
                List<Load> rival = [];
                foreach (var (verb, _) in Ways)
                    rival.Add(await Load.RunAsync(theirs, verb, Seconds, callers, keepers: 0, bytes));

                all.Add(([.. rival], await Load.RunAsync(ours, "ask", Seconds, callers, keepers: 0, bytes)));
            }

            return all[WarmUpRounds..];
        }
    }

    private static ChildProcess StartRival() => Libp2pRival.Start("requests.mjs");

    private static async Task LinkAsync(ChildProcess asker, ChildProcess answerer) =>
        await asker.DoAsync($"join {await answerer.AskAsync<string>("join")}");
}
