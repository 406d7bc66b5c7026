namespace HyperToken.Node.Scheduling;

/// <summary>
/// Gives memory back to the system while the process is idle. The runtime collects only when a program allocates, so a quiet process
/// would keep for ever what its last large messages took.
/// </summary>
internal sealed class IdleCollector
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(10);

    /// <summary>A process that allocates less between two looks is idle, and nobody notices the pause.</summary>
    private const long IdleBytes = 4 << 20;

    /// <summary>Kept messages expire later, so it collects again after 2, 4, 8 … looks, and at last once in three hours.</summary>
    private const int MaxWait = 1024;

    private long _allocated;
    private int _wait = 1, _left = 1;

    public static async Task RunAsync(CancellationToken stop)
    {
        var collector = new IdleCollector();
        using var timer = new PeriodicTimer(LookEvery);
        await using var stopping = stop.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            if (collector.IsDue(GC.GetTotalAllocatedBytes()))
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        }
    }

    /// <summary>Says at each look whether to collect.</summary>
    public bool IsDue(long totalAllocated)
    {
        var isIdle = totalAllocated - _allocated < IdleBytes;
        _allocated = totalAllocated;
        if (!isIdle)
            (_wait, _left) = (1, 1);
        if (!isIdle || --_left > 0)
            return false;

        _left = _wait = Math.Min(2 * _wait, MaxWait);
        return true;
    }
}
