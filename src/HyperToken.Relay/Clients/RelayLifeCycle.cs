using HyperToken.LifeCycle;
using HyperToken.Overlay;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Relay.Clients;

/// <summary>
/// Connects a relay to its peer's life cycle, inside the relay's actor. The relay drains with its peer, and also when it stops alone.
/// </summary>
internal sealed class RelayLifeCycle(RelayDrain drain, PeerLifeCycle lifeCycle)
{
    private static readonly TimeSpan IntervalWhileCopying = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private DrainWait? _wait;
    private long _reportedView;

    /// <summary>The time of the next report.</summary>
    public Instant NextDeadline { get; private set; }

    /// <summary>Whether a relay that stops has nothing more to wait for.</summary>
    public bool MayStop { get; private set; }

    /// <summary>Drains, for at most the given time.</summary>
    public void BeginStop(TimeSpan limit, Instant now)
    {
        if (_wait is null || now + limit < _wait.EndsAt)
            _wait = new DrainWait(now, limit) { Kinds = RelayDrain.Kinds };

        NextDeadline = now;
    }

    /// <summary>Stops without a drain, because the peer has stopped.</summary>
    public void Abandon() => MayStop = true;

    /// <summary>Call it after each message.</summary>
    public void Advance(Instant now)
    {
        var isStopping = _wait is not null;
        var isDraining = isStopping || lifeCycle.IsDraining;

        // A stop decides from the latest report whether to look for successors, so that report must not name one that has left.
        if (now < NextDeadline && isDraining == drain.IsDraining && _reportedView == drain.ViewVersion)
            return;

        drain.SetDraining(isDraining);
        _reportedView = drain.ViewVersion;
        var holdings = drain.Measure(now);
        lifeCycle.Update(holdings);
        MayStop |= _wait is not null && lifeCycle.Remaining(_wait) is null;
        var isCopying = Array.Exists(
            holdings, each => each is { IsSettled: false, SilentNode: null, Successors: not Successors.None });
        NextDeadline = now + (isStopping || isCopying ? IntervalWhileCopying : Interval);
    }

    public void End(Instant now) => lifeCycle.End(drain.Measure(now));
}
