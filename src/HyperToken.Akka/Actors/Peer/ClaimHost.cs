using Akka.Actor;
using HyperToken.LifeCycle;
using HyperToken.Overlay;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Peer;
using HyperToken.Runtime;
using HyperToken.Storage;

namespace HyperToken.Actors;

/// <summary>
/// Connects a peer's claims to its file, its validator and its life cycle, inside the peer's actor. It polls only while copies are under
/// way.
/// </summary>
internal sealed class ClaimHost(
    PeerComponent peer, ClaimFile? file, string? path, ClaimJudge? judge, PeerLifeCycle lifeCycle, IActorRef self, IPeerOutput output)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan IntervalWhileWaiting = TimeSpan.FromSeconds(1);

    private bool _hasCaughtUp;

    public Instant NextDeadline { get; private set; } = Instant.Never;

    public void Handle(PeerSignal signal)
    {
        if (signal is ClaimBatch batch)
            file!.RunAsync(batch).PipeTo(self, ActorRefs.NoSender, done => new SignalMessage(done));
        else if (signal is ClaimToJudge request)
            judge!.JudgeAsync(request.Claim).PipeTo(self, ActorRefs.NoSender, judged => new SignalMessage(judged));
    }

    /// <summary>The peers of a process without keys or a file catch up only when they are asked for a claim.</summary>
    public void OnJoined(Instant now)
    {
        if (_hasCaughtUp || (!peer.Self.IsSigned && file is null) || !peer.Self.IsDialable)
            return;

        _hasCaughtUp = true;
        peer.Handle(new HostCommand.CatchUpOnClaims(), now, output);
        Report(now);
    }

    public void FollowDrain(Instant now)
    {
        peer.Handle(new HostCommand.SetDraining(lifeCycle.IsDraining), now, output);
        Report(now);
    }

    public void Report(Instant now)
    {
        var holding = Measure();
        lifeCycle.Update(holding);
        var isWaiting = holding.Successors == Successors.None || holding.Obstacle is not null;
        NextDeadline = holding.IsSettled ? Instant.Never : now + (isWaiting ? IntervalWhileWaiting : Interval);
    }

    /// <summary>Without a drain, the peer does not know which claims its neighbours have.</summary>
    public void End()
    {
        if (lifeCycle.IsDraining)
            lifeCycle.End(Measure());
    }

    private Holding Measure() => peer.Features.MeasureClaims() with { Path = file is null ? null : path };
}
