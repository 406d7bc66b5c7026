namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// A congestion window for a peer's own messages, driven by the delay of acknowledgements. In a busy network the window shrinks and the
/// publisher waits, as with TCP. Otherwise messages would pile up at slow peers, and late acknowledgements would be mistaken for losses.
/// </summary>
internal sealed class PublishWindow
{
    private const int UsualFirst = 16;

    /// <summary>A smaller window would not speed up a busy network: a link carries several messages at nearly the cost of one.</summary>
    private const int Smallest = 4;

    private const int UsualLargest = 1 << 20;

    /// <summary>Slow start ends when a delay exceeds the minimum delay by this much.</summary>
    private static readonly TimeSpan StartSlack = TimeSpan.FromMilliseconds(62.5);

    /// <summary>The upper limit of the minimum delay. A higher value was measured in a network that was already busy.</summary>
    private static readonly TimeSpan LongestIdle = TimeSpan.FromSeconds(1);

    /// <summary>
    /// If all acknowledgements are late for this long at the minimum window size, the cause is a slower path and not congestion.
    /// </summary>
    private static readonly TimeSpan Doubt = TimeSpan.FromSeconds(10);

    private readonly int _largest;
    private double _size;
    private bool _isStarting = true;
    private Instant _shrunkAt;
    private TimeSpan _shortest = LongestIdle;
    private Instant _lateSince = Instant.Never;
    private TimeSpan _shortestLate;

    /// <param name="first">The initial size, at least 4.</param>
    /// <param name="largest">The maximum size.</param>
    public PublishWindow(int first = UsualFirst, int largest = UsualLargest)
    {
        _size = first;
        _largest = largest;
    }

    /// <summary>
    /// An acknowledgement is late if it exceeds the minimum delay by this much. A quarter of a second is normal on a busy machine, and a
    /// smaller window would not shorten it.
    /// </summary>
    public TimeSpan Slack { private get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>The number of messages that may be in flight.</summary>
    public int Size => (int)_size;

    /// <summary>Records that a message of this peer was acknowledged.</summary>
    /// <param name="publishedAt">The time at which it was published.</param>
    /// <param name="now">The current time.</param>
    /// <param name="underWay">
    /// The number of messages in flight, including this one. The window grows only while more than half of it is used.
    /// </param>
    public void Acknowledged(Instant publishedAt, Instant now, int underWay)
    {
        var delay = now - publishedAt;
        _shortest = delay < _shortest ? delay : _shortest;
        var longest = _shortest + Slack;
        _isStarting &= delay <= _shortest + StartSlack;
        if (delay <= longest)
        {
            _lateSince = Instant.Never;

            // As in TCP: double with every round trip until the delay rises, then grow by one.
            if (2 * underWay > Size)
                _size = Math.Min(_largest, _size + (_isStarting ? 1 : 1 / _size));
        }
        else if (publishedAt >= _shrunkAt)
        {
            // Shrink once per round trip: earlier messages were sent with the larger window.
            _size = Math.Max(Smallest, _size * Math.Max(0.5, longest / delay));
            _shrunkAt = now;
        }

        if (delay > longest && Size == Smallest)
            Doubted(delay, now);
    }

    /// <summary>Adopts the shortest late delay as the new minimum once all acknowledgements have been late for long enough.</summary>
    private void Doubted(TimeSpan delay, Instant now)
    {
        if (_lateSince == Instant.Never)
            (_lateSince, _shortestLate) = (now, delay);

        _shortestLate = delay < _shortestLate ? delay : _shortestLate;
        if (now - _lateSince < Doubt)
            return;

        _shortest = _shortestLate < LongestIdle ? _shortestLate : LongestIdle;
        _lateSince = Instant.Never;
    }
}
