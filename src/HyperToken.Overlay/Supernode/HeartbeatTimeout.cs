using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Supernode;

/// <summary>
/// Adapts a leaf's time-out to the response times of its supernodes. Responses that arrive after the time-out count too.
/// </summary>
internal sealed class HeartbeatTimeout
{
    private const int MaxTimedOut = 4;

    private readonly AdaptiveTimeout _timeout;
    private readonly OrderedDictionary<PeerId, Instant> _timedOutRequests = [];

    /// <param name="min">The shortest time-out.</param>
    /// <param name="max">The longest time-out.</param>
    public HeartbeatTimeout(TimeSpan min, TimeSpan max) => _timeout = new AdaptiveTimeout(min, max);

    /// <summary>The time to wait for a response.</summary>
    public TimeSpan Current => _timeout.Current;

    /// <summary>Remembers a supernode that was given up, in case it answers after all.</summary>
    public void OnTimedOut(PeerId id, Instant? requestedAt)
    {
        _timedOutRequests[id] = requestedAt ?? Instant.Zero;
        if (_timedOutRequests.Count > MaxTimedOut)
            _timedOutRequests.RemoveAt(0);
    }

    /// <summary>Records a response.</summary>
    /// <param name="id">The supernode that answered.</param>
    /// <param name="requestedAt">The time of the first unanswered request, or null if none was open.</param>
    /// <param name="now">The current time.</param>
    public void OnResponse(PeerId id, Instant? requestedAt, Instant now)
    {
        // Count a timed-out request only once, because a supernode also sends a response unasked, when it steps down.
        if (_timedOutRequests.Remove(id, out var timedOutRequestAt))
            requestedAt ??= timedOutRequestAt;

        if (requestedAt is { } since)
            _timeout.RecordResponse(now - since);
    }
}
