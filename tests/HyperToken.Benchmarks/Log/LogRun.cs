using System.Diagnostics;
using System.Globalization;
using HyperToken.Benchmarks.Cluster;

namespace HyperToken.Benchmarks.Log;

/// <summary>Measures what log files cost, in turns with a cluster without them and with NATS JetStream.</summary>
internal static class LogRun
{
    public const int Subscribers = 3;

    private const int Publishers = 64;
    private const int Messages = 32_000;
    private const int WarmUpRounds = 2;
    private const int Rounds = 5;
    private static readonly Payload Payload = Payload.Bytes(256);
    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromMinutes(2);

    public static async Task<int> RunAsync(string? natsServer)
    {
        var (folder, count) = (Directory.CreateTempSubdirectory("hypertoken-log").FullName, new DeliveryCount());
        var systems = new List<(string Name, IDurableSystem System)>();
        try
        {
            foreach (var (files, sync) in ((int, bool)[])[(0, false), (1, true), (3, true), (1, false), (3, false)])
                systems.Add(($"HyperToken | {files} | {(sync ? "on" : "off")}", await LogCluster.StartAsync(folder, files, sync, count)));
            foreach (var servers in natsServer is null ? [] : (int[])[1, 3])
                systems.Add(($"JetStream | {servers} | off", await JetStream.StartAsync(natsServer!, folder, servers, count)));

            Console.WriteLine($"""
                {Publishers} publishers on one node, {Subscribers} subscribers that confirm each message. Medians of {Rounds} rounds, {Environment.ProcessorCount} cores.

                | in flight | | files | sync | messages a second | µs of CPU time a message | ÷ no file | lowest to highest |
                | --: | --- | --: | --- | --: | --: | --: | --: |
                """);
            await CompareAsync(systems, count, inFlight: 1024);
            await CompareAsync(systems, count, inFlight: Publishers);
            return 0;
        }
        finally
        {
            await Task.WhenAll(systems.Select(each => each.System.DisposeAsync().AsTask()));
            Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task<Figures> MeasureAsync(IDurableSystem system, DeliveryCount count, int inFlight)
    {
        count.Begin(Messages, Subscribers, inFlight);
        var (began, cpu, next) = (Stopwatch.GetTimestamp(), CpuTime(), -1);
        await Task.WhenAll(Enumerable.Range(0, Publishers).Select(async _ =>
        {
            while (Interlocked.Increment(ref next) is < Messages and var number && await count.WaitForCapacityAsync(DeliveryTimeout))
                await system.PublishAsync((byte[])Payload.Create(number));
        }));
        return await count.WaitForAllAsync(DeliveryTimeout)
            ? new Figures(Messages / Stopwatch.GetElapsedTime(began).TotalSeconds, (CpuTime() - cpu).TotalMicroseconds / Messages)
            : throw new TimeoutException("Some messages were lost.");

        TimeSpan CpuTime() => Environment.CpuUsage.TotalTime + system.OtherCpuTime;
    }

    /// <summary>A message is in flight until every subscriber has it. Without a file, nothing else makes its publisher wait.</summary>
    private static async Task CompareAsync(List<(string Name, IDurableSystem System)> systems, DeliveryCount count, int inFlight)
    {
        var results = systems.ConvertAll(_ => new List<Figures>());
        for (var turn = 0; turn < (WarmUpRounds + Rounds) * systems.Count; turn++)
            results[turn % systems.Count].Add(await MeasureAsync(systems[turn % systems.Count].System, count, inFlight));

        results.ForEach(rounds => rounds.RemoveRange(0, WarmUpRounds));
        foreach (var ((name, _), rounds) in systems.Zip(results))
        {
            var cpu = new Ratio(name, MoreIsBetter: false, [.. results[0].Zip(rounds, (without, with) => (without.Cpu, with.Cpu))]);
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"| {inFlight} | {name} | {Ratio.MedianOf(rounds.Select(each => each.PerSecond)):#,0} | {cpu.Ours:0.0} | {cpu.Median:0.00} "
                + $"| {cpu.Each.Min():0.00} to {cpu.Each.Max():0.00} |"));
        }
    }

    private sealed record Figures(double PerSecond, double Cpu);
}

/// <summary>A messaging system with durable subscriptions.</summary>
internal interface IDurableSystem : IAsyncDisposable
{
    /// <summary>The CPU time that the system has used outside this process.</summary>
    TimeSpan OtherCpuTime { get; }

    /// <summary>Completes when the system has accepted the message.</summary>
    Task PublishAsync(byte[] message);
}
