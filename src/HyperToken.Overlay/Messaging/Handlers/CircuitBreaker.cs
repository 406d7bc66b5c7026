namespace HyperToken.Overlay.Handlers;

/// <summary>
/// Tells an outage from bad messages. When many different messages fail in a row, the cause is most likely a service that the handlers
/// need. The breaker then opens: it lets only probes through, and spares messages from being parked, until one succeeds.
/// </summary>
internal sealed class CircuitBreaker
{
    private const int MaxFailuresInARow = 10;

    private static readonly TimeSpan MinProbeInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MaxProbeInterval = TimeSpan.FromSeconds(1);

    /// <summary>The messages may be bad after all, and then must not hold up those behind them for good.</summary>
    private static readonly TimeSpan ParkInterval = TimeSpan.FromMinutes(1);

    private int _failuresInARow;
    private TimeSpan _probeInterval;
    private Instant _nextParkAt;

    public bool IsOpen => _failuresInARow > MaxFailuresInARow;

    /// <summary>The time until which no attempt may begin, or null.</summary>
    public Instant? PausedUntil { get; private set; }

    public void Advance(Instant now) => PausedUntil = PausedUntil <= now ? null : PausedUntil;

    public void OnProbe(Instant now)
    {
        PausedUntil = now + _probeInterval;
        _probeInterval = 2 * _probeInterval < MaxProbeInterval ? 2 * _probeInterval : MaxProbeInterval;
    }

    /// <summary>Records the outcome of an attempt, and returns the outcome that applies.</summary>
    public Outcome Judge(QueuedJob job, Outcome outcome, Instant now)
    {
        if (outcome.Kind == OutcomeKind.Confirmed)
            (_failuresInARow, PausedUntil) = (0, null);

        // Such a message has probed nothing.
        if (outcome.Kind is OutcomeKind.Unwanted or OutcomeKind.Unreadable)
            PausedUntil = null;
        if (!outcome.IsError)
            return outcome;

        if (job.Errors++ == 0 && !IsOpen && ++_failuresInARow > MaxFailuresInARow)
            (_probeInterval, _nextParkAt) = (MinProbeInterval, now + ParkInterval);
        if (!IsOpen)
            return outcome;
        if (outcome.Kind == OutcomeKind.Failed || now < _nextParkAt)
            return outcome with { Kind = OutcomeKind.Failed, IsOutage = true };

        _nextParkAt = now + ParkInterval;
        return outcome with { IsOutage = true };
    }
}
