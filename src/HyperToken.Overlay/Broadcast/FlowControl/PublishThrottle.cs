using static HyperToken.Overlay.Durations;

namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// Slows a publisher while the lines of most peers are full. As in random early detection, its chance to pass falls with the delay. All
/// publishers have the same chance, and they do not all resume at once. <see cref="OriginShares"/> exempts the light ones.
/// </summary>
internal sealed class PublishThrottle(RandomSource random)
{
    /// <summary>Publishers are slowed from this delay on. With shorter queues, lines would often idle.</summary>
    public static readonly TimeSpan TargetDelay = TimeSpan.FromSeconds(3.5);

    /// <summary>Each further step of delay lets a publisher pass 1/e as often.</summary>
    private static readonly TimeSpan DelayStep = TimeSpan.FromSeconds(0.6);

    private static readonly TimeSpan RedrawInterval = TimeSpan.FromSeconds(5);

    /// <summary>Full lines keep delivering. After this long without a message, the reports are outdated or lies.</summary>
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(5);

    /// <summary>The time over which the publisher's rate is averaged.</summary>
    private static readonly TimeSpan RateSpan = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(1);

    private TimeSpan _delay;
    private TimeSpan _coming;
    private TimeSpan _tolerance;
    private Instant _redrawAt;
    private Instant _publishedAt;
    private Instant _pausedUntil;
    private double _recentBytes;
    private TimeSpan _recentTime = RateSpan / 8;
    private bool _isPacing;

    /// <summary>Whether the next message has to wait.</summary>
    public bool HoldsMessages { get; private set; }

    /// <summary>Whether the next chunk has to wait. Chunks tolerate more, so that large messages end before further ones begin.</summary>
    public bool HoldsChunks { get; private set; }

    /// <param name="delay">The delay that most peers report.</param>
    /// <param name="coming">The delay that admitted messages are about to cause.</param>
    /// <param name="lastMessageAt">The time at which this peer last received or published a message.</param>
    /// <param name="now">The current time.</param>
    public void Update(TimeSpan delay, TimeSpan coming, Instant lastMessageAt, Instant now)
    {
        _delay = delay;
        _coming = coming;
        _isPacing |= delay > TargetDelay;
        if (Longer(delay, coming) > TargetDelay && now >= _redrawAt)
        {
            _tolerance = -Math.Log((1.0 + random.Next(int.MaxValue)) / int.MaxValue) * DelayStep;
            _redrawAt = now + RedrawInterval;
        }

        var limit = TargetDelay + _tolerance;
        var isPaused = now + Congestion.Tick < _pausedUntil;
        HoldsMessages = now - lastMessageAt < MaxSilence && (isPaused || Longer(delay, coming) > limit);
        HoldsChunks = isPaused || delay > limit + (TargetDelay / 2);
    }

    /// <summary>A publisher that has waited may at most double its average rate, because reports take seconds to return.</summary>
    public void OnPublished(int bytes, bool isChunk, Instant now)
    {
        var weight = _recentBytes == 0 ? 1 : Math.Exp((_publishedAt - now) / RateSpan);
        _recentBytes = (weight * _recentBytes) + bytes;
        _recentTime = (weight * _recentTime) + ((1 - weight) * RateSpan);
        _publishedAt = now;
        _redrawAt = now;
        if (_isPacing || (isChunk && _delay > MaxPause))
            _pausedUntil = Instant.Max(now, _pausedUntil) + Shorter(MaxPause, bytes / (2 * _recentBytes) * _recentTime);

        Update(_delay, _coming, now, now);
    }
}
