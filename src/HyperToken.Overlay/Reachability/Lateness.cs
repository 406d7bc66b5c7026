namespace HyperToken.Overlay.Reachability;

/// <summary>
/// Measures how late a peer's timers run while it waits for a dial-back. On a machine without CPU time, the dial may time out although
/// the address works.
/// </summary>
internal sealed class Lateness(Instant start)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>A fifth of the time that a dial-back may take.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(1);

    private TimeSpan _total;

    /// <summary>The time at which <see cref="Measure"/> has to be called next.</summary>
    public Instant NextDeadline { get; private set; } = start + Interval;

    /// <summary>Whether a time-out proves nothing, as of the latest <see cref="Measure"/>.</summary>
    public bool IsTooHigh => _total > Tolerance;

    public void Measure(Instant now)
    {
        if (now < NextDeadline)
            return;

        _total += now - NextDeadline;
        NextDeadline = now + Interval;
    }
}
