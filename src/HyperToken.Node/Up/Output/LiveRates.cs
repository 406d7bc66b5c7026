using System.Diagnostics;
using HyperToken.Node.Up.Events;

namespace HyperToken.Node.Up.Output;

/// <summary>The throughput and latency of recent broadcasts, for the live view.</summary>
internal sealed class LiveRates
{
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(5);
    private readonly Queue<(long At, int Delivered)> _recent = [];

    /// <summary>The latency of the last broadcast.</summary>
    public Latency Latency { get; private set; } = Latency.Of([]);

    /// <summary>Deliveries a second over the last five seconds. Reading it discards older entries, so it is not thread-safe.</summary>
    public double DeliveriesPerSecond
    {
        get
        {
            while (_recent.TryPeek(out var oldest) && Stopwatch.GetElapsedTime(oldest.At) > Window)
                _recent.Dequeue();

            return _recent.Sum(broadcast => broadcast.Delivered) / Window.TotalSeconds;
        }
    }

    public void Record(BroadcastEvent broadcast)
    {
        _recent.Enqueue((Stopwatch.GetTimestamp(), broadcast.Delivered));
        Latency = broadcast.LatencyMs;
    }
}
