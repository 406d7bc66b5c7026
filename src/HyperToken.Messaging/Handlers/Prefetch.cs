using System.Numerics;

namespace HyperToken.Messaging.Handlers;

/// <summary>Estimates how many messages a group's member should have in stock, so that it never waits for the network.</summary>
internal sealed class Prefetch
{
    private const int MaxCount = 512;

    private static readonly TimeSpan StockTime = TimeSpan.FromMilliseconds(100);

    /// <summary>The moving average of the time from taking a message to confirming it.</summary>
    private TimeSpan? _averageHandlingTime;

    /// <summary>
    /// Returns how many messages a member with some capacity handles in a few milliseconds. With a full stock, handling a message costs
    /// about as much as sending it.
    /// </summary>
    public static int HeadStartOf(int capacity) => capacity > MaxCount ? capacity : capacity / 32;

    public void OnHandled(TimeSpan time)
    {
        var taken = TimeSpan.FromTicks(Math.Min(time.Ticks, 2 * StockTime.Ticks));
        _averageHandlingTime = (((_averageHandlingTime ?? taken) * 7) + taken) / 8;
    }

    public int CountFor(int slots)
    {
        var wanted = _averageHandlingTime is { } average ? Math.Min(slots * StockTime.Ticks / Math.Max(1, average.Ticks), MaxCount) : 0;

        // Each change costs a message, and a power of two changes rarely.
        return wanted == 0 ? 0 : 1 << BitOperations.Log2((ulong)wanted);
    }
}
