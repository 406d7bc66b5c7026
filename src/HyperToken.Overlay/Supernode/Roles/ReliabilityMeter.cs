namespace HyperToken.Overlay.Supernode;

/// <summary>
/// Measures a peer's own reliability. It counts the supernodes that stopped responding to it against the responses that arrived. Both
/// counts decay to about a third in ten minutes, which is longer than the default <see cref="SupernodeSettings.GracePeriod"/> and shorter
/// than the uptime required of a supernode.
/// </summary>
/// <remarks>
/// The failure rate always includes a few assumed successes. So a single failure after a start does not disqualify a peer, and old failures
/// fade when nothing happens for long. A peer that served badly an hour ago may try again.
/// </remarks>
internal sealed class ReliabilityMeter
{
    private const double DecayMicros = 600e6;
    private const double AssumedSuccesses = 10;
    private double _successes;
    private double _failures;
    private Instant _at;

    /// <summary>Records a success.</summary>
    public void Succeeded(Instant now)
    {
        Decay(now);
        _successes++;
    }

    /// <summary>Records a failure that this peer may have caused.</summary>
    public void Failed(Instant now)
    {
        Decay(now);
        _failures++;
    }

    /// <summary>Returns the recent share of failures: 0 if there were none, and always below 1.</summary>
    public double FailureRate(Instant now)
    {
        Decay(now);
        return _failures / (_failures + _successes + AssumedSuccesses);
    }

    private void Decay(Instant now)
    {
        // The decay within a second is negligible, so skip it.
        if (now.Micros - _at.Micros < 1_000_000)
            return;

        var kept = Math.Exp((_at.Micros - now.Micros) / DecayMicros);
        _successes *= kept;
        _failures *= kept;
        _at = now;
    }
}
