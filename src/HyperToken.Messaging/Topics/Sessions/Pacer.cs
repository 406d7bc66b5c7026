namespace HyperToken.Messaging.Topics;

/// <summary>
/// Decides when a <see cref="Session"/> may send its next short segment. A packet costs several times as much as an item, so while packets
/// are queuing, the items of a few round trips travel together. As with Nagle's algorithm, the first item after a pause never waits.
/// </summary>
internal sealed class Pacer
{
    /// <summary>The pause between segments, as a multiple of the measured queuing delay.</summary>
    private const int DelaysPerPause = 6;

    /// <summary>Shorter delays are jitter, or the drift of two clocks.</summary>
    private static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan DelaySampleLifetime = TimeSpan.FromSeconds(1);

    private (TimeSpan Delay, Instant At) _lastSegment;
    private TimeSpan _pause;

    public Instant NextSegmentAt { get; private set; }

    /// <summary>
    /// Records how much longer a segment from the other side has taken than its fastest packet. One slow segment alone does not mean a
    /// queue.
    /// </summary>
    /// <remarks>
    /// Bare acknowledgements are too rare to show when a queue has drained. If they counted, a lone publisher would pause with idle links.
    /// </remarks>
    public void OnSegmentReceived(TimeSpan delay, Instant now)
    {
        var standing = delay < _lastSegment.Delay ? delay : _lastSegment.Delay;
        _pause = standing < MinDelay ? TimeSpan.Zero : standing < MaxPause / DelaysPerPause ? standing * DelaysPerPause : MaxPause;
        _lastSegment = (delay, now);
    }

    public void OnSegmentSent(Instant now) => NextSegmentAt = now - _lastSegment.At < DelaySampleLifetime ? now + _pause : now;
}
