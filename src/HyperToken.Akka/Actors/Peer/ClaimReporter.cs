using HyperToken.LifeCycle;
using HyperToken.Overlay;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Peer;

namespace HyperToken.Actors;

/// <summary>Connects a peer's claims to its life cycle, inside the peer's actor. It polls only while copies are under way.</summary>
internal sealed class ClaimReporter(PeerBlueprint blueprint, PeerComponent peer, IPeerOutput output)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan IntervalWhileWaiting = TimeSpan.FromSeconds(1);

    private bool _hasCaughtUp;

    public Instant NextDeadline { get; private set; } = Instant.Never;

    private PeerLifeCycle LifeCycle => blueprint.LifeCycle;

    /// <summary>Only a peer that other processes can dial has a readiness probe, and keeps claims for them.</summary>
    public void OnJoined(Instant now)
    {
        if (_hasCaughtUp || blueprint.Keys is null || !peer.Self.IsDialable)
            return;

        _hasCaughtUp = true;
        peer.CatchUpOnClaims(now, output);
        Report(now);
    }

    public void FollowDrain(Instant now)
    {
        peer.SetDraining(LifeCycle.IsDraining, now, output);
        Report(now);
    }

    public void Report(Instant now)
    {
        var holding = Measure();
        LifeCycle.Update(holding);
        var isWaiting = holding.Successors == Successors.None || holding.Obstacle is not null;
        NextDeadline = holding.IsSettled ? Instant.Never : now + (isWaiting ? IntervalWhileWaiting : Interval);
    }

    /// <summary>Without a drain, the peer does not know which claims its neighbours have.</summary>
    public void End()
    {
        if (LifeCycle.IsDraining)
            LifeCycle.End(Measure());
    }

    private Holding Measure() => peer.MeasureClaims() with { Path = blueprint.ClaimFile is null ? null : blueprint.Settings.ClaimsFile };
}
