namespace HyperToken.Log;

/// <summary>Bounds the mailbox of a log whose disk is slower than the network. The peer's actor adds, and the log's actor removes.</summary>
/// <param name="wakePublisher">Is called when the peer may publish again.</param>
internal sealed class LogBacklog(Action wakePublisher)
{
    private const long MaxBytes = 64 << 20;
    private const int MaxPublishers = 4096;

    /// <summary>The memory that a message in a mailbox takes beside its content.</summary>
    private const int Overhead = 512;

    private long _bytes;
    private long _dropped;
    private int _publishers;
    private volatile bool _isAwaited;

    public long Dropped => Interlocked.Read(ref _dropped);

    /// <summary>Whether the messages of other peers have to be dropped.</summary>
    public bool IsFull => Interlocked.Read(ref _bytes) > MaxBytes;

    /// <summary>The number of own messages whose callers wait for disks.</summary>
    public int Publishers => Volatile.Read(ref _publishers);

    private bool HasRoom => Publishers < MaxPublishers && Interlocked.Read(ref _bytes) < MaxBytes / 2;

    /// <summary>Whether the peer may publish another message. If not, it is woken when it may.</summary>
    public bool MayPublish()
    {
        if (HasRoom)
            return true;

        // Ask again, because the log may have made room before it knew that somebody waits.
        _isAwaited = true;
        Interlocked.MemoryBarrier();
        return HasRoom;
    }

    public void Add(long bytes) => Interlocked.Add(ref _bytes, bytes + Overhead);

    public void Remove(long bytes)
    {
        Interlocked.Add(ref _bytes, -(bytes + Overhead));
        WakeIfRoom();
    }

    public void AddPublisher() => Interlocked.Increment(ref _publishers);

    public void RemovePublisher()
    {
        Interlocked.Decrement(ref _publishers);
        WakeIfRoom();
    }

    public void CountDropped(int count) => Interlocked.Add(ref _dropped, count);

    private void WakeIfRoom()
    {
        if (!_isAwaited || !HasRoom)
            return;

        _isAwaited = false;
        wakePublisher();
    }
}
