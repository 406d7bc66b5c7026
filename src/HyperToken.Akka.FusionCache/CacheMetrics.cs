using System.Diagnostics.Metrics;

namespace HyperToken.Caching;

/// <summary>The instruments of the backplane. <c>AddMeter("HyperToken")</c> exports them with HyperToken's other metrics.</summary>
internal static class CacheMetrics
{
    private static readonly Meter Meter = new("HyperToken");

    public static Counter<long> Drops { get; } =
        Meter.CreateCounter<long>(
            "hypertoken.cache.drops", "{drop}", "Times a cache dropped its local entries because it may have missed an invalidation.");

    public static Counter<long> Discarded { get; } =
        Meter.CreateCounter<long>("hypertoken.cache.discarded", "{invalidation}", "Cache invalidations that this node could not publish.");
}
