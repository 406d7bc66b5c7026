using Akka.Actor;
using Akka.Event;
using HyperToken.Common;
using HyperToken.Configuration;
using HyperToken.Overlay.Wire;
using HyperToken.Runtime;
using HyperToken.Transport.ByteStreams;

namespace HyperToken.Transport;

/// <summary>
/// Runs one link over a byte stream. It starts reading and writing, and enforces the handshake and close time-outs.
/// It stops when both directions have ended; stopping it ends the link.
/// </summary>
internal sealed class LinkActor : UntypedActor, IWithTimers
{
    private const string TimeoutTimer = "late";
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly LimitLog _limitLog = PeerRuntime.For(Context.System).LimitLog;
    private readonly StreamLink _link;
    private readonly LinkSettings _settings;
    private readonly IActorRef _peer;
    private long? _bytesAtPing;
    private bool _hasReadEnded;
    private bool _hasWriteEnded;

    public LinkActor(StreamLink link, LinkSettings settings, IActorRef peer)
    {
        _link = link;
        _settings = settings;
        _peer = peer;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(StreamLink link, LinkSettings settings, IActorRef peer) =>
        Akka.Actor.Props.Create<LinkActor>(link, settings, peer).WithDeploy(Deploy.Local).WithDispatcher(HyperTokenSettings.Dispatcher);

    /// <summary>Names the actor of a link after the other peer.</summary>
    public static string NameOf(IByteStream stream) =>
        "link-" + string.Concat(
            stream.RemoteName.Select(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or ':' ? letter : '-'));

    protected override void PreStart()
    {
        Timers.StartSingleTimer(TimeoutTimer, new TimedOut(IsForHello: true), _settings.HandshakeTimeout);
        if (_link.NeedsKeepAlive)
            Timers.StartPeriodicTimer(nameof(KeepAliveTick), KeepAliveTick.Instance, _settings.KeepAlive / KeepAlive.ChecksPerInterval);

        _link.WriteCompleted.PipeTo(Self, success: () => WriteEnded.Instance);
        _link.StartAsync(Self).PipeTo(Self, success: end => new ReadEnded(end), failure: _ => new ReadEnded(StreamEnd.Gone));
        if (!_link.IsOpen)
            StartCloseTimer();
    }

    protected override void PostStop()
    {
        _link.End();
        Context.Parent.Tell(new TransportActor.LinkEnded(_link));
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Closed closed:
                StartCloseTimer();
                if (closed.Reason == LinkCloseReason.Overflow)
                    _limitLog.WarnOfLimit(
                        "hypertoken.link.control-frames or link.control", "links to peers that do not keep up are closed");
                break;
            case Overrun:
                _limitLog.WarnOfLimit(
                    "hypertoken.link.queue or link.queue-frames",
                    $"the link to {_link.KnownRemote} is too slow, and drops broadcasts. That peer has to fetch them before they expire");
                break;
            case TimedOut { IsForHello: true } when _link.HasReceivedHello:
                break;
            case TimedOut:
                _log.Debug("The other side timed out in the handshake, or while closing the link");
                _link.Close(LinkCloseReason.Gone);
                break;
            case KeepAliveTick when _link.CheckKeepAlive():
                // The other side still counts as alive. The check has sent a probe, if one was due.
                break;
            case KeepAliveTick:
                _log.Debug("The other side has been silent, and has not answered a probe");
                _link.Close(LinkCloseReason.Gone);
                break;
            case CheckLiveness:
                SendLivenessPing();
                break;
            case PingDeadline:
                CloseIfSilent();
                break;
            case ReadEnded read:
                _hasReadEnded = true;
                OnStreamEnd(read.End);
                break;
            case WriteEnded:
                _hasWriteEnded = true;
                break;
            default:
                Unhandled(message);
                break;
        }

        if (_hasReadEnded && _hasWriteEnded)
            Context.Stop(Self);
    }

