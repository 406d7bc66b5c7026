using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Peer;
using HyperToken.Runtime;

namespace HyperToken.Actors;

/// <summary>Runs a <see cref="StopWait"/> in the peer's actor, and remembers the caller that waits for it.</summary>
internal sealed class StopWaitHost(string peerName, PeerProtocols protocols, UnsentMessages unsent, ILoggingAdapter log)
{
    private readonly StopWait _wait = new();
    private IActorRef? _caller;
    private TimeSpan _limit;
    private int _givenUp;
    private bool _hasExplainedWait;

    /// <inheritdoc cref="StopWait.NextDeadline"/>
    public Instant NextDeadline => _wait.NextDeadline;

    public void Begin(IActorRef caller, PeerRequests.Stop stop, Instant now)
    {
        _caller = caller;
        _limit = stop.Limit;
        _wait.Begin(stop.Wait, stop.Limit, unsent.Measure(), now);
    }

    /// <summary>Fails the pending request when the peer crashes, so that the caller does not keep waiting.</summary>
    public void Fail(Status.Failure failure) => _caller?.Tell(failure);

    /// <summary>Returns true once, when the peer should send its goodbye.</summary>
    public bool TryFinish(Instant now, [NotNullWhen(true)] out IActorRef? caller)
    {
        caller = null;

        // Wait while packs flow through the stream, so that the goodbye does not overtake them.
        if (_caller is null || unsent.AreFlowing)
            return false;
        if (_wait.TryBeginHandOver(protocols.HasHandOver, isAllSent: unsent.Queued == 0, now))
            protocols.HandOver(_wait.OnHandedOver);

        var progress = unsent.Measure();
        _givenUp = Math.Max(_givenUp, unsent.GivenUp);
        if (!_wait.TryFinish(unsent.AreAllAcknowledged, progress, now))
        {
            ExplainLongWait(progress, now);
            return false;
        }

        WarnOfUnsent();
        caller = _caller;
        _caller = null;
        return true;
    }

    private void ExplainLongWait(SendProgress progress, Instant now)
    {
        if (_hasExplainedWait || now < _wait.Deadline)
            return;

        _hasExplainedWait = true;
        log.Info("Peer {0} sends its last messages before it leaves: {1} KiB are left", peerName, progress.PendingBytes >> 10);
    }

    private void WarnOfUnsent()
    {
        if (unsent.Describe(_givenUp) is not { } what)
            return;

        var cause = _wait.Outlook == SendOutlook.OutOfTime
            ? $"Its time of {_limit.TotalSeconds:0} s is over: see hypertoken.publish.leave-wait, and the time-outs of the shutdown"
            : "Sending has made no more progress";
        log.Warning("Peer {0} leaves although {1}. They may be lost. {2}", peerName, what, cause);
    }
}
