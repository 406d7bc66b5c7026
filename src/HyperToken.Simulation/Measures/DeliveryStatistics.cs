using HyperToken.Simulation.Peers;
using HyperToken.Simulation.Results;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Measures;

/// <summary>
/// Delivery statistics of the broadcasts. A broadcast is expected at every honest peer that was up from its publication to the end of the
/// simulation, except its origin.
/// </summary>
internal sealed record DeliveryStatistics
{
    private static readonly (string Name, int Micros)[] TimeLimits =
        [("1s", 1_000_000), ("2s", 2_000_000), ("3s", 3_000_000), ("10s", 10_000_000), ("13s", 13_000_000), ("30s", 30_000_000)];

    /// <summary>The names of the time limits for which deliveries are counted, in ascending order.</summary>
    public static IEnumerable<string> TimeLimitNames => TimeLimits.Select(limit => limit.Name);

    public required int Broadcasts { get; init; }

    public required long Expected { get; init; }

    public required double? Rate { get; init; }

    public required IReadOnlyDictionary<string, double> RateWithin { get; init; }

    /// <summary>The number of expected deliveries that are missing although the peer was neither cut off nor asleep.</summary>
    public required long UnexplainedMisses { get; init; }

    /// <summary>The latencies of all but the large broadcasts.</summary>
    public required Latencies? Latencies { get; init; }

    public required Latencies? LargeLatencies { get; init; }

    public required IReadOnlyList<LatencyPoint> LatencyCdf { get; init; }

    public static DeliveryStatistics Of(SimulationWorld world, SimulatedPeer[] alive)
    {
        var numbersByIsLarge =
            Enumerable.Range(0, world.Options.AllBroadcasts).Where(world.Deliveries!.IsPublished).ToLookup(world.IsLarge);
        var small = Count(world, alive, [.. numbersByIsLarge[false]]);
        var large = Count(world, alive, [.. numbersByIsLarge[true]]);
        var expected = small.Expected + large.Expected;
        double RateWithin(int micros) =>
            expected == 0 ? 0 : ((double)CountUpTo(small.Latencies, micros) + CountUpTo(large.Latencies, micros)) / expected;
        return new DeliveryStatistics
        {
            Broadcasts = numbersByIsLarge.Sum(group => group.Count()),
            Expected = expected,
            Rate = expected == 0 ? null : RateWithin(int.MaxValue),
            RateWithin = TimeLimits.ToDictionary(limit => limit.Name, limit => RateWithin(limit.Micros)),
            UnexplainedMisses = small.Unexplained + large.Unexplained,
            Latencies = Percentiles(small.Latencies),
            LargeLatencies = Percentiles(large.Latencies),
            LatencyCdf = Cdf(small.Latencies, small.Expected),
        };
    }

    /// <summary>
    /// Counts the expected deliveries of some broadcasts, and the misses that no partition or sleep explains. Also returns the latencies
    /// of the successful deliveries in ascending order.
    /// </summary>
    private static (long Expected, long Unexplained, List<int> Latencies) Count(SimulationWorld world, SimulatedPeer[] alive, int[] numbers)
    {
        var log = world.Deliveries!;
        var latencies = new List<int>();
        var end = world.Loop.Now;
        long expected = 0, unexplained = 0;
        foreach (var peer in alive)
        {
            foreach (var number in numbers)
            {
                if (log.OriginOf(number) == peer.Index || peer.UpSince > log.PublishedAt(number))
                    continue;

                expected++;
                if (log.LatencyMicros(peer.Index, number) is > 0 and var micros)
                    latencies.Add(micros);
                else if (!world.ExplainsMiss(peer.Index, number, end))
                    unexplained++;
            }
        }

        latencies.Sort();
        return (expected, unexplained, latencies);
    }

    /// <summary>Returns the latency distribution in a few hundred points, as a share of all expected deliveries.</summary>
    private static LatencyPoint[] Cdf(List<int> sorted, long expected)
    {
        const int Points = 500;
        return sorted.Count == 0
            ? []
            : [.. Enumerable.Range(0, Points + 1).Select(point => At((int)((sorted.Count - 1L) * point / Points)))];

        LatencyPoint At(int index) => new(sorted[index] / 1000.0, (index + 1.0) / expected);
    }

    private static int CountUpTo(List<int> sorted, int micros)
    {
        var index = sorted.BinarySearch(micros);
        if (index < 0)
            return ~index;

        while (index < sorted.Count && sorted[index] == micros)
            index++;

        return index;
    }

    /// <summary>Returns the percentiles of times in microseconds, or null if there are none.</summary>
    /// <param name="sorted">The times in ascending order.</param>
    public static Latencies? Percentiles(List<int> sorted) => sorted.Count == 0
        ? null
        : new Latencies(Percentile(sorted, 50), Percentile(sorted, 90), Percentile(sorted, 99), sorted[^1] / 1000.0);

    /// <summary>Returns the smallest value that the given percentage of values does not exceed (nearest rank), in milliseconds.</summary>
    private static double Percentile(List<int> sorted, int percent) =>
        sorted[(int)((((long)sorted.Count * percent) + 99) / 100) - 1] / 1000.0;
}
