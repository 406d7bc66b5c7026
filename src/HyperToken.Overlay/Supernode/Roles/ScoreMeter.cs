using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Supernode;

/// <summary>Measures this peer's uptime, bandwidth and reliability, and computes its <see cref="SupernodeScore"/> from them.</summary>
internal sealed class ScoreMeter(SupernodeSettings settings)
{
    private BandwidthMeter? _bandwidth;

    public ReliabilityMeter Reliability { get; } = new();

    public Instant StartedAt { get; set; }

    public void Add(SendQueuesSampled sample) => (_bandwidth ??= new BandwidthMeter()).Add(sample);

    /// <summary>Updates the peer's score, and whether it is eligible to be a supernode.</summary>
    public void Update(OwnRole own, int openLinks, Instant now)
    {
        var capacity = _bandwidth?.CapacityAt(now) ?? double.PositiveInfinity;
        var bandwidth = Math.Min(capacity, settings.Bandwidth);
        own.HasSlowUplink = capacity < settings.Minima.MinBandwidth;
        var stats = new NodeStats(now - StartedAt, bandwidth, Reliability.FailureRate(now), openLinks);
        own.Score = (float)SupernodeScore.Of(stats, settings.Minima);
        own.IsEligible = own.Self.IsDialable && own.Score >= settings.MinScore && SupernodeScore.MeetsMinima(stats, settings.Minima);
    }
}
