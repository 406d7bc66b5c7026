namespace HyperToken.Overlay.Loss;

/// <summary>
/// Runs a timer while probes are on their way. A process that stalls, as for its compiler or for a free core, delays a probe just as a
/// retransmission does, but it delays this timer too.
/// </summary>
internal sealed class StallWatch
{
    private static readonly TimeSpan Tolerance = TimeSpan.FromMilliseconds(30);

    /// <summary>No stall that looks like a retransmission fits between two ticks.</summary>
    private static readonly TimeSpan Interval = ProbeSeries.Retransmission - Tolerance;

    private Instant _until;
    private Instant _isLateUntil;

    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>Keeps the timer running until the next probe has come or timed out.</summary>
    public void Extend(Instant now)
    {
        Advance(now);
        _until = now + ProbeSeries.Timeout;
        NextDeadline = Instant.Min(NextDeadline, now + Interval);
    }

    public void Advance(Instant now)
    {
        if (now < NextDeadline)
            return;

        if (now - NextDeadline > Tolerance)
            _isLateUntil = now + (2 * ProbeSeries.Timeout);

        NextDeadline = now < _until ? now + Interval : Instant.Never;
    }

    public bool WasJustLate(Instant now) => now < _isLateUntil;
}
