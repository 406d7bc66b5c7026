namespace HyperToken.Overlay.Supernode;

/// <summary>
/// Scores how well a peer would serve others, from 0 to 1. Uptime counts for 0.25, bandwidth and reliability for 0.30 each, and connections
/// for 0.15. Uptime, bandwidth and connections earn their full weight at twice their <see cref="SupernodeMinima"/>.
/// </summary>
/// <remarks>
/// The score is always in range, whatever the input. Negative values count as zero, infinite ones as very large, and values
/// that are not a number as the worst possible.
/// </remarks>
internal static class SupernodeScore
{
    private const double UptimeWeight = 0.25;
    private const double BandwidthWeight = 0.30;
    private const double ReliabilityWeight = 0.30;
    private const double ConnectionsWeight = 0.15;

    /// <summary>Returns the score, 0 to 1. A minimum of zero or less always earns the full weight.</summary>
    public static double Of(in NodeStats stats, SupernodeMinima minima)
    {
        ArgumentNullException.ThrowIfNull(minima);
        return (ShareOfWeight(stats.Uptime.Ticks, minima.MinUptime.Ticks) * UptimeWeight)
            + (ShareOfWeight(stats.BandwidthOut, minima.MinBandwidth) * BandwidthWeight)
            + (Reliability(stats.FailureRate) * ReliabilityWeight)
            + (ShareOfWeight(stats.Connections, minima.MinConnections) * ConnectionsWeight);
    }

    /// <summary>Whether uptime, bandwidth and connections all meet their minimum. Reliability has none.</summary>
    public static bool MeetsMinima(in NodeStats stats, SupernodeMinima minima)
    {
        ArgumentNullException.ThrowIfNull(minima);
        return Reaches(stats.Uptime.Ticks, minima.MinUptime.Ticks)
            && Reaches(stats.BandwidthOut, minima.MinBandwidth)
            && Reaches(stats.Connections, minima.MinConnections);
    }

    private static double ShareOfWeight(double value, double minimum) =>
        minimum > 0 ? Math.Min(Sanitized(value) / (2 * minimum), 1) : 1;

    private static bool Reaches(double value, double minimum) => !(Sanitized(value) < minimum);

    private static double Reliability(double failureRate) =>
        double.IsNaN(failureRate) ? 0 : 1 - Math.Clamp(failureRate, 0, 1);

    /// <summary>Makes a value finite, so that infinity is never divided by infinity.</summary>
    private static double Sanitized(double value) => double.IsNaN(value) ? 0 : Math.Clamp(value, 0, double.MaxValue);
}

/// <summary>
/// The measurements behind a peer's score. Values from other peers are not checked here, because <see cref="SupernodeScore"/>
/// accepts any input.
/// </summary>
/// <param name="Uptime">The time since the peer started.</param>
/// <param name="BandwidthOut">
/// The bytes per second that the peer can send, as configured or measured. This is its capacity, not its current traffic, which
/// is close to zero in an idle network.
/// </param>
/// <param name="FailureRate">The share of the peer's recent actions that failed, 0 to 1.</param>
/// <param name="Connections">The number of open links.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct NodeStats(TimeSpan Uptime, double BandwidthOut, double FailureRate, int Connections);
