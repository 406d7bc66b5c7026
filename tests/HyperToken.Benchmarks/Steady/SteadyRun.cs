using System.Diagnostics;
using System.Globalization;
using System.Text.Json;

namespace HyperToken.Benchmarks.Steady;

/// <summary>
/// The CPU time that <c>hypertoken peer</c> takes to receive, forward and print a message at a steady rate, with and without
/// signatures. First one peer publishes all messages, and then all peers share the same load.
/// </summary>
internal static class SteadyRun
{
    public const string Usage = "steady [PEERS] [RATE] [SECONDS]   (messages a second over all peers: 5 1000 15)";

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(10);

    public static async Task<int> RunAsync(string[] args)
    {
        var numbers = args.Select(text => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0)
            .ToArray();
        if (numbers.Length > 3
            || numbers.Contains(0)
            || Comparison.Find(Comparison.OwnCheckout(), "HyperToken.Node", "hypertoken.dll") is not { } program)
        {
            await Console.Error.WriteLineAsync($"{Usage}\nFirst, dotnet build HyperToken.Akka.sln -c Release");
            return 2;
        }

        int[] values = [.. numbers, .. new[] { 5, 1_000, 15 }[numbers.Length..]];
        Console.WriteLine("| who says the messages | signatures | CPU time a delivery | missing |");
        Console.WriteLine("| --- | --- | --: | --: |");

        // Measure each setting twice, so that noise is visible.
        foreach (var signatures in new[] { "off", "on", "off", "on" })
        {
            await foreach (var (publishers, micros, missing) in MeasureAsync(program, signatures, values[0], values[1], values[2]))
            {
                Console.WriteLine(string.Create(
                    CultureInfo.InvariantCulture,
                    $"| {publishers} of {values[0]} peers, {values[1]:N0} a second | {signatures} | {micros:0} µs | {missing} |"));
            }
        }

        return 0;
    }

    public static async IAsyncEnumerable<(int Speakers, double Micros, long Missing)> MeasureAsync(
        string program, string signatures, int count, int rate, int seconds)
    {
        var peers = new List<SteadyPeer>();
        try
        {
            while (peers.Count < count)
                peers.Add(await SteadyPeer.StartAsync(program, signatures, peers.FirstOrDefault()?.Address));

            // Warm up. JIT compilation takes this long, because all peers share the same cores.
            await PublishAsync(peers, count, rate, seconds: 30);
            foreach (var publishers in new[] { 1, count })
            {
                var (micros, missing) = await PublishAsync(peers, publishers, rate, seconds);
                yield return (publishers, micros, missing);
            }
        }
        finally
        {
            peers.ForEach(peer => peer.Dispose());
        }
    }

    private static async Task<(double Micros, long Missing)> PublishAsync(List<SteadyPeer> peers, int publishers, int rate, int seconds)
    {
        var (cpuBefore, receivedBefore) = (peers.Sum(peer => peer.ProcessorMicros), peers.Sum(peer => peer.Received));
        var began = Stopwatch.GetTimestamp();
        for (var published = 0; published < rate * seconds;)
        {
            // Publish in batches, because the system's timers are too coarse for one message per millisecond.
            var due = (int)Math.Min(rate * seconds, Stopwatch.GetElapsedTime(began).TotalSeconds * rate);
            for (; published < due; published++)
                await peers[published % publishers].PublishAsync($"message {published}");

            await Task.Delay(TickInterval);
        }

        var expected = (long)rate * seconds * (peers.Count - 1);
        for (var waited = 0; Received() < expected && waited < 1_000; waited++)
            await Task.Delay(TickInterval);

        return ((peers.Sum(peer => peer.ProcessorMicros) - cpuBefore) / Received(), expected - Received());

        long Received() => peers.Sum(peer => peer.Received) - receivedBefore;
    }

    /// <summary>A process that runs one peer.</summary>
    private sealed class SteadyPeer : IDisposable
    {
        private readonly Process _process;
        private long _received;

        private SteadyPeer(Process process) => _process = process;

        public string Address { get; private set; } = string.Empty;

        /// <summary>The number of messages from other peers that this peer has printed.</summary>
        public long Received => Interlocked.Read(ref _received);

        public double ProcessorMicros
        {
            get
            {
                _process.Refresh();
                return _process.TotalProcessorTime.TotalMicroseconds;
            }
        }

        public static async Task<SteadyPeer> StartAsync(string program, string signatures, string? join)
        {
            var start = new ProcessStartInfo(
                "dotnet",
                [
                    program, "peer", "--listen", "127.0.0.1:0",
                    "--json", "--log-level", "off", .. join is null ? [] : new[] { "--join", join },
                ])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                Environment = { ["HYPERTOKEN__SIGNATURES"] = signatures },
            };
            var peer = new SteadyPeer(Process.Start(start)!);
            var ready = new TaskCompletionSource();
            _ = peer.ReadAsync(ready);
            await ready.Task;
            return peer;
        }

        public Task PublishAsync(string line) => _process.StandardInput.WriteLineAsync(line);

        public void Dispose()
        {
            _process.Kill();
            _process.WaitForExit();
            _process.Dispose();
        }

        private async Task ReadAsync(TaskCompletionSource ready)
        {
            while (await _process.StandardOutput.ReadLineAsync() is { } line)
            {
                if (line.StartsWith("""{"event":"message",""", StringComparison.Ordinal))
                {
                    Interlocked.Increment(ref _received);
                    continue;
                }

                using var json = JsonDocument.Parse(line);
                if (json.RootElement.GetProperty("event").GetString() != "ready")
                    continue;

                Address = json.RootElement.GetProperty("address").GetString()!;
                ready.TrySetResult();
            }
        }
    }
}
