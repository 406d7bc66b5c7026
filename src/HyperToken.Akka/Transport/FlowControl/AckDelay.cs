using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Transport;

/// <summary>
/// Delays acknowledgements on a busy link, as TCP does (RFC 1122, 4.2.3.2). They are sent with the next frame of another kind, when several
/// have accumulated, or after a short delay. Thread-safe.
/// </summary>
internal sealed class AckDelay : IDisposable
{
    private readonly Lock _lock = new();
    private readonly Action _wakeWriter;
    private readonly ITimer _timer;
    private Instant _busyUntil;
    private int _held;

    public AckDelay(Action wakeWriter, TimeProvider time)
    {
        _wakeWriter = wakeWriter;
        _timer = time.CreateTimer(_ => Release(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Records a queued acknowledgement. A quiet link sends it immediately, because no other frame is likely to follow.</summary>
    /// <param name="isFirst">True for the first frame that is queued while the writer sleeps.</param>
    /// <param name="now">The current time.</param>
    public void OnQueued(bool isFirst, Instant now)
    {
        lock (_lock)
        {
            // Count only while the writer sleeps: a writer that is awake sends the acknowledgement anyway.
            var isWriterAsleep = isFirst || _held > 0;
            if (isWriterAsleep)
                _held++;

            if (now >= _busyUntil || _held >= AckPolicy.MaxDelayed)
                Release();
            else if (isFirst)
                _timer.Change(AckPolicy.MaxDelay, Timeout.InfiniteTimeSpan);

            _busyUntil = now + AckPolicy.IdleAfter;
        }
    }

    /// <summary>Wakes the writer if acknowledgements are held back.</summary>
    public void Release()
    {
        if (TryEndDelay())
            _wakeWriter();
    }

    /// <summary>Ends the delay. Returns true if acknowledgements were held back; the caller must then run the link's writer.</summary>
    public bool TryEndDelay()
    {
        lock (_lock)
        {
            var wereHeld = _held > 0;
            _held = 0;
            return wereHeld;
        }
    }

    public void Dispose() => _timer.Dispose();
}
