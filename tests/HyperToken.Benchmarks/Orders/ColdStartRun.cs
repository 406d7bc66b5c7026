using System.IO.Compression;
using System.Runtime.InteropServices;
using HyperToken.Benchmarks.Claims;
using HyperToken.Benchmarks.Publishing;

namespace HyperToken.Benchmarks.Orders;

/// <summary>
/// Measures README's example right after its start, with .NET's default settings: with the libraries of our packages, and with those of
/// another checkout.
/// </summary>
internal static class ColdStartRun
{
    private const int Rounds = 3;
    private const string ProgramName = "HyperToken.Benchmarks.dll";

    private static readonly TimeSpan Time = TimeSpan.FromSeconds(10);

    public static async Task<int> RunAsync(string packages, string checkout)
    {
        if (!Directory.Exists(packages) || Comparison.Find(checkout, "HyperToken.Benchmarks", ProgramName) is not { } other)
        {
            await Console.Error.WriteLineAsync("cold-start takes the folder of this checkout's packages, and another, built checkout.");
            return 2;
        }

        var folder = Directory.CreateTempSubdirectory("hypertoken-cold-start");
        try
        {
            Install(packages, folder.FullName);
            await ClaimsRun.PrintAsync(CompareAsync(other, Path.Combine(folder.FullName, ProgramName)), rival: "the other");
            return 0;
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <summary>Copies this program, with the precompiled libraries that a service would take from the packages.</summary>
    private static void Install(string packages, string folder)
    {
        foreach (var file in Directory.EnumerateFiles(AppContext.BaseDirectory, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(folder, Path.GetRelativePath(AppContext.BaseDirectory, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }

        var precompiled = $"runtimes/{RuntimeInformation.RuntimeIdentifier}/lib/";
        foreach (var file in Directory.EnumerateFiles(packages, "HyperToken.*.nupkg"))
        {
            using var package = ZipFile.OpenRead(file);
            foreach (var library in package.Entries.Where(entry => entry.FullName.StartsWith(precompiled, StringComparison.Ordinal)))
                library.ExtractToFile(Path.Combine(folder, library.Name), overwrite: true);
        }
    }

    private static async IAsyncEnumerable<Ratio> CompareAsync(string other, string own)
    {
        List<(double, double)> cpu = [], median = [], p99 = [];
        while (cpu.Count < Rounds)
        {
            var theirs = await MeasureAsync(other);
            var ours = await MeasureAsync(own);
            cpu.Add((theirs.CpuBefore.TotalSeconds, ours.CpuBefore.TotalSeconds));
            median.Add((theirs.Load.MedianDelay, ours.Load.MedianDelay));
            p99.Add((theirs.Load.P99Delay, ours.Load.P99Delay));
        }

        yield return new Ratio("s of CPU time before the load", MoreIsBetter: false, cpu);
        yield return new Ratio("median ms of the first orders", MoreIsBetter: false, median);
        yield return new Ratio("p99 ms of the first orders", MoreIsBetter: false, p99);
    }

    private static async Task<(TimeSpan CpuBefore, OrderFigures Load)> MeasureAsync(string program)
    {
        var options = new OrdersOptions();
        using var fleet = new OrdersFleet(options.Nodes) { Program = program, Runtime = Fleet.RuntimeDefaults };
        await fleet.StartAsync(OrderSystem.Files, natsServer: null, options);
        await Task.Delay(OrdersFleet.SettlingTime + Time);
        var before = await fleet.UsageAsync();
        return (before.CpuTime, await fleet.SteadyAsync(Time));
    }
}
