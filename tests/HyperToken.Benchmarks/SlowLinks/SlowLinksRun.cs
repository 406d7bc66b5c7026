using HyperToken.Benchmarks.Live;

namespace HyperToken.Benchmarks.SlowLinks;

/// <summary>
/// One peer publishes over pipe links to healthy peers, and to one receiver that is slow, stuck or cut off. Measures the latency of the
/// healthy peers and the memory of the process. The cases alternate, so that background load affects all of them.
/// </summary>
internal static class SlowLinksRun
{
    public const int DefaultRounds = 5;
    private const int HealthyPeers = 20;
    private const int Rate = 200;
    private const int MessagesMeasured = 8 * Rate;
    private const int WarmUpMessages = 2 * Rate;
    private const int Bytes = 1000;
    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The naive strategy sends to every peer regardless of acknowledgements, so payloads keep flowing to the slow receiver. Long time-outs
    /// keep that receiver a contact although it ignores pings. Few messages are retained, so that memory reflects its backlog.
    /// </summary>
    private const string Hocon = """
        hypertoken {
          strategy = naive
          links = pipe
          kademlia { query-give-up = 1 m, ping-timeout = 1 m }
          broadcast.repair { max-messages = 64, active-for = 0 s }
        }
        """;

    public static async Task<int> RunAsync(string[] args)
    {
        if (!CountArgument.TryRead(args, DefaultRounds, 1000, out var rounds))
        {
            await Console.Error.WriteLineAsync("slow-links [ROUNDS], 1 to 1,000");
            return 2;
        }

        var results = Enum.GetValues<Receiver>().ToDictionary(receiver => receiver, _ => new List<SlowLinkResult>());
        await MeasureAsync(Receiver.Reads);
        for (var round = 0; round < rounds; round++)
        {
            foreach (var (receiver, measured) in results)
                measured.Add(await MeasureAsync(receiver));

            await Console.Error.WriteLineAsync($"round {round + 1} of {rounds}");
        }

        Console.Write(SlowLinkResult.ToTable(results));
        return results.Values.SelectMany(measured => measured).All(result => result.Delivered == HealthyPeers * MessagesMeasured) ? 0 : 1;
    }

    private static async Task<SlowLinkResult> MeasureAsync(Receiver receiver)
    {
        var latencies = new LatencyRecorder(HealthyPeers * MessagesMeasured);
        await using var network = await LiveNetwork.StartAsync(1 + HealthyPeers, Hocon, latencies);
        var publisher = network.Peers[0];
        var far = new FarEnd(HyperTokenExtension.For(network.System), publisher.Id);
        using var stop = new CancellationTokenSource();
        var channel = await far.ConnectAsync();
        while (!(await publisher.InspectAsync()).LinkReports.Any(link => link.Contact.Id == FarEnd.Self.Id))
            await Task.Yield();

        var receiving = far.RunAsync(channel, receiver, stop.Token);
        await PublishAsync(publisher, WarmUpMessages, isMeasured: false);
        var before = LiveMiB();
        await PublishAsync(publisher, MessagesMeasured, isMeasured: true);
        await latencies.Complete.WaitAsync(DeliveryTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var after = LiveMiB();
        var report = await publisher.InspectAsync();
        var slow = report.LinkReports.FirstOrDefault(link => link.Contact.Id == FarEnd.Self.Id);
        await stop.CancelAsync();
        await receiving;
        return new SlowLinkResult(
            latencies.Delivered, latencies.Percentile(0.5), latencies.Percentile(0.99), latencies.Percentile(1), before, after,
            slow?.QueuedFrames ?? 0, slow?.QueuedBytes ?? 0, report.Traffic.Dropped, far.Cuts);
    }

    /// <summary>Publishes at a constant rate, whether or not the previous message has arrived.</summary>
    private static async Task PublishAsync(HyperTokenPeer publisher, int messages, bool isMeasured)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1.0 / Rate));
        for (var i = 0; i < messages && await timer.WaitForNextTickAsync(); i++)
        {
            var payload = new byte[Bytes];
            LatencyRecorder.Stamp(payload, isMeasured);
            await publisher.BroadcastAsync("bench", payload);
        }
    }

    private static double LiveMiB() => GC.GetTotalMemory(forceFullCollection: true) / 1048576.0;
}
