namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// A congestion window for a peer's own messages, driven by the delay of acknowledgements. In a busy network the window shrinks and the
/// publisher waits, as with TCP. Otherwise messages would pile up at slow peers, and late acknowledgements would be mistaken for losses.
/// </summary>
internal sealed class PublishWindow
{
    /// <summary>
    /// The minimum size. A smaller window would not speed up a busy network: a link carries several messages at nearly the cost of one.
    /// </summary>
    public const int MinSize = 4;

    private const int DefaultInitialSize = 16;
    private const int DefaultMaxSize = 1 << 20;

    /// <summary>Slow start ends when a delay exceeds the minimum delay by this much.</summary>
    private static readonly TimeSpan SlowStartTolerance = TimeSpan.FromMilliseconds(62.5);

    /// <summary>
    /// The cap on the minimum delay, which estimates the delay of an idle network. If even the fastest acknowledgement takes longer, the
    /// network is assumed to have been busy from the start.
    /// </summary>
    private static readonly TimeSpan MaxBaseDelay = TimeSpan.FromSeconds(1);

    /// <summary>
    /// If all acknowledgements are late for this long at the minimum window size, the minimum delay is reset: the cause is a slower path
    /// and not congestion.
    /// </summary>
    private static readonly TimeSpan RecalibrateAfter = TimeSpan.FromSeconds(10);

    private readonly int _maxSize;
    private double _size;
    private bool _isSlowStart = true;
    private Instant _shrunkAt;
    private TimeSpan _minDelay = MaxBaseDelay;
    private Instant _lateSince = Instant.Never;
    private TimeSpan _minLateDelay;

    /// <param name="initialSize">The initial size, at least 4.</param>
    /// <param name="maxSize">The maximum size.</param>
    public PublishWindow(int initialSize = DefaultInitialSize, int maxSize = DefaultMaxSize)
    {
        _size = initialSize;
        _maxSize = maxSize;
    }

    /// <summary>
    /// An acknowledgement is late if it exceeds the minimum delay by this much. The default is generous: an extra 250 ms is normal on a
    /// busy machine, and a smaller window would not shorten it.
    /// </summary>
    public TimeSpan DelayTolerance { private get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>The number of messages that may be in flight.</summary>
    public int Size => (int)_size;

    /// <summary>Records that a message of this peer was acknowledged.</summary>
    /// <param name="publishedAt">The time at which it was published.</param>
    /// <param name="now">The current time.</param>
    /// <param name="inFlight">
    /// The number of messages in flight, including this one. The window grows only while more than half of it is used.
    /// </param>
    public void OnAcknowledged(Instant publishedAt, Instant now, int inFlight)
    {
        var delay = now - publishedAt;
        _minDelay = delay < _minDelay ? delay : _minDelay;
        var lateThreshold = _minDelay + DelayTolerance;
        _isSlowStart &= delay <= _minDelay + SlowStartTolerance;
        if (delay <= lateThreshold)
        {
            _lateSince = Instant.Never;

            // As in TCP: double with every round trip until the delay rises, then grow by one.
            if (2 * inFlight > Size)
                _size = Math.Min(_maxSize, _size + (_isSlowStart ? 1 : 1 / _size));
        }
        else if (publishedAt >= _shrunkAt)
        {
            // Shrink once per round trip: earlier messages were sent with the larger window.
            _size = Math.Max(MinSize, _size * Math.Max(0.5, lateThreshold / delay));
            _shrunkAt = now;
        }

        if (delay > lateThreshold && Size == MinSize)
            Recalibrate(delay, now);
    }

    /// <summary>Adopts the shortest late delay as the new minimum once all acknowledgements have been late for long enough.</summary>
    private void Recalibrate(TimeSpan delay, Instant now)
    {
        if (_lateSince == Instant.Never)
        {
            _lateSince = now;
            _minLateDelay = delay;
        }

        _minLateDelay = delay < _minLateDelay ? delay : _minLateDelay;
        if (now - _lateSince < RecalibrateAfter)
            return;

        _minDelay = _minLateDelay < MaxBaseDelay ? _minLateDelay : MaxBaseDelay;
        _lateSince = Instant.Never;
    }
}
