using System.Diagnostics;
using System.Reflection;
using System.Text.Json;
using Akka.Actor;

namespace HyperToken.Benchmarks.Live;

/// <summary>Measures a whole network in this process. Keeps a fixed number of messages in flight, each from a random peer.</summary>
internal static class LiveRun
{
    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan BareTellSpan = TimeSpan.FromSeconds(5);

    public static async Task<int> RunAsync(string[] args)
    {
        if (LiveOptions.Read(args) is not { } options)
        {
            await Console.Error.WriteLineAsync(LiveOptions.Usage);
            return 2;
        }

        var result = await MeasureAsync(options);
        Console.WriteLine(options.Json ? JsonSerializer.Serialize(result, JsonSerializerOptions.Web) : result.ToTable());
        return result.DeliveryRate < 1 ? 1 : 0;
    }

    private static async Task<LiveResult> MeasureAsync(LiveOptions options)
    {
        var tracker = new DeliveryTracker(options.Window, options.Peers - 1);
        var joining = Stopwatch.GetTimestamp();
        await using var network = await LiveNetwork.StartAsync(
            options.Peers, $"hypertoken.links = {options.Links}\n{options.Hocon}", tracker);
        await Console.Error.WriteLineAsync($"{options.Peers} peers joined in {Stopwatch.GetElapsedTime(joining).TotalSeconds:0.0} s");

        var load = new Publishers(network.Peers, tracker, options);
        load.Start();
        await Task.Delay(TimeSpan.FromSeconds(options.WarmUp));
        var liveBefore = LiveHeapMiB();
        var (delivered, payloads, published) = (tracker.Delivered, tracker.Payloads, load.Published);
        var (allocated, paused, cpuTime) = (GC.GetTotalAllocatedBytes(), GC.GetTotalPauseDuration(), Environment.CpuUsage.TotalTime);
        var start = Stopwatch.GetTimestamp();
        var (lowest, peak) = await WatchAsync(tracker, options.Seconds);
        var seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;
        (delivered, payloads, published) = (tracker.Delivered - delivered, tracker.Payloads - payloads, load.Published - published);
        (allocated, paused) = (GC.GetTotalAllocatedBytes() - allocated, GC.GetTotalPauseDuration() - paused);
        cpuTime = Environment.CpuUsage.TotalTime - cpuTime;

        await load.StopAsync();
        var rate = tracker.Delivered / ((double)load.Published * (options.Peers - 1));
        var liveAfter = LiveHeapMiB();
        var reports = await Task.WhenAll(network.Peers.Select(peer => peer.InspectAsync()));
        var tells = await BareTell.MeasureAsync(network.System, options.Peers - 1, options.Window, BareTellSpan);
        return new LiveResult(
            AkkaVersion(), options.Peers, options.Links, options.Bytes, options.Window,
            seconds, published, delivered, delivered / seconds, lowest, rate, (double)payloads / delivered,
            reports.Sum(report => report.Traffic.Dropped), liveBefore, liveAfter, (double)allocated / delivered,
            cpuTime.TotalMicroseconds / delivered, peak, paused.TotalSeconds,
            tells, delivered / seconds / tells);
    }

    /// <summary>Returns the lowest delivery rate of any second, and the largest working set.</summary>
    private static async Task<(double Lowest, double PeakMiB)> WatchAsync(DeliveryTracker tracker, int seconds)
    {
        var (lowest, peak) = (double.MaxValue, 0L);
        for (var second = 0; second < seconds; second++)
        {
            var (before, start) = (tracker.Delivered, Stopwatch.GetTimestamp());
            await Task.Delay(TimeSpan.FromSeconds(1));
            lowest = Math.Min(lowest, (tracker.Delivered - before) / Stopwatch.GetElapsedTime(start).TotalSeconds);
            peak = Math.Max(peak, Environment.WorkingSet);
        }

        return (lowest, peak / 1048576.0);
    }

    private static string AkkaVersion() =>
        $"Akka.NET {typeof(ActorSystem).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0]}";

    private static double LiveHeapMiB() => GC.GetTotalMemory(forceFullCollection: true) / 1048576.0;

    /// <summary>Keeps a number of messages in flight.</summary>
    private sealed class Publishers(HyperTokenPeer[] peers, DeliveryTracker tracker, LiveOptions options)
    {
        private readonly CancellationTokenSource _stop = new();
        private Task _publishing = Task.CompletedTask;
        private long _published;

        public long Published => Volatile.Read(ref _published);

        public void Start() =>
            _publishing = Task.WhenAll(Enumerable.Range(0, options.Window).Select(slot => Task.Run(() => PublishAsync(slot))));

        public async Task StopAsync()
        {
            await _stop.CancelAsync();
            await _publishing;
            _stop.Dispose();
        }

        private async Task PublishAsync(int slot)
        {
            var random = new Random(slot);
            while (!_stop.IsCancellationRequested)
            {
                var payload = new byte[Math.Max(8, options.Bytes)];
                var everywhere = tracker.Expect(slot, payload);
                try
                {
                    await peers[random.Next(peers.Length)].BroadcastAsync("bench", payload);
                }
                catch (PeerBusyException)
                {
                    await Task.Delay(1);
                    continue;
                }

                Interlocked.Increment(ref _published);
                await everywhere.WaitAsync(DeliveryTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
