using HyperToken.LifeCycle;
using HyperToken.Overlay;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Relaying;

namespace HyperToken.Relay.Clients;

/// <summary>
/// Connects a relay to its peer's life cycle, inside the relay's actor. The relay drains with its peer, and also when it stops alone.
/// </summary>
internal sealed class RelayLifeCycle(RelayDrain drain, PeerLifeCycle lifeCycle)
{
    private static readonly TimeSpan IntervalWhileCopying = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private Instant _stopAt = Instant.Never;
    private long _reportedView;

    /// <summary>The time of the next report.</summary>
    public Instant NextDeadline { get; private set; }

    /// <summary>Whether a relay that stops has nothing more to wait for.</summary>
    public bool MayStop { get; private set; }

    /// <summary>Hands over, for at most the given time.</summary>
    public void BeginStop(TimeSpan limit, Instant now)
    {
        _stopAt = Instant.Min(_stopAt, now + limit);
        NextDeadline = now;
    }

    /// <summary>Stops without a hand-over, because the peer has stopped.</summary>
    public void Abandon() => MayStop = true;

    /// <summary>Call it after each message.</summary>
    public void Advance(Instant now)
    {
        var isStopping = _stopAt != Instant.Never;
        var isDraining = isStopping || lifeCycle.IsDraining;

        // A stop decides from the latest report whether to look for successors, so that report must not name one that has left.
        if (now < NextDeadline && isDraining == drain.IsDraining && _reportedView == drain.ViewVersion)
            return;

        drain.SetDraining(isDraining);
        _reportedView = drain.ViewVersion;
        var holdings = drain.Measure(now);
        lifeCycle.Update(holdings);
        MayStop |= isStopping && (now >= _stopAt || lifeCycle.HandOver(RelayDrain.Kinds).Outcome != HandOverOutcome.Running);
        var isCopying = Array.Exists(
            holdings, each => each is { IsSettled: false, SilentNode: null, Successors: not Successors.None });
        NextDeadline = now + (isStopping || isCopying ? IntervalWhileCopying : Interval);
    }

    public void End(Instant now) => lifeCycle.End(drain.Measure(now));
}
