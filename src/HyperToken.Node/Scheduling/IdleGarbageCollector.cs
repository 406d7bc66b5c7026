namespace HyperToken.Node.Scheduling;

/// <summary>
/// Returns memory to the operating system while the process is idle. The runtime collects garbage only when the program allocates, so an
/// idle process would hold the memory of its last large messages forever.
/// </summary>
internal sealed class IdleGarbageCollector
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);

    /// <summary>A process that allocates less than this between two checks is idle, so a GC pause does no harm.</summary>
    private const long IdleBytes = 4 << 20;

    /// <summary>
    /// The most checks between two collections, about three hours. Retained messages keep expiring while the process is idle, so it
    /// collects again after 2, 4, 8 … checks.
    /// </summary>
    private const int MaxBackoffChecks = 1024;

    private long _allocated;
    private int _backoffChecks = 1, _checksLeft = 1;

    public static async Task RunAsync(CancellationToken stop)
    {
        var collector = new IdleGarbageCollector();
        using var timer = new PeriodicTimer(CheckInterval);
        await using var stopping = stop.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            if (collector.TryTakeDueCollection(GC.GetTotalAllocatedBytes()))
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        }
    }

    /// <summary>Records one check. If a collection is due, schedules the next one and returns true: the caller then collects.</summary>
    public bool TryTakeDueCollection(long totalAllocated)
    {
        var isIdle = totalAllocated - _allocated < IdleBytes;
        _allocated = totalAllocated;
        if (!isIdle)
        {
            _backoffChecks = 1;
            _checksLeft = 1;
        }

        if (!isIdle || --_checksLeft > 0)
            return false;

        _checksLeft = _backoffChecks = Math.Min(2 * _backoffChecks, MaxBackoffChecks);
        return true;
    }
}
