namespace HyperToken.Transport;

/// <summary>The publishers that wait for a link's capacity: that of the whole network, and those of channels. Thread-safe.</summary>
internal sealed class CapacityWaiters
{
    private readonly Lock _lock = new();
    private HashSet<Action>? _waiting;

    public bool HasAny => Volatile.Read(ref _waiting) is not null;

    public void Add(Action onCapacity)
    {
        lock (_lock)
            (_waiting ??= []).Add(onCapacity);

        // The caller checks the link again, and the link checks for waiters: one of them has to see the other's write.
        Interlocked.MemoryBarrier();
    }

    /// <summary>Calls each of them once, and forgets them.</summary>
    public void WakeAll()
    {
        HashSet<Action>? waiting;
        lock (_lock)
            waiting = Interlocked.Exchange(ref _waiting, null);

        foreach (var onCapacity in waiting ?? [])
            onCapacity();
    }
}
