using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Diagnostics;

namespace HyperToken.Benchmarks.Publishing;

/// <summary>
/// Counts the messages that one node receives from one publisher. Each node publishes to its own topic, to which all other nodes subscribe,
/// so every delivery crosses a connection. The first eight bytes of a message are zero, <see cref="Greeting"/>, or the time at which it was
/// published.
/// </summary>
internal sealed class Inbox(SharedCounters counters, int publisher, int subscriber)
{
    public const long Greeting = -1;

    private readonly ConcurrentQueue<double> _delays = new();
    private long _count;

    public string Topic { get; } = TopicOf(publisher);

    public static string TopicOf(int publisher) => $"from.{publisher}";

    public static byte[] Stamped(int length, long stamp)
    {
        var message = new byte[length];
        BinaryPrimitives.WriteInt64LittleEndian(message, stamp);
        return message;
    }

    public void OnReceived(ReadOnlySpan<byte> message)
    {
        var stamp = BinaryPrimitives.ReadInt64LittleEndian(message);
        if (stamp == Greeting)
        {
            counters.SetGreeted(publisher, subscriber);
            return;
        }

        // All processes of a machine read the same clock.
        if (stamp != 0)
            _delays.Enqueue(Stopwatch.GetElapsedTime(stamp).TotalMilliseconds);

        Count();
    }

    public void Count() => counters.SetCount(publisher, subscriber, Interlocked.Increment(ref _count));

    /// <summary>Returns the delays since the last call, in milliseconds.</summary>
    public IEnumerable<double> TakeDelays()
    {
        while (_delays.TryDequeue(out var delay))
            yield return delay;
    }
}