    /// <summary>
    /// Sends a ping, and starts its time-out. A <see cref="KeepAlive"/> probe would not do: only some kinds of link answer those.
    /// </summary>
    private void SendLivenessPing()
    {
        if (_bytesAtPing is not null)
            return;

        _bytesAtPing = _link.Report().Traffic.BytesIn;

        // Passing LastUsed as the time keeps the sending of this ping from counting as a use of the link.
        _link.TrySend(FrameCodec.Encode(new PingFrame(Request: 0)), _link.LastUsed);
        Timers.StartSingleTimer(nameof(PingDeadline), new PingDeadline(), _settings.HandshakeTimeout);
    }

    private void CloseIfSilent()
    {
        var isSilent = _link.Report().Traffic.BytesIn == _bytesAtPing;
        _bytesAtPing = null;
        _log.Debug(
            "Another process has connected with the key of the other side, which {Outcome}", isSilent ? "is gone" : "is still there");
        if (isSilent && _link.IsOpen)
            _link.Close(LinkCloseReason.Gone);
    }

    private void OnStreamEnd(StreamEnd end)
    {
        if (end.IsAborted)
            return;

        if (ReferenceEquals(end, StreamEnd.Outdated))
        {
            _limitLog.WarnOf(
                nameof(StreamEnd.Outdated),
                $"The peer at {_link.RemoteName} is refused, because it is older than 0.2.0-alpha.0.1566. "
                + "Update it to that version first.");
        }

        if (end.Error != FrameError.None)
            _peer.Tell(new FrameRefused(_link, end.Error));
        else if (end.Reason == LinkCloseReason.Gone)
            _link.Close(LinkCloseReason.Gone);
        else
            OnCloseFrame(end.Reason);
    }

    private void OnCloseFrame(LinkCloseReason reason)
    {
        if (reason == LinkCloseReason.Twin && _link.IsRemoteKnown)
            _limitLog.WarnOfDuplicateKey(
                $"{_link.Remote} is connected to another peer that runs with this peer's key, and refuses this one. "
                + "Give each peer a key file of its own.");

        // Close gracefully, whatever reason the other side gave. That side keeps reading until our close frame arrives, so it gets
        // everything that was sent to it.
        _link.Close(LinkCloseReason.Normal, reported: reason);
    }

    private void StartCloseTimer() => Timers.StartSingleTimer(TimeoutTimer, new TimedOut(IsForHello: false), _settings.CloseTimeout);

    /// <summary>The send queue has begun to drop payloads.</summary>
    internal sealed record Overrun : IInternalMessage;

    /// <summary>This side has closed the link.</summary>
    internal sealed record Closed(LinkCloseReason Reason) : IDeadLetterSuppression, INoSerializationVerificationNeeded;

    /// <summary>
    /// Requests a liveness check, because another process has connected with the key of the other side, which may be dead.
    /// </summary>
    internal sealed class CheckLiveness : IInternalMessage
    {
        public static readonly CheckLiveness Instance = new();
    }

    /// <summary>The ping sent after <see cref="CheckLiveness"/> has reached its deadline.</summary>
    private sealed record PingDeadline : IInternalMessage;

    /// <summary>The incoming stream has ended.</summary>
    private sealed record ReadEnded(StreamEnd End) : IDeadLetterSuppression, INoSerializationVerificationNeeded;

    /// <summary>The outgoing stream has ended.</summary>
    private sealed class WriteEnded : IDeadLetterSuppression, INoSerializationVerificationNeeded
    {
        public static readonly WriteEnded Instance = new();
    }

    /// <summary>Triggers a keep-alive check.</summary>
    private sealed class KeepAliveTick : IDeadLetterSuppression, INoSerializationVerificationNeeded
    {
        public static readonly KeepAliveTick Instance = new();
    }

    /// <summary>The time-out for the other side's hello (its first frame) or close frame has expired.</summary>
    private sealed record TimedOut(bool IsForHello) : IDeadLetterSuppression, INoSerializationVerificationNeeded;
}
