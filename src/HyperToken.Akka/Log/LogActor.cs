using Akka.Actor;
using Akka.Event;
using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;

namespace HyperToken.Log;

/// <summary>Runs a peer's <see cref="LogComponent"/>, away from the peer's own actor. It stops with its peer.</summary>
internal sealed class LogActor(LogHost host) : UntypedActor, IWithTimers
{
    /// <summary>The least time between two looks at the cluster, and between two reports.</summary>
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(100);

    private readonly List<(IActorRef Caller, NamedSubscription[] Subscriptions)> _stopping = [];
    private DeadlineTimer _timer = null!;
    private IReadOnlyList<string>? _members;
    private Instant _lookAt;

    /// <summary>A message that may come after the log has stopped.</summary>
    internal interface IInput : IDeadLetterSuppression, INoSerializationVerificationNeeded;

    /// <summary>A request of the application. It goes through the peer's actor, which starts the log if need be.</summary>
    internal interface IRequest : IInput;

    public ITimerScheduler Timers { get; set; } = null!;

    private LogComponent Log => host.Component;

    protected override void PreStart()
    {
        _timer = new DeadlineTimer(Timers, HyperTokenExtension.For(Context.System).Clock);
        Context.Watch(host.Peer);
    }

    /// <summary>Keeps the file open, which <see cref="PostStop"/> would close.</summary>
    protected override void PreRestart(Exception reason, object message)
    {
    }

    protected override void PostRestart(Exception reason)
    {
        base.PostRestart(reason);
        _timer.Arm(host.PeerNow + TimeSpan.FromSeconds(1));
    }

    protected override void PostStop()
    {
        try
        {
            Log.Close(new PeerUnavailableException($"The message may or may not arrive. Peer {host.Context.Self.Id.ShortId} has stopped."));
        }
        finally
        {
            host.Close();
        }
    }

    protected override void OnReceive(object message)
    {
        host.Context.Now = host.Now;
        switch (message)
        {
            case Woken:
                host.OnWoken();
                Advance();
                return;
            case Tick:
                _timer.Fired();
                break;
            case Turned turned:
                host.Backlog.Remove(turned.Bytes);
                turned.Waits.ForEach(Log.Copies.Add);
                Log.OnNews(turned.News);
                break;
            case FrameArrived arrived:
                host.Backlog.Remove(arrived.Bytes);
                Log.OnFrame(arrived.From, arrived.Frame);
                break;
            case Linked linked:
                Log.Partners.OnLinkOpened(linked.Contact, linked.Node, linked.KnowsLog);
                break;
            case Unlinked unlinked:
                Log.Partners.OnLinkClosed(unlinked.Peer);
                break;
            case Dialled dialled:
                host.OnDialled(dialled);
                break;
            case LookedUp found:
                Log.Partners.OnLookedUp(found.Closest);
                break;
            case PeerCrashed crashed:
                Log.Copies.FailAll(crashed.Cause);
                break;
            case Subscribe subscribe:
                OnSubscribe(subscribe.Subscriber, subscribe.Start);
                break;
            case Stop stop:
                OnStop([.. Log.Subscriptions.Where(stop.Which)]);
                break;
            case Terminated { ActorRef: var stopped } when stopped.Equals(host.Peer):
                Context.Stop(Self);
                return;
            case Terminated { ActorRef: var stopped }:
                foreach (var subscription in Log.Subscriptions.Where(each => each.Subscriber is IHostedSubscriber subscriber && subscriber.Actor.Equals(stopped)))
                    subscription.Detach();

                break;
            default:
                Unhandled(message);
                return;
        }

        host.Wake();
    }

    private void OnSubscribe(IHostedSubscriber subscriber, ReaderStart start)
    {
        if (host is { HasFile: false, Cluster: null } && !subscriber.Key.IsGroup)
            host.Warn(nameof(OnSubscribe), "Named subscriptions outside a cluster forget their place when the process ends, unless hypertoken.log.path names a file.");

        if (Log.TrySubscribe(subscriber.Key, start, subscriber))
            Context.Watch(subscriber.Actor);
        else
            subscriber.Refuse(new InvalidOperationException($"A peer can have at most {LogComponent.MaxSubscriptions} named subscriptions."));
    }

    private void OnStop(NamedSubscription[] subscriptions)
    {
        Array.ForEach(subscriptions, subscription => subscription.Stop());
        _stopping.Add((Sender, subscriptions));
    }

    private void Advance()
    {
        var looks = host.Context.Now >= _lookAt;
        if (looks && host.Cluster?.OtherMembers() is { } members && _members?.SequenceEqual(members) != true)
            Log.Partners.OnMembers(_members = members);

        Log.Advance();
        foreach (var stopped in _stopping.FindAll(static each => each.Subscriptions.All(one => one.HasEnded || !one.IsStopping)))
        {
            stopped.Caller.Tell(PeerRequests.Done.Instance);
            _stopping.Remove(stopped);
        }

        if (looks)
        {
            var report = Log.Report();
            report.Counters.Dropped += host.Backlog.Dropped;
            (host.Report, _lookAt) = (report, host.Context.Now + LookInterval);
        }

        if (Log.NextDeadline <= host.Context.Now)
            host.Wake();
        else
            _timer.Arm(Log.NextDeadline + -host.Offset);
    }

    internal sealed record Woken : IInput
    {
        public static readonly Woken Instance = new();
    }

    /// <summary>The results of a turn of the peer.</summary>
    internal sealed record Turned(List<DiskWait> Waits, LogNews News, long Bytes) : IInput;

    internal sealed record FrameArrived(PeerId From, LogFrame Frame, int Bytes) : IInput;

    /// <summary>Asks the peer's actor to send a frame.</summary>
    internal sealed record SendFrame(PeerId To, LogFrame Frame) : IInput;

    internal sealed record Linked(Contact Contact, string? Node, bool KnowsLog) : IInput;

    internal sealed record Unlinked(PeerId Peer) : IInput;

    internal sealed record Dialled(string Node, Contact? Contact, Exception? Failure) : IInput;

    internal sealed record LookedUp(IReadOnlyList<Contact> Closest) : IInput;

    internal sealed record PeerCrashed(Exception Cause) : IInput;

    /// <summary>Answered through the subscriber.</summary>
    internal sealed record Subscribe(IHostedSubscriber Subscriber, ReaderStart Start) : IRequest;

    /// <summary>Ends subscriptions in order. Answered with <see cref="PeerRequests.Done"/>.</summary>
    internal sealed record Stop(Func<NamedSubscription, bool> Which) : IRequest;
}
