using Akka.Actor;

namespace HyperToken.Clustering.Links;

/// <summary>
/// Handles the messages of a link over Akka.Remote, and notices when the other side is gone: both sides give signs of life. It does not watch the other
/// actor, because a watch that fails makes Akka.Remote refuse the other node for good.
/// </summary>
internal sealed class RemoteChannelActor : UntypedActor, IWithTimers
{
    /// <summary>The other side looks as often, but not at the same time.</summary>
    private const int MaxSilentLooks = 2;

    private readonly RemoteChannel _channel;
    private readonly TimeSpan _keepAlive;
    private readonly bool _takesMore = SegmentLimits.MayBeWide(Context.System);
    private int _silentLooks;

    /// <param name="channel">The channel.</param>
    /// <param name="other">The listener of the node to connect to, or the other end if that node has connected.</param>
    /// <param name="asked">The other node's request if it has connected, otherwise null.</param>
    /// <param name="linksDirectly">Whether this side would move the link to a direct port.</param>
    /// <param name="keepAlive">How often to give a sign of life. The other side counts as gone after twice as long.</param>
    public RemoteChannelActor(RemoteChannel channel, IActorRef other, Open? asked, bool linksDirectly, TimeSpan keepAlive)
    {
        _channel = channel;
        _keepAlive = keepAlive;
        channel.Begin(Self);
        other.Tell(
            asked is null ? new Open(KnowsSums: true, linksDirectly, _takesMore) : new Opened(KnowsSums: true, linksDirectly, _takesMore),
            Self);
        if (asked is not null)
            channel.Open(other, asked.KnowsSums, LimitsWith(asked.TakesMore));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(Look), Look.Instance, _keepAlive);

    /// <summary>A channel cannot go on with another actor, because the other side knows this one.</summary>
    protected override void PreRestart(Exception reason, object message) => Context.Stop(Self);

    protected override void PostStop() => _channel.Cut();

    protected override void OnReceive(object message)
    {
        if (message is IRemoteLinkMessage)
            _silentLooks = 0;

        switch (message)
        {
            case Segment segment:
                _channel.OnSegment(segment);
                break;
            case Consumed consumed:
                _channel.OnConsumed(consumed);
                break;
            case Opened opened:
                _channel.Open(Sender, opened.KnowsSums, LimitsWith(opened.TakesMore));
                if (!opened.LinksDirectly)
                    _channel.OnDirectPort(null);
                break;
            case DirectPort port:
                _channel.OnDirectPort(port.Number);
                break;
            case Beat beat:
                _channel.Check(beat.Sent);
                break;
            case Ended ended:
                _channel.End(ended.Sent);
                break;
            case Cut:
                _channel.Cut();
                break;
            case Look when ++_silentLooks > MaxSilentLooks:
                _channel.Cut();
                break;
            case Look:
                _channel.Beat();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private SegmentLimits LimitsWith(bool otherTakesMore) => _takesMore && otherTakesMore ? SegmentLimits.Wide : SegmentLimits.Narrow;

    /// <summary>Give a sign of life, and see whether the other side has.</summary>
    private sealed class Look : IInternalMessage
    {
        public static readonly Look Instance = new();
    }
}
