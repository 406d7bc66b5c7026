using System.Collections.Concurrent;
using System.Diagnostics;
using HyperToken.Benchmarks.Publishing;

namespace HyperToken.Benchmarks.Orders;

/// <summary>Counts the orders of one node in its row of the shared counters, and reads the sums of all nodes.</summary>
internal sealed class Ledger(SharedCounters counters, int node)
{
    private const int AcceptedColumn = 0;
    private const int BilledColumn = 1;

    private readonly ConcurrentQueue<double> _delays = new();
    private readonly Lock _lock = new();
    private long _accepted;
    private long _billed;

    public long Accepted => SumOf(AcceptedColumn);

    public long Billed => SumOf(BilledColumn);

    public long Backlog => Accepted - Billed;

    /// <summary>Returns the number of the order on this node.</summary>
    public long CountAccepted()
    {
        lock (_lock)
        {
            counters.SetCount(node, AcceptedColumn, ++_accepted);
            return _accepted;
        }
    }

    public void CountBilled(Order order)
    {
        // All processes of a machine read the same clock.
        if (order.Stamp > 0)
            _delays.Enqueue(Stopwatch.GetElapsedTime(order.Stamp).TotalMilliseconds);

        lock (_lock)
            counters.SetCount(node, BilledColumn, ++_billed);
    }

    /// <summary>Returns the delays since the last call, in milliseconds.</summary>
    public IEnumerable<double> TakeDelays()
    {
        while (_delays.TryDequeue(out var delay))
            yield return delay;
    }

    private long SumOf(int column)
    {
        var sum = 0L;
        for (var row = 0; row < counters.Nodes; row++)
            sum += counters.Count(row, column);

        return sum;
    }
}
