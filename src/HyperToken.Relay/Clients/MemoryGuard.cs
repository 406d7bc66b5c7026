namespace HyperToken.Relay.Clients;

/// <summary>
/// Detects that this process is close to its memory limit, whether that is the container's, the runtime's or the machine's.
/// </summary>
internal static class MemoryGuard
{
    /// <summary>
    /// The share of memory above which new clients are refused. The rest is for connected clients and the garbage collector.
    /// </summary>
    private const double MostUsed = 0.65;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private static long _lookedAt = -Pause.Ticks;

    /// <summary>Whether new clients should be refused.</summary>
    public static bool IsNearLimit()
    {
        var most = MostUsed * GC.GetGCMemoryInfo(GCKind.Any).TotalAvailableMemoryBytes;
        if (GC.GetTotalMemory(forceFullCollection: false) < most)
            return false;

        // Much of the heap may be garbage. Force a collection to find out, because under load the next one may come too late.
        var (now, last) = (Environment.TickCount64 * TimeSpan.TicksPerMillisecond, Volatile.Read(ref _lookedAt));
        if (now - last >= Pause.Ticks && Interlocked.CompareExchange(ref _lookedAt, now, last) == last)
            GC.Collect();

        return GC.GetTotalMemory(forceFullCollection: false) >= most;
    }
}
