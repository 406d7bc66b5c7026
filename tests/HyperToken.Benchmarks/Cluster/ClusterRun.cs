using System.Diagnostics;
using System.Globalization;

namespace HyperToken.Benchmarks.Cluster;

/// <summary>
/// Publishes through Akka.NET's DistributedPubSub and through HyperToken's topics, in turns on the same nodes of one cluster.
/// </summary>
internal static class ClusterRun
{
    private const int SingleMessages = 500;

    /// <summary>The JIT compiler keeps optimizing the code for about this much CPU time.</summary>
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromMinutes(2);

    public static async Task<int> RunAsync(string[] args)
    {
        if (ClusterOptions.Read(args) is not { } options)
        {
            await Console.Error.WriteLineAsync(ClusterOptions.Usage);
            return 2;
        }

        Console.WriteLine($"""
            {(options.Records ? "Orders with three lines each" : $"Messages of {options.Bytes} bytes")}. Medians of {options.Rounds} rounds, {Environment.ProcessorCount} cores.

            | nodes | who publishes | in flight | DistributedPubSub | HyperToken | ratio | lowest to highest |
            | --: | --- | --: | --: | --: | --: | --: |
            """);
        await foreach (var (nodes, inFlight, ratio, _) in MeasureAsync(options))
        {
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"| {nodes} | {ratio.Name} | {inFlight} | {ratio.Theirs:#,0.##} | {ratio.Ours:#,0.##} | {ratio.Median:0.00} | "
                + $"{ratio.Each.Min():0.00} to {ratio.Each.Max():0.00} |"));
        }

        return 0;
    }

    public static async IAsyncEnumerable<Row> MeasureAsync(ClusterOptions options)
    {
        foreach (var size in options.Nodes)
        {
            var count = new DeliveryCount();
            await using var nodes = await ClusterNodes.StartAsync(size, options, count);
            foreach (var isHyperToken in (bool[])[false, true])
                await WaitUntilConnectedAsync(nodes, count, isHyperToken);

            var loads = LoadsOf(options, nodes).ToList();
            for (var (began, i) = (Environment.CpuUsage.TotalTime, 0); Environment.CpuUsage.TotalTime - began < WarmUp; i++)
                await CompareAsync(nodes, count, loads[i % loads.Count], rounds: 0);

            foreach (var load in loads)
            {
                foreach (var row in await CompareAsync(nodes, count, load, options.Rounds))
                    yield return row;
            }
        }
    }

    private static IEnumerable<Load> LoadsOf(ClusterOptions options, ClusterNodes nodes)
    {
        Payload[] payloads = options.Records ? [Payload.Json, Payload.Hyperion] : [Payload.Bytes(options.Bytes)];
        return payloads.SelectMany(payload => options.InFlight
            .SelectMany(
                _ => (int[])[1, nodes.Count],
                (inFlight, publishers) =>
                    new Load(publishers, inFlight, Math.Max(SingleMessages, options.Deliveries / nodes.SubscriberCount), payload))
            .Append(new Load(Publishers: 1, InFlight: 1, SingleMessages, payload)));
    }

    /// <summary>Measures one load with both systems for several rounds, after one warm-up round.</summary>
    private static async Task<Row[]> CompareAsync(ClusterNodes nodes, DeliveryCount count, Load load, int rounds)
    {
        var results = new List<(Figures Theirs, Figures Ours)>();
        for (var round = 0; round <= rounds; round++)
            results.Add(
                (await PublishAsync(nodes, count, isHyperToken: false, load), await PublishAsync(nodes, count, isHyperToken: true, load)));

        if (load.InFlight == 1)
            return
            [
                RowOf("ms to the last subscriber", figures => figures.Milliseconds),
                RowOf("bytes that the publisher gives Akka.Remote", figures => figures.SentBytes, isMain: false),
            ];

        return
        [
            RowOf("deliveries a second", figures => figures.PerSecond, moreIsBetter: true),
            RowOf("µs of CPU time a delivery", figures => figures.CpuMicros),
            RowOf("bytes allocated a delivery", figures => figures.Allocated, isMain: false),
            RowOf("µs of garbage collection a delivery", figures => figures.GcPauseMicros, isMain: false),
        ];

        Row RowOf(string what, Func<Figures, double> figure, bool moreIsBetter = false, bool isMain = true) => new(
            nodes.Count,
            load.InFlight,
            new Ratio(
                $"{(load.Publishers == 1 ? "one" : "all")}{load.Payload.Label}: {what}",
                moreIsBetter,
                [.. results.Skip(1).Select(round => (figure(round.Theirs), figure(round.Ours)))]),
            isMain);
    }

    /// <summary>Publishes from each node until all its subscribers receive a message, because a peer may still be joining.</summary>
    private static async Task WaitUntilConnectedAsync(ClusterNodes nodes, DeliveryCount count, bool isHyperToken)
    {
        for (var node = 0; node < nodes.Count; node++)
        {
            var isReceived = false;
            var began = Stopwatch.GetTimestamp();
            while (!isReceived)
            {
                if (Stopwatch.GetElapsedTime(began) > DeliveryTimeout)
                    throw new TimeoutException($"Node {node} does not reach all others. The cluster may have downed one as it formed.");

                count.Begin(messages: 1, nodes.SubscriberCount, inFlight: 1);
                await nodes.PublishAsync(isHyperToken, node, number: 0, Payload.Bytes(4).Create(0));
                isReceived = await count.WaitForAllAsync(TimeSpan.FromSeconds(1));
            }
        }
    }

    private static async Task<Figures> PublishAsync(ClusterNodes nodes, DeliveryCount count, bool isHyperToken, Load load)
    {
        count.Begin(load.Messages, nodes.SubscriberCount, load.InFlight);
        var (allocated, paused) = (GC.GetTotalAllocatedBytes(), GC.GetTotalPauseDuration());
        var (began, processor, sent) = (Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime, nodes.SentByFirst);
        for (var number = 0; number < load.Messages; number++)
        {
            if (!await count.WaitForCapacityAsync(DeliveryTimeout))
                throw new TimeoutException($"{(isHyperToken ? "HyperToken" : "DistributedPubSub")} has lost messages.");

            _ = nodes.PublishAsync(isHyperToken, number % load.Publishers, number, load.Payload.Create(number));
        }

        if (!await count.WaitForAllAsync(DeliveryTimeout))
            throw new TimeoutException($"{(isHyperToken ? "HyperToken" : "DistributedPubSub")} has lost messages.");

        var time = Stopwatch.GetElapsedTime(began);
        double deliveries = (long)load.Messages * nodes.SubscriberCount;
        return new Figures(
            deliveries / time.TotalSeconds,
            (Environment.CpuUsage.TotalTime - processor).TotalMicroseconds / deliveries,
            time.TotalMilliseconds / load.Messages,
            (double)(nodes.SentByFirst - sent) / load.Messages,
            (GC.GetTotalAllocatedBytes() - allocated) / deliveries,
            (GC.GetTotalPauseDuration() - paused).TotalMicroseconds / deliveries);
    }

    /// <summary>A row of the table. <see cref="MainRatios"/> watches the main ones.</summary>
    internal sealed record Row(int Nodes, int InFlight, Ratio Ratio, bool IsMain);

    private sealed record Load(int Publishers, int InFlight, int Messages, Payload Payload);

    /// <summary>The results of one measurement.</summary>
    /// <param name="PerSecond">Deliveries per second.</param>
    /// <param name="CpuMicros">CPU time per delivery, in µs.</param>
    /// <param name="Milliseconds">Time per message. With one message in flight, this is the latency to the last subscriber.</param>
    /// <param name="SentBytes">Bytes that the first node sent per message.</param>
    /// <param name="Allocated">Bytes allocated per delivery.</param>
    /// <param name="GcPauseMicros">Garbage collection pauses per delivery, in µs.</param>
    private sealed record Figures(
        double PerSecond, double CpuMicros, double Milliseconds, double SentBytes, double Allocated, double GcPauseMicros);
}
