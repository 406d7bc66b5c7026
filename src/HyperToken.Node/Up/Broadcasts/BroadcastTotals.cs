using System.Diagnostics;

namespace HyperToken.Node.Up.Broadcasts;

/// <summary>The totals over all broadcasts of <c>up</c> or <c>soak</c> that have reached all peers or timed out.</summary>
internal sealed class BroadcastTotals
{
    private readonly Lock _lock = new();
    private int _inFlight;
    private long _busySince;
    private TimeSpan _busy;

    public int Broadcasts { get; private set; }

    public long Delivered { get; private set; }

    public long Expected { get; private set; }

    public long PayloadsReceived { get; private set; }

    /// <summary>Deliveries ÷ expected deliveries; 1 before anything is expected.</summary>
    public double DeliveryRate => Expected == 0 ? 1 : (double)Delivered / Expected;

    /// <summary>Payload frames received ÷ expected deliveries; 0 before anything is expected.</summary>
    public double CopiesPerPeer => Expected == 0 ? 0 : (double)PayloadsReceived / Expected;

    /// <summary>Deliveries per second, counting only the time in which a broadcast was in flight.</summary>
    public double DeliveriesPerSecond => Busy > TimeSpan.Zero ? Delivered / Busy.TotalSeconds : 0;

    private TimeSpan Busy
    {
        get
        {
            lock (_lock)
                return _inFlight == 0 ? _busy : _busy + Stopwatch.GetElapsedTime(_busySince);
        }
    }

    public void OnStarted()
    {
        lock (_lock)
        {
            if (_inFlight++ == 0)
                _busySince = Stopwatch.GetTimestamp();
        }
    }

    /// <summary>Records a finished broadcast. The argument is null if publishing failed.</summary>
    public void OnEnded(TrackedBroadcast? broadcast)
    {
        lock (_lock)
        {
            if (--_inFlight == 0)
                _busy += Stopwatch.GetElapsedTime(_busySince);

            if (broadcast is null)
                return;

            Broadcasts++;
            Delivered += broadcast.Delivered;
            Expected += broadcast.Expected;
            PayloadsReceived += broadcast.PayloadsReceived;
        }
    }
}
