using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Actor;
using HyperToken.Benchmarks.Cluster;

namespace HyperToken.Benchmarks.Log;

/// <summary>
/// Measures how a restarted node catches up on a backlog of a million messages from the publisher's log file. The node runs in its own
/// process, so that its memory can be measured. Meanwhile the publisher sends 200 messages a second to a third node.
/// </summary>
internal static class CatchUpRun
{
    public const string ReturningVerb = "catch-up-node";

    private const int Messages = 1_000_000;
    private const int Reports = 5;
    private const string LiveTopic = "prices";
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(15);

    public static async Task<int> RunAsync()
    {
        var folder = Directory.CreateTempSubdirectory("hypertoken-log").FullName;
        try
        {
            await using var publisher = await LogNode.StartAsync(seed: null, LogNode.WithFile(folder, sync: true));
            await using var other = await LogNode.StartAsync(publisher.Address, log: "");
            await MeasureAsync(publisher, other);
            return 0;
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>Runs the node once: it subscribes, reads the expected number of messages, and stops.</summary>
    public static async Task<int> ReturnAsync(string seed, int expected)
    {
        await using var node = await LogNode.StartAsync(Address.Parse(seed), "node-name = returning");
        var (all, next, began) =
            (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), 0, Stopwatch.GetTimestamp());
        Console.WriteLine("The node has joined.");
        await node.SubscribeNamedAsync(message =>
        {
            if (Payload.NumberOf(message) != next++)
                all.TrySetException(new InvalidOperationException($"Message {next - 1} is missing."));
            if (next % (Messages / Reports) == 0)
                Console.WriteLine(FormattableString.Invariant(
                    $"{next:#,0} after {Stopwatch.GetElapsedTime(began).TotalSeconds:0.0} s, in {Environment.WorkingSet >> 20} MiB"));
            if (next == expected)
                all.TrySetResult();
        });
        await (expected == 0 ? Task.CompletedTask : all.Task.WaitAsync(TimeSpan.FromMinutes(5)));
        return 0;
    }

    private static async Task MeasureAsync(LogNode publisher, LogNode other)
    {
        using (var firstProcess = StartNode(publisher, expected: 0))
            await firstProcess.WaitForExitAsync();

        var payload = Payload.Bytes(256);
        foreach (var numbers in Enumerable.Range(0, Messages).Chunk(256))
            await Task.WhenAll(numbers.Select(number => publisher.Topics.PublishAsync(LogNode.Topic, payload.Create(number))));

        var latencies = new ConcurrentQueue<double>();
        await other.SubscribeAsync(
            LiveTopic, sent => latencies.Enqueue(Stopwatch.GetElapsedTime(BitConverter.ToInt64((byte[])sent)).TotalMilliseconds));
        await using var live = new Timer(
            _ => publisher.Topics.PublishAsync(LiveTopic, BitConverter.GetBytes(Stopwatch.GetTimestamp())), null, 0, period: 5);
        await Task.Delay(QuietTime / 3);
        await PrintLatencyAsync("before", Task.Delay(QuietTime));

        using var node = StartNode(publisher, Messages);
        await node.StandardOutput.ReadLineAsync();
        await PrintLatencyAsync("meanwhile", PrintProgressAsync(node));
        await node.WaitForExitAsync();
        await PrintLatencyAsync("afterwards", Task.Delay(QuietTime));

        async Task PrintLatencyAsync(string when, Task during)
        {
            latencies.Clear();
            var paused = GC.GetTotalPauseDuration();
            await during;
            var sorted = latencies.ToArray().Order().ToArray();
            Console.WriteLine(FormattableString.Invariant(
                $"The others {when}: p50 {sorted[sorted.Length / 2]:0.0} ms, p99 {sorted[sorted.Length * 99 / 100]:0.0} ms; GC pauses {(GC.GetTotalPauseDuration() - paused).TotalMilliseconds:0} ms"));
        }
    }

    private static async Task PrintProgressAsync(Process node)
    {
        for (var i = 0; i < Reports; i++)
            Console.WriteLine(
                await node.StandardOutput.ReadLineAsync() ?? throw new InvalidOperationException("The returning node has failed."));
    }

    private static Process StartNode(LogNode seed, int expected) => Process.Start(
        new ProcessStartInfo("dotnet", [typeof(CatchUpRun).Assembly.Location, ReturningVerb, $"{seed.Address}", $"{expected}"])
        {
            RedirectStandardOutput = true,
        })!;
}
