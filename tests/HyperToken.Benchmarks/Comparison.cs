using System.Diagnostics;
using System.Globalization;
using System.Text.Json;

namespace HyperToken.Benchmarks;

/// <summary>
/// Compares this build with another one. The builds alternate, so that background load affects both. Each measurement runs in its own
/// process.
/// </summary>
internal static class Comparison
{
    public const int DefaultRounds = 3;
    public const string Usage = "compare CHECKOUT [ROUNDS]   (another checkout of this repository, built with: dotnet build -c Release)";

    private const string Lines = "warm up\n/lookup random 2000\n/lookup random 2000\ngoodbye\n";

    /// <summary>The compared figures, in the order in which they are measured.</summary>
    private static readonly (string Name, bool MoreIsBetter)[] Figures =
    [
        ("2,000 peers join, s", false),
        ("2,000 lookups, s", false),
        ("memory of 2,000 peers at its peak, MiB", false),
        ("deliveries a second, 1,000 peers", true),
        ("processor time a delivery, µs", false),
        ("live memory of 1,000 peers after it, MiB", false),
    ];

    public static async Task<int> RunAsync(string[] args)
    {
        if (args is not [var checkout, ..] || !CountArgument.TryRead(args[1..], DefaultRounds, 100, out var rounds))
            return Fail(Usage);

        var builds = new[] { checkout, OwnCheckout() };
        foreach (var build in builds)
        {
            if (Find(build, "HyperToken.Node", "hypertoken.dll") is null
                || Find(build, "HyperToken.Benchmarks", "HyperToken.Benchmarks.dll") is null)
                return Fail($"{build}: first, dotnet build HyperToken.Akka.sln -c Release");
        }

        var results = builds.Select(_ => new List<double[]>()).ToArray();
        for (var round = 1; round <= rounds; round++)
        {
            await Console.Error.WriteLineAsync($"round {round} of {rounds}");
            for (var i = 0; i < builds.Length; i++)
                results[i].Add([.. await UpAsync(builds[i]), .. await LiveAsync(builds[i])]);
        }

        Print(results, rounds);
        return 0;
    }

    private static void Print(List<double[]>[] results, int rounds)
    {
        Console.WriteLine(
            $"Medians of {rounds} rounds, {Environment.ProcessorCount} cores. A speed above 1 means that this build is the better one.");
        Console.WriteLine();
        Console.WriteLine("| figure | other build | this build | speed | lowest to highest |");
        Console.WriteLine("| --- | --: | --: | --: | --: |");
        for (var i = 0; i < Figures.Length; i++)
        {
            var (name, moreIsBetter) = Figures[i];
            var (other, own) = (results[0].Select(figures => figures[i]).ToArray(), results[1].Select(figures => figures[i]).ToArray());
            var ratios = other.Zip(own, (theirs, ours) => moreIsBetter ? ours / theirs : theirs / ours).ToArray();
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"| {name} | {Ratio.MedianOf(other):#,0.##} | {Ratio.MedianOf(own):#,0.##} | {Ratio.MedianOf(ratios):0.00} | "
                + $"{ratios.Min():0.00} to {ratios.Max():0.00} |"));
        }
    }

    /// <summary>Only the second batch of lookups counts, because the first includes JIT compilation.</summary>
    private static async Task<double[]> UpAsync(string build)
    {
        using var process = Start(Find(build, "HyperToken.Node", "hypertoken.dll")!, "up", "--peers", "2000", "--seed", "1", "--json");
        await process.StandardInput.WriteAsync(Lines);
        var (joined, lookups, peak) = (0.0, 0.0, 0.0);
        while (await process.StandardOutput.ReadLineAsync() is { } line)
        {
            using var json = JsonDocument.Parse(line);
            var notification = json.RootElement;
            switch (notification.GetProperty("event").GetString())
            {
                case "ready":
                    joined = notification.GetProperty("joinSeconds").GetDouble();
                    break;
                case "lookup":
                    lookups = notification.GetProperty("seconds").GetDouble();
                    break;
                case "broadcast" when lookups > 0:
                    process.Refresh();
                    peak = process.PeakWorkingSet64 / 1048576.0;
                    process.StandardInput.Close();
                    break;
            }
        }

        await EndAsync(process);
        return [joined, lookups, peak];
    }

    private static async Task<double[]> LiveAsync(string build)
    {
        using var process = Start(
            Find(build, "HyperToken.Benchmarks", "HyperToken.Benchmarks.dll")!, "live", "--json", "--seconds", "20", "--warm-up", "20");
        process.StandardInput.Close();
        using var json = JsonDocument.Parse(await process.StandardOutput.ReadToEndAsync());
        await EndAsync(process);
        return [.. new[] { "deliveriesPerSecond", "cpuMicrosPerDelivery", "liveMiBAfter" }.Select(name =>
            json.RootElement.GetProperty(name).GetDouble())];
    }

    public static Process Start(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo("dotnet", [program, .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            // Both programs use the server GC, as `hypertoken` does, because many peers share one process.
            Environment = { ["DOTNET_gcServer"] = "1" },
        };
        return Process.Start(start)!;
    }

    public static async Task EndAsync(Process process)
    {
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
            throw new InvalidOperationException($"{process.StartInfo.ArgumentList[0]} ended with {process.ExitCode}.");
    }

    /// <summary>Finds a file of a release build. The output folder below <c>bin</c> differs between commits.</summary>
    public static string? Find(string checkout, string project, string file) =>
        new[] { "src", "tests" }
            .Select(folder => new DirectoryInfo(Path.Combine(checkout, folder, project, "bin")))
            .Where(folder => folder.Exists)
            .SelectMany(folder => folder.EnumerateFiles(file, SearchOption.AllDirectories))
            .FirstOrDefault(found =>
                found.FullName.Contains($"{Path.DirectorySeparatorChar}Release{Path.DirectorySeparatorChar}", StringComparison.Ordinal))
            ?.FullName;

    /// <summary>The checkout that this program was built from.</summary>
    public static string OwnCheckout()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(folder.FullName, "HyperToken.Akka.sln")))
            folder = folder.Parent ?? throw new DirectoryNotFoundException("Not run from a checkout of the repository.");

        return folder.FullName;
    }

    private static int Fail(string message)
    {
        Console.Error.WriteLine(message);
        return 2;
    }
}
