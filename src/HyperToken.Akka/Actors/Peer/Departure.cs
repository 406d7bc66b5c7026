using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using HyperToken.Components;
using HyperToken.Messaging;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Peers;
using HyperToken.Publishing;

namespace HyperToken.Shutdown;

/// <summary>
/// Drives a <see cref="PeerDeparture"/> in the peer's actor, and remembers the caller that waits for it. The peer stays beyond its deadline
/// while its own messages make progress.
/// </summary>
internal sealed class Departure(string peerName, Publisher publisher, PeerHost host, UnsentMessages unsent, ILoggingAdapter log)
{
    /// <summary>Links do not wake the peer when they make progress.</summary>
    public static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly PeerDeparture _steps = new();
    private IActorRef? _caller;
    private SendWait? _sending;
    private TimeSpan _limit;
    private Instant _pollAt = Instant.Never;
    private int _givenUp;
    private bool _hasExplainedWait;

    /// <summary>The time at which <see cref="TryFinish"/> has to be called next.</summary>
    public Instant NextDeadline => _pollAt == Instant.Never ? _steps.NextDeadline : _pollAt;

    /// <summary>Starts the departure.</summary>
    public void Request(IActorRef caller, PeerRequests.Leave leave, Instant now)
    {
        _caller = caller;
        _limit = leave.Limit;
        _sending = new SendWait(unsent.Measure(), now, leave.Wait, leave.Limit);
        _steps.Begin(now + leave.Wait);
    }

    /// <summary>Records that the hand-over of the log to other peers has ended.</summary>
    public void OnHandedOver() => _steps.OnHandedOver();

    /// <summary>Fails the pending request when the peer crashes, so that the caller does not keep waiting.</summary>
    public void Fail(Status.Failure failure) => _caller?.Tell(failure);

    /// <summary>Advances the departure. Returns true once, when the peer should send its goodbye.</summary>
    public bool TryFinish(Instant now, [NotNullWhen(true)] out IActorRef? caller)
    {
        caller = null;

        // Wait while packs flow through the stream, so that the goodbye does not overtake them.
        if (_caller is null || publisher.IsFlowing)
            return false;
        if (_steps.TryBeginHandOver(hasLog: host.Node.HasLog, publisher.IsAllSent, now))
            host.Side.HandOverLog();

        var progress = unsent.Measure();
        var outlook = _sending!.Update(progress, now);
        _givenUp = Math.Max(_givenUp, unsent.GivenUp);
        if (outlook == SendOutlook.Progressing)
        {
            KeepWaiting(progress, now);
            return false;
        }

        _pollAt = Instant.Never;
        if (!_steps.TryFinish(publisher.IsAllAcknowledged, now))
            return false;

        WarnOfUnsent(outlook);
        caller = _caller;
        _caller = null;
        return true;
    }

    private void KeepWaiting(SendProgress progress, Instant now)
    {
        if (_pollAt == Instant.Never || _pollAt <= now)
            _pollAt = now + PollInterval;
        if (_hasExplainedWait || now < _steps.NextDeadline)
            return;

        _hasExplainedWait = true;
        log.Info("Peer {0} sends its last messages before it leaves: {1} KiB are left", peerName, progress.PendingBytes >> 10);
    }

    private void WarnOfUnsent(SendOutlook outlook)
    {
        if (unsent.Describe(_givenUp) is not { } what)
            return;

        var cause = outlook == SendOutlook.OutOfTime
            ? $"Its time of {_limit.TotalSeconds:0} s is over: see hypertoken.publish.leave-wait, and the time-outs of the shutdown"
            : "Sending has made no more progress";
        log.Warning("Peer {0} leaves although {1}. They may be lost. {2}", peerName, what, cause);
    }
}
