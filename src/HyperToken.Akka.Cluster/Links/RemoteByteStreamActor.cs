using Akka.Actor;
using HyperToken.Common;

namespace HyperToken.Clustering.Links;

/// <summary>
/// Handles the messages of a link over Akka.Remote, and detects a dead remote side by heartbeats. It does not watch the remote actor,
/// because a failed watch makes Akka.Remote quarantine the other node.
/// </summary>
internal sealed class RemoteByteStreamActor : UntypedActor, IWithTimers
{
    /// <summary>
    /// The tolerated number of heartbeat intervals without a message. More than one, because the two sides' timers are not in phase.
    /// </summary>
    private const int MaxSilentTicks = 2;

    private readonly RemoteByteStream _stream;
    private readonly TimeSpan _keepAlive;
    private readonly bool _acceptsWideSegments = SegmentLimits.SupportsWide(Context.System);
    private int _silentTicks;

    /// <param name="stream">The stream.</param>
    /// <param name="other">
    /// The remote <see cref="RemoteListener"/> for an outgoing link; the remote stream actor for an incoming one.
    /// </param>
    /// <param name="openRequest">The other node's request for an incoming link; null for an outgoing one.</param>
    /// <param name="linksDirectly">Whether this side can move the link off Akka.Remote (see <see cref="DirectLinks"/>).</param>
    /// <param name="keepAlive">The heartbeat interval. The other side counts as dead after two silent intervals.</param>
    public RemoteByteStreamActor(RemoteByteStream stream, IActorRef other, OpenLink? openRequest, bool linksDirectly, TimeSpan keepAlive)
    {
        _stream = stream;
        _keepAlive = keepAlive;
        stream.Attach(Self);
        other.Tell(
            openRequest is null
                ? new OpenLink(AcceptsBatchedAcks: true, linksDirectly, _acceptsWideSegments)
                : new LinkAccepted(AcceptsBatchedAcks: true, linksDirectly, _acceptsWideSegments),
            Self);
        if (openRequest is not null)
            stream.Open(other, openRequest.AcceptsBatchedAcks, LimitsWith(openRequest.AcceptsWideSegments));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(HeartbeatTick), HeartbeatTick.Instance, _keepAlive);

    /// <summary>Stops instead of restarting, because the other side's stream is bound to this instance of the actor.</summary>
    protected override void PreRestart(Exception reason, object message) => Context.Stop(Self);

    protected override void PostStop() => _stream.Abort();

    protected override void OnReceive(object message)
    {
        if (message is IRemoteLinkMessage)
            _silentTicks = 0;

        switch (message)
        {
            case Segment segment:
                _stream.OnSegment(segment);
                break;
            case SegmentAck ack:
                _stream.OnSegmentAck(ack);
                break;
            case LinkAccepted accepted:
                _stream.Open(Sender, accepted.AcceptsBatchedAcks, LimitsWith(accepted.AcceptsWideSegments));
                if (!accepted.LinksDirectly)
                    _stream.OnDirectPort(null);
                break;
            case DirectPort port:
                _stream.OnDirectPort(port.Number);
                break;
            case LinkHeartbeat heartbeat:
                _stream.CheckForLoss(heartbeat.Sent);
                break;
            case EndOfStream end:
                _stream.OnEndOfStream(end.Sent);
                break;
            case AbortLink:
                _stream.Abort();
                break;
            case HeartbeatTick when ++_silentTicks > MaxSilentTicks:
                _stream.Abort();
                break;
            case HeartbeatTick:
                _stream.SendHeartbeat();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private SegmentLimits LimitsWith(bool remoteAcceptsWideSegments) =>
        _acceptsWideSegments && remoteAcceptsWideSegments ? SegmentLimits.Wide : SegmentLimits.Narrow;

    /// <summary>Triggers a heartbeat and the check for the other side's heartbeats.</summary>
    private sealed class HeartbeatTick : IInternalMessage
    {
        public static readonly HeartbeatTick Instance = new();
    }
}
