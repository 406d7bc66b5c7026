namespace HyperToken.Benchmarks.Claims;

/// <summary>Measures how fast one peer puts and gets records at three keepers with files, in turns with <c>@libp2p/kad-dht</c>.</summary>
internal static class RecordsRun
{
    public const int DefaultRounds = 5;

    private const int MaxRounds = 100, WarmUpRounds = 2, RateSeconds = 2, DelaySeconds = 1;

    /// <summary>A usual value, such as a profile, and ten times that.</summary>
    private static readonly int[] Sizes = [400, 4_000];

    public static async Task<int> RunAsync(string[] args)
    {
        if (!CountArgument.TryRead(args, DefaultRounds, MaxRounds, out var rounds))
        {
            await Console.Error.WriteLineAsync($"records takes the number of rounds, from 1 to {MaxRounds}.");
            return 2;
        }

        Console.WriteLine($"Rates with {Load.Callers} calls at once and delays with one, in {rounds} rounds.\n");
        await ClaimsRun.PrintAsync(MeasureAsync(rounds));
        return 0;
    }

    public static async IAsyncEnumerable<Ratio> MeasureAsync(int rounds)
    {
        await Libp2pRival.InstallAsync();
        using ClaimFleet theirs = new(hasFiles: true), ours = new(hasFiles: true);
        await Task.WhenAll(theirs.StartRivalAsync(), ours.StartAsync());
        foreach (var bytes in Sizes)
        {
            foreach (var verb in (string[])["put", "get"])
            {
                List<(double, double)> rates = [], delays = [];
                while (rates.Count < WarmUpRounds + rounds)
                {
                    rates.Add((await RateAsync(theirs), await RateAsync(ours)));
                    delays.Add((await DelayAsync(theirs), await DelayAsync(ours)));
                }

                yield return new Ratio($"{verb}s a second, {bytes} bytes", MoreIsBetter: true, rates[WarmUpRounds..]);
                yield return new Ratio($"median ms of a {verb}, {bytes} bytes", MoreIsBetter: false, delays[WarmUpRounds..]);

                async Task<double> RateAsync(ClaimFleet fleet) => (await fleet.RunAsync(verb, RateSeconds, Load.Callers, bytes)).Rate;

                async Task<double> DelayAsync(ClaimFleet fleet) => (await fleet.RunAsync(verb, DelaySeconds, callers: 1, bytes)).MedianMs;
            }
        }
    }
}
