using HyperToken.Overlay;
using HyperToken.Simulation.Peers;
using HyperToken.Simulation.Results;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Measures;

/// <summary>Measures a network whose lines or processors are limited, as its publishers see it.</summary>
internal static class LoadStatistics
{
    /// <returns>Null if nothing was scarce.</returns>
    public static LoadFigures? Of(SimulationWorld world, SimulatedPeer[] receivers, Traffic traffic)
    {
        var isUnlimited = world.Options is { Bandwidth: null, SlowLines: null, Processing: null } && traffic.Refused == 0;
        if (isUnlimited || world.Deliveries is not { } log)
            return null;

        var calls = Enumerable.Range(0, world.Options.Broadcasts).Where(number => log.CalledAt(number) != Instant.Never).ToArray();
        if (calls.Length == 0)
            return null;

        // The first third of the calls fills the queues.
        var from = log.CalledAt(calls[calls.Length / 3]);
        var to = log.CalledAt(calls[^1]);
        var latencies = new List<int>();
        var bytes = 0L;
        foreach (var peer in receivers)
        {
            foreach (var number in calls.Where(number => log.LatencyMicros(peer.Index, number) > 0))
            {
                var arrival = log.PublishedAt(number) + TimeSpan.FromMicroseconds(log.LatencyMicros(peer.Index, number));
                latencies.Add(log.MicrosFromCall(peer.Index, number));
                if (arrival >= from && arrival < to)
                    bytes += world.PayloadOf(number).Length;
            }
        }

        latencies.Sort();
        var capacity = world.Options.Bandwidth is null
            ? 0
            : (to - from).TotalSeconds * receivers.Where(peer => !peer.IsLeaf).Sum(peer => world.Links.BandwidthOf(peer.Index) ?? 0);
        var accepted = calls.GroupBy(log.OriginOf).Select(numbers => (double)numbers.Count(log.IsPublished) / numbers.Count()).ToArray();
        return new LoadFigures(
            traffic.Refused,
            FairnessOf(accepted),
            capacity > 0 ? bytes / capacity : null,
            DeliveryStatistics.Percentiles(latencies),
            traffic.DroppedFrames);
    }

    /// <returns>Null without light publishers.</returns>
    public static LightFigures? OfLight(SimulationWorld world, SimulatedPeer[] receivers)
    {
        if (world.Options.Light is null || world.Deliveries is not { } log)
            return null;

        var calls = Enumerable.Range(world.Options.Broadcasts, world.Options.LightBroadcasts)
            .Where(number => log.CalledAt(number) != Instant.Never)
            .ToArray();
        List<int> latencies =
        [
            .. from peer in receivers
               from number in calls
               where log.LatencyMicros(peer.Index, number) > 0
               select log.MicrosFromCall(peer.Index, number),
        ];
        latencies.Sort();
        return new LightFigures(calls.Length, calls.Count(number => !log.IsPublished(number)), DeliveryStatistics.Percentiles(latencies));
    }

    private static double FairnessOf(double[] shares) =>
        shares.Sum() is > 0 and var sum ? sum * sum / (shares.Length * shares.Sum(share => share * share)) : 1;
}
