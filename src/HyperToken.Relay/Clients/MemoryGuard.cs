namespace HyperToken.Relay.Clients;

/// <summary>
/// Detects that this process is close to its memory limit, whether that is the container's, the runtime's or the machine's.
/// </summary>
internal static class MemoryGuard
{
    /// <summary>
    /// The share of memory above which new clients are refused. The rest is for connected clients and the garbage collector.
    /// </summary>
    private const double MaxUsedShare = 0.65;

    private static readonly TimeSpan CollectionInterval = TimeSpan.FromSeconds(1);
    private static long _collectedAt = -CollectionInterval.Ticks;

    /// <summary>Whether to refuse new clients and long messages. Near the limit, forces a collection at most once a second.</summary>
    public static bool IsNearLimit()
    {
        var threshold = MaxUsedShare * GC.GetGCMemoryInfo(GCKind.Any).TotalAvailableMemoryBytes;
        if (GC.GetTotalMemory(forceFullCollection: false) < threshold)
            return false;

        // Much of the heap may be garbage. Force a collection to find out, because under load the next one may come too late.
        var now = Environment.TickCount64 * TimeSpan.TicksPerMillisecond;
        var last = Volatile.Read(ref _collectedAt);
        if (now - last >= CollectionInterval.Ticks && Interlocked.CompareExchange(ref _collectedAt, now, last) == last)
            GC.Collect();

        return GC.GetTotalMemory(forceFullCollection: false) >= threshold;
    }
}
