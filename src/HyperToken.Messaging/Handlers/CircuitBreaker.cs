namespace HyperToken.Messaging.Handlers;

/// <summary>
/// Slows a subscription down when many different messages fail in a row, because the cause is most likely a service that the handlers
/// need. The breaker then opens, and lets only probes through until one succeeds.
/// </summary>
/// <remarks>
/// It takes far more failures of messages with a limit on their attempts. Those may just be bad, and must be parked quickly. The limit on
/// parked messages usually stops such a subscription first, and <see cref="Log.OutageRecovery"/> retries them.
/// </remarks>
internal sealed class CircuitBreaker
{
    public const int MaxFailuresInARow = 10;

    private const int MaxLimitedFailuresInARow = Log.DeliveryWindow.MaxOpen;

    private static readonly TimeSpan MinProbeInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MaxProbeInterval = TimeSpan.FromSeconds(1);

    private int _failuresInARow;
    private int _limitedFailuresInARow;
    private TimeSpan _probeInterval;

    public bool IsOpen => _failuresInARow > MaxFailuresInARow || _limitedFailuresInARow > MaxLimitedFailuresInARow;

    /// <summary>The time until which no attempt may begin, or null.</summary>
    public Instant? PausedUntil { get; private set; }

    public void Advance(Instant now) => PausedUntil = PausedUntil <= now ? null : PausedUntil;

    public void OnProbe(Instant now)
    {
        PausedUntil = now + _probeInterval;
        _probeInterval = 2 * _probeInterval < MaxProbeInterval ? 2 * _probeInterval : MaxProbeInterval;
    }

    public void OnOutcome(Job job, Outcome outcome)
    {
        if (outcome.Kind == OutcomeKind.Confirmed)
        {
            _failuresInARow = 0;
            _limitedFailuresInARow = 0;
        }

        // A declined message has probed nothing, so the next one may try at once.
        if (outcome.Kind is OutcomeKind.Confirmed or OutcomeKind.Unwanted or OutcomeKind.Unreadable)
            PausedUntil = null;
        if (outcome is not { Kind: OutcomeKind.Failed, IsError: true })
            return;

        job.Errors++;
        if (job.Errors > 1 || IsOpen)
            return;

        if (outcome.HasAttemptLimit)
            _limitedFailuresInARow++;
        else
            _failuresInARow++;

        _probeInterval = MinProbeInterval;
    }
}
