using System.Diagnostics;

namespace HyperToken.Benchmarks.Publishing;

/// <summary>Limits how far a publisher can get ahead of its slowest subscriber during one measurement.</summary>
internal sealed class Window
{
    public const int MaxMessages = 8192;

    private const int MaxBytes = 16 << 20;

    /// <summary>Longer than a subscriber of a topic waits for a missing message.</summary>
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(20);

    private readonly SharedCounters _counters;
    private readonly int _publisher;
    private readonly (int Node, long Before)[] _subscribers;
    private readonly int _size;
    private long _sent;

    public Window(SharedCounters counters, int publisher, int messageLength)
    {
        (_counters, _publisher) = (counters, publisher);
        _subscribers = [.. counters.OthersThan(publisher).Select(node => (node, counters.Count(publisher, node)))];
        _size = Math.Min(MaxMessages, MaxBytes / messageLength);
    }

    /// <summary>The number of messages that a caller publishes between two checks of the shared counters.</summary>
    public int Step => Math.Clamp(_size / 16, 1, 64);

    public long Sent => Interlocked.Read(ref _sent);

    /// <summary>The number of messages that each subscriber has received.</summary>
    public long[] Received => [.. _subscribers.Select(subscriber => _counters.Count(_publisher, subscriber.Node) - subscriber.Before)];

    public void Add(int messages) => Interlocked.Add(ref _sent, messages);

    /// <returns>False if messages seem to be lost.</returns>
    public ValueTask<bool> WaitForCapacityAsync() => WaitAsync(_size);

    /// <returns>False if messages seem to be lost.</returns>
    public ValueTask<bool> DrainAsync() => WaitAsync(0);

    private async ValueTask<bool> WaitAsync(int allowed)
    {
        var (last, movedAt) = (-1L, 0L);
        while (Slowest() is var slowest && Sent - slowest > allowed)
        {
            if (slowest != last)
                (last, movedAt) = (slowest, Stopwatch.GetTimestamp());
            else if (Stopwatch.GetElapsedTime(movedAt) > StallTimeout)
                return false;

            // Shared memory cannot signal, and spinning would take a core from the subscribers.
            await Task.Delay(1);
        }

        return true;
    }

    private long Slowest()
    {
        var slowest = long.MaxValue;
        foreach (var (node, before) in _subscribers)
            slowest = Math.Min(slowest, _counters.Count(_publisher, node) - before);

        return slowest;
    }
}
