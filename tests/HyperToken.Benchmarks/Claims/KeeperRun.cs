using System.Diagnostics;
using static System.FormattableString;

namespace HyperToken.Benchmarks.Claims;

/// <summary>Measures what a large file of claims costs its keeper: CPU time at the start, and memory while it serves.</summary>
internal static class KeeperRun
{
    public const int DefaultClaims = 5_000_000;

    private const int MaxClaims = 20_000_000, ClaimsAtStart = 100_000, StartRounds = 5, LoadRounds = 3, Seconds = 5;

    public static async Task<int> RunAsync(string[] args)
    {
        if (!CountArgument.TryRead(args, DefaultClaims, MaxClaims, out var claims))
        {
            await Console.Error.WriteLineAsync($"keeper takes the number of claims, from 1 to {MaxClaims}.");
            return 2;
        }

        var start = await MeasureStartAsync();
        Console.WriteLine(Invariant($"{start.Name}: {start.Ours:0.00}, against {start.Theirs:0.00} with none; ratio {start.Median:0.00}"));
        await MeasureMemoryAsync(claims);
        return 0;
    }

    /// <summary>A start lasts until the keeper has given its first verdict, so it includes whatever it reads in the background.</summary>
    public static async Task<Ratio> MeasureStartAsync()
    {
        using KeeperFile empty = new(), filled = new();
        await empty.FillAsync(0);
        await filled.FillAsync(ClaimsAtStart);
        var rounds = new List<(double, double)>();
        while (rounds.Count < StartRounds)
            rounds.Add((await StartAsync(empty), await StartAsync(filled)));

        return new Ratio(Invariant($"s of CPU time to start with {ClaimsAtStart:#,0} claims"), MoreIsBetter: false, rounds);

        static async Task<double> StartAsync(KeeperFile file)
        {
            using var keeper = file.StartKeeper();
            using var author = new ChildProcess(ClaimAuthor.Verb, $"{file.Genuine}");
            await author.DoAsync($"join {await keeper.ReadAddressAsync()}");
            return keeper.CpuTime.TotalSeconds;
        }
    }

    private static async Task MeasureMemoryAsync(int claims)
    {
        using var file = new KeeperFile();
        await file.FillAsync(claims);
        Console.WriteLine(Invariant($"The file has {claims:#,0} claims in {file.Bytes >> 20:#,0} MiB."));

        var clock = Stopwatch.StartNew();
        using var keeper = file.StartKeeper();
        using var author = new ChildProcess(ClaimAuthor.Verb, $"{file.Genuine}");
        await author.DoAsync($"join {await keeper.ReadAddressAsync()}");
        Report($"first verdict after {clock.Elapsed.TotalSeconds:0.0} s, and {keeper.CpuTime.TotalSeconds:0.0} s of CPU time");
        for (var round = 0; round < LoadRounds; round++)
        {
            Report($"{await Load.MeasureAsync(author, "find", Seconds, keepers: 1):#,0} finds a second");
            Report($"{await Load.MeasureAsync(author, "claim", Seconds, keepers: 1):#,0} claims a second");
        }

        void Report(FormattableString step) => Console.WriteLine($"{Invariant(step)}; at most {keeper.PeakBytes >> 20} MiB so far");
    }
}
