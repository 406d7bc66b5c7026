namespace HyperToken.Overlay;

/// <summary>
/// A time-out that stays a little longer than recent response times. On a busy machine every peer is slow, and early retries would only add
/// to the load.
/// </summary>
internal sealed class AdaptiveTimeout
{
    private readonly TimeSpan _min;
    private readonly TimeSpan _max;
    private bool _hasResponseSinceTimeout;

    /// <param name="min">The minimum and initial time-out.</param>
    /// <param name="max">The maximum time-out.</param>
    public AdaptiveTimeout(TimeSpan min, TimeSpan max)
    {
        _min = min;
        _max = max;
        Current = min;
    }

    /// <summary>The time to wait before a retry.</summary>
    public TimeSpan Current { get; private set; }

    /// <summary>Records a response time. A longer time raises the time-out at once; shorter times lower it gradually.</summary>
    public void RecordResponse(TimeSpan responseTime)
    {
        var withMargin = responseTime * 1.25;
        var next = withMargin > Current ? withMargin : Current - ((Current - withMargin) / 8);
        Current = next < _min ? _min : next > _max ? _max : next;
        _hasResponseSinceTimeout = true;
    }

    /// <summary>
    /// Records that a request timed out. The time-out grows, because the real response time must be longer. It stays the same if a response
    /// has arrived since the previous time-out: then one peer is unresponsive, but the network is not slow.
    /// </summary>
    public void RecordTimeout()
    {
        // Treating the elapsed time-out as a response time raises it by the margin.
        if (!_hasResponseSinceTimeout)
            RecordResponse(Current);

        _hasResponseSinceTimeout = false;
    }
}
