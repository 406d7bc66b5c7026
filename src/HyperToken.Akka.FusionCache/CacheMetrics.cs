using System.Diagnostics.Metrics;

namespace HyperToken.Caching;

/// <summary>The instruments of the backplane. <c>AddMeter("HyperToken")</c> exports them with the others.</summary>
internal static class CacheMetrics
{
    private static readonly Meter Meter = new("HyperToken");

    public static Counter<long> Drops { get; } =
        Meter.CreateCounter<long>("hypertoken.cache.drops", "{drop}", "Times that a cache has dropped its local entries.");

    public static Counter<long> Discarded { get; } =
        Meter.CreateCounter<long>("hypertoken.cache.discarded", "{invalidation}", "Invalidations that this node could not publish.");
}
