using HyperToken.Benchmarks.Publishing;

namespace HyperToken.Benchmarks.Claims;

/// <summary>Measures how many claims one peer stores at three keepers and finds there, in turns with <c>@libp2p/kad-dht</c>.</summary>
internal static class ClaimsRun
{
    public const int DefaultRounds = 5;

    private const int MaxRounds = 10, WarmUpRounds = 2, Seconds = 3;

    public static async Task<int> RunAsync(string[] args)
    {
        if (!CountArgument.TryRead(args, DefaultRounds, MaxRounds, out var rounds))
        {
            await Console.Error.WriteLineAsync($"claims takes the number of rounds, from 1 to {MaxRounds}.");
            return 2;
        }

        Console.WriteLine($"{Load.Callers} calls at once, in {rounds} rounds of {Seconds} s. Every call has reached all keepers.\n");
        await PrintAsync(MeasureAsync(rounds));
        return 0;
    }

    public static async Task PrintAsync(IAsyncEnumerable<Ratio> ratios, string rival = "kad-dht")
    {
        Console.WriteLine($"| figure | {rival} | HyperToken | ratio | worst round |\n|---|--:|--:|--:|--:|");
        await foreach (var ratio in ratios)
        {
            double?[] figures = [ratio.Theirs, ratio.Ours, ratio.Median, ratio.Worst];
            Console.WriteLine(Table.Line([ratio.Name, .. figures.Select(Table.Cell)]));
        }
    }

    /// <summary>Runs at most <see cref="MaxRounds"/> rounds, because more would fill a keeper without a file.</summary>
    public static async IAsyncEnumerable<Ratio> MeasureAsync(int rounds)
    {
        await Libp2pRival.InstallAsync();
        foreach (var (hasFiles, store) in new[] { (false, "in memory"), (true, "with files") })
        {
            using ClaimFleet theirs = new(hasFiles), ours = new(hasFiles);
            await Task.WhenAll(theirs.StartRivalAsync(), ours.StartAsync());
            List<(double, double)> claims = [], finds = [];
            while (claims.Count < WarmUpRounds + Math.Min(rounds, MaxRounds))
            {
                claims.Add((await theirs.MeasureAsync("claim", Seconds), await ours.MeasureAsync("claim", Seconds)));
                finds.Add((await theirs.MeasureAsync("find", Seconds), await ours.MeasureAsync("find", Seconds)));
            }

            yield return new Ratio($"claims a second, {store}", MoreIsBetter: true, claims[WarmUpRounds..]);
            yield return new Ratio($"finds a second, {store}", MoreIsBetter: true, finds[WarmUpRounds..]);
        }
    }
}
