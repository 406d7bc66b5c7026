using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text.Json;

namespace HyperToken.Benchmarks.Crowded;

/// <summary>Measures the memory of a relay while thousands of clients join and leave at once.</summary>
internal static class CrowdedRun
{
    public const int DefaultClients = 9_900;
    private const int Rounds = 3;
    private static readonly TimeSpan IdlePeriod = TimeSpan.FromSeconds(2);

    public static async Task<int> RunAsync(string[] args)
    {
        if (!CountArgument.TryRead(args, DefaultClients, 100_000, out var clients)
            || Comparison.Find(Comparison.OwnCheckout(), "HyperToken.Node", "hypertoken.dll") is not { } program)
        {
            await Console.Error.WriteLineAsync("crowded [CLIENTS]   (first, dotnet build HyperToken.Akka.sln -c Release)");
            return 2;
        }

        using var relay = Process.Start(
            new ProcessStartInfo("dotnet", [program, "relay", "--listen", "127.0.0.1:0", "--json", "--log-level", "off"])
            {
                RedirectStandardOutput = true,
            })!;
        using var started = JsonDocument.Parse((await relay.StandardOutput.ReadLineAsync())!);
        var address = new Uri(started.RootElement.GetProperty("address").GetString()!);
        var crowd = new ClientCrowd(new IPEndPoint(IPAddress.Loopback, address.Port));
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{address.Port}") };
        Console.WriteLine("| | clients | seconds | memory now | at its peak |");
        Console.WriteLine("| --- | --: | --: | --: | --: |");
        await PrintAsync("at the start", 0);
        for (var round = 0; round < Rounds; round++)
        {
            var began = Stopwatch.GetTimestamp();
            await crowd.JoinAsync(clients);
            await PrintAsync("all have joined at once", await SettleAsync(began));
            began = Stopwatch.GetTimestamp();
            await crowd.LeaveAsync();
            await PrintAsync("all have left at once", await SettleAsync(began));
        }

        relay.Kill();
        await relay.WaitForExitAsync();
        return 0;

        // Waits until the relay has stopped sending and its CPU is idle.
        async Task<double> SettleAsync(long began)
        {
            var (bytes, cpuTime, since) = (-1L, TimeSpan.Zero, Stopwatch.GetTimestamp());
            while (Stopwatch.GetElapsedTime(since) < IdlePeriod)
            {
                await Task.Delay(100);
                relay.Refresh();
                if (crowd.Bytes != bytes || relay.TotalProcessorTime - cpuTime > IdlePeriod / 10)
                    (bytes, cpuTime, since) = (crowd.Bytes, relay.TotalProcessorTime, Stopwatch.GetTimestamp());
            }

            return Stopwatch.GetElapsedTime(began, since).TotalSeconds;
        }

        async Task PrintAsync(string what, double seconds)
        {
            using var health = JsonDocument.Parse(await http.GetStringAsync("/health"));
            var connections = health.RootElement.GetProperty("connections").GetInt32();
            relay.Refresh();
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"| {what} | {connections:N0} | {seconds:0.0} | {relay.WorkingSet64 >> 20:N0} MiB | "
                + $"{relay.PeakWorkingSet64 >> 20:N0} MiB |"));
        }
    }
}
