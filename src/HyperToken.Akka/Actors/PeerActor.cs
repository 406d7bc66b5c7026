using Akka.Actor;
using Akka.Event;
using HyperToken.Common;
using HyperToken.FanOut;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Peer.Channels;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;
using HyperToken.Runtime;
using HyperToken.Transport;

namespace HyperToken.Actors;

/// <summary>
/// One peer: hosts its <see cref="PeerComponent"/>, dispatches its mailbox, and supervises the <see cref="PeerChildren"/>. Frames pass
/// directly between the links and this actor.
/// </summary>
/// <remarks>
/// A broadcast leaves through <see cref="PublishQueue"/>, <see cref="BroadcastOutbox"/>, <see cref="PackStream"/> and an
/// <see cref="ILink"/>; the <see cref="Publisher"/> moves it along. At the next peer it passes <see cref="FrameReceiver"/>,
/// <see cref="PeerComponent"/> and <see cref="Deliver"/>, and reaches the <see cref="PeerProtocols"/> and the <see cref="Subscribers"/>.
/// </remarks>
internal sealed class PeerActor : UntypedActor, IWithTimers, IPeerOutput
{
    private const string HasLeftMessage = "The peer has left its network, so nobody would get the message.";
    private const int MaxChildRestarts = 10;
    private static readonly TimeSpan ChildRestartWindow = TimeSpan.FromSeconds(10);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly PeerBlueprint _blueprint;
    private readonly PeerComponent _peer;
    private readonly RejoinContacts _rejoin;
    private readonly LinkBook _book;
    private readonly PeerProtocols _protocols;
    private readonly ChannelProtocol _channels;
    private readonly PublisherSetup _publishing;
    private readonly PeerRequestHandler _requestHandler;
    private readonly Publisher _publisher;
    private readonly UnsentMessages _unsent;
    private readonly StopWaitHost _stopWait;
    private readonly ClaimHost _claims;
    private DeadlineTimer _timer = null!;
    private PeerChildren _children = null!;
    private SignalRouter _signals = null!;
    private FrameReceiver _frames = null!;
    private PeerLinks _links = null!;
    private MachineWatcher? _machine;
    private bool _isRestarting;
    private Instant _now;

    public PeerActor(PeerBlueprint blueprint)
    {
        _blueprint = blueprint;
        _protocols = blueprint.Protocols;
        _book = new LinkBook(blueprint.Self.Id);
        _now = blueprint.Clock.Now;
        var memory = blueprint.Memory;
        var settings = blueprint.Settings;
        memory.RecordStart(_now);
        _rejoin = RejoinContacts.PrepareRestart(memory);
        _peer = new PeerComponent(
            memory.Self,
            settings.Peer with { Strategy = Strategy },
            memory.NextIncarnation(),
            new RandomSource(blueprint.RandomSeed),
            memory.SeenUnicasts,
            memory: memory.Messages,
            keys: blueprint.Keys)
        {
            TimeOrigin = blueprint.Clock.TimeOrigin,
        };
        _peer.Neighbours.ReadLinksFrom(_book);
        _peer.Neighbours.QueuedBytesTo = id => _book.Find(id)?.Report().QueuedBytes ?? 0;
        _peer.Neighbours.IsClusterMember = blueprint.Cluster is null ? null : IsClusterMember;
        memory.Self = _peer.Self;
        Command(new HostCommand.HostClaims(blueprint.ClaimHosting));
        if (blueprint.Validator is not null)
            Command(new HostCommand.UseValidator());
        if (!memory.Bans.IsEmpty)
            Command(new HostCommand.UseBans(memory.Bans));

        var name = memory.Self.Id.ShortId;
        _channels = blueprint.Channels;
        _publishing = new PublisherSetup(name, Self, this, _peer.Features, _book, settings, blueprint.Clock, blueprint.Materializer, _log);
        _publisher = new Publisher(
            _publishing, blueprint.Publications, _peer.Features.Network, now => _peer.BeginTurn(now, this), _protocols);
        _unsent = new UnsentMessages(_peer, _publisher, _channels, _book);
        _stopWait = new StopWaitHost(name, _protocols, _unsent, _log);
        _claims = new ClaimHost(_peer, blueprint.ClaimFile, settings.ClaimsFile, blueprint.ClaimJudge, blueprint.LifeCycle, Self, this);
        _requestHandler = new PeerRequestHandler(_peer, _publisher, memory, blueprint.Subscribers, _protocols, Report);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private RoutingStrategy Strategy => _blueprint.Memory.IsStrategyAutomatic ? RoutingStrategy.Auto : _blueprint.Memory.Strategy;

    public static Props Props(PeerBlueprint blueprint) => PeerChildren.PropsOf<PeerActor>(blueprint);

    public void Send(Contact to, Frame frame)
    {
        if (frame.Payload is { } payload)
        {
            _blueprint.Observer?.ReportSent(payload);
            _protocols.OnSent(to, payload);
            if (frame is ChannelFrame scoped ? _channels.TryCarry(to, scoped) : _publisher.TryCarry(to, payload))
                return;
        }

        _links.Send(to, frame, _now);
    }

    public void Deliver(EnvelopeBody body, int hops)
    {
        _blueprint.Observer?.Delivered(body, hops);
        if (BroadcastTraces.IsEnabled)
            BroadcastTraces.RecordReceive(body, hops, _peer.Self.Id.ShortId);

        if (!_protocols.OnDelivered(new DeliveredMessage(body, hops, _frames.Current)))
            _requestHandler.Deliver(body, hops);
    }

    public void Signal(PeerSignal signal)
    {
        if (signal is ChannelStatusAsked asked)
            _protocols.OnChannelStatusAsked(new DeliveredMessage(asked.Body, asked.Hops, _frames.Current), asked.IsMember);
        else
            _signals.Add(signal);
    }

    /// <summary>Restarts a child that crashes. A child that keeps crashing stops, which restarts this peer.</summary>
    protected override SupervisorStrategy SupervisorStrategy() =>
        new OneForOneStrategy(MaxChildRestarts, ChildRestartWindow, static _ => Directive.Restart);

    protected override void PreStart()
    {
        _timer = new DeadlineTimer(Timers, _blueprint.Clock);
        var endpoint = _blueprint.Network.Listen(_peer.Self, Self, _blueprint.Observer, _blueprint.Settings.Network);
        endpoint.IsBanned = _blueprint.IsBanned;
        endpoint.OnOwnContactChanged(_peer.Self);
        var settings = _blueprint.Settings;
        var memory = _blueprint.Memory;
        var observer = _blueprint.Observer;
        var setup = new ChildSetup(_blueprint.Self, settings.Peer, memory, _book, _blueprint.Clock);
        _children = new PeerChildren(Context, setup, _blueprint.TransportSetup, endpoint);
        var limitLog = _blueprint.Runtime.LimitLog;
        var reachability = new ReachabilityHost(_blueprint.Self, memory, _blueprint.Authentication, settings.Link, _protocols, Self, _log);
        _links = new PeerLinks(
            settings, _blueprint.Network, _protocols, reachability, _book, _peer, endpoint, _children.Transport, this, limitLog, _log);
        _frames = new FrameReceiver(_peer, _links, _protocols, settings.MaxFrameBytes, observer, this, limitLog);
        var validation = new ValidationHost(
            memory.Self.Id.ShortId, settings.Peer.Broadcast.Validation, _blueprint.ValidatorLoop, _protocols, Self, limitLog, _log);
        _signals = new SignalRouter(
            _peer, _children, _links, endpoint, _requestHandler, _publisher, _claims, validation, memory, settings.Peer.Broadcast,
            _blueprint.Clock, observer, this, limitLog, _log);
        _protocols.OnPeerStarted(new PeerPort(_peer, _publisher, _publishing, observer));
        if (_blueprint.Settings.Peer.ChecksReachability)
        {
            _machine = new MachineWatcher(Self, _log);
            _peer.Handle(new MachineChanged(_machine.Read()), _blueprint.Clock.Now, this);
        }
    }

    protected override void PreRestart(Exception reason, object message)
    {
        _isRestarting = true;
        _blueprint.Subscribers.Flush();
        _requestHandler.FailAll(reason);
        _protocols.OnPeerCrashed(PeerRequestHandler.CrashResponse(reason).Cause);
        _stopWait.Fail(PeerRequestHandler.CrashResponse(reason));
        if (_blueprint.Network.TryFind(_blueprint.Self.Id, out var self))
            self.BeginRestart();

        base.PreRestart(reason, message);
    }

    /// <summary>Restores the saved state before any message is handled, and rejoins, because the crash has closed all links.</summary>
    protected override void PostRestart(Exception reason)
    {
        base.PostRestart(reason);
        var memory = _blueprint.Memory;
        foreach (var subscriber in _blueprint.Subscribers.Actors)
            Context.Watch(subscriber);

        // The crash may have swallowed the wake-up, and no other comes before the answers are taken.
        _blueprint.ValidatorLoop?.TakeAnswers(Signal);
        _now = _blueprint.Clock.Now;
        _peer.Handle(new SnapshotPublished(memory.Table), _now, this);
        if (_rejoin.Contacts is { } contacts)
            Command(new HostCommand.Join(contacts));
        if (_blueprint.LifeCycle.IsDraining)
            _claims.FollowDrain(_now);

        _signals.Dispatch(_now);
        _blueprint.Subscribers.Flush();
        _timer.Arm(_peer.NextDeadline);
    }

    /// <summary>Fails the pending calls and releases the peer's id, unless the actor restarts.</summary>
    protected override void PostStop()
    {
        _machine?.Dispose();
        if (_isRestarting)
            return;

        var reason = $"Peer {_blueprint.Self.Id.ShortId} has stopped.";
        _blueprint.Publications.Close(reason);
        _publisher.Stop(new PeerUnavailableException(reason));
        if (!_links.HasLeft && _unsent.DescribeAtStop() is { } unsent)
            _log.Warning("Peer {0} has stopped without leaving, and {1}", _peer.Self.Id.ShortId, unsent);

        _protocols.OnPeerStopped(reason);
        _requestHandler.Stop();
        _blueprint.Subscribers.End();
        _claims.End();
        _blueprint.Network.Release(_blueprint.Self.Id);
        _blueprint.MarkStopped();
    }

    protected override void OnReceive(object message)
    {
        _now = _blueprint.Clock.Read(out var slept);
        _signals.NoticeSleep(slept, _timer.DueAt, _now);
        _publisher.TakeAdmitted();
        switch (message)
        {
            // This only wakes the actor: TakeAdmitted and EndTurn do the work.
            case PublishQueue.ItemsAvailable:
                break;
            case ValidatorLoop.AnswersAvailable:
                _blueprint.ValidatorLoop!.TakeAnswers(Signal);
                break;
            case PackStream.Notice { From.Owner: null } notice:
                _publisher.Handle(notice);
                break;
            case PackStream.Notice notice:
                _channels.OnNotice(notice);
                break;
            case SendAgain again:
                _links.Send(again.To, again.Frame, _now);
                break;
            case FrameArrived arrived:
                _frames.Receive(arrived.Link, arrived.Bytes, _now);
                break;
            case FramesArrived arrived:
                OnFrames(arrived.Link, arrived.Frames);
                break;
            case FrameRefused refused:
                _frames.Reject(refused.Link, refused.Error);
                break;
            case IProtocolMessage:
                if (!_protocols.TryHandle(message, Sender, _now))
                    Unhandled(message);
                break;
            case SendFrame send:
                Send(send.To, send.Frame);
                break;
            case SignalMessage { Signal: var signal }:
                if (!_children.IsStale(signal, Sender))
                    Signal(signal);
                break;
            case LinkUp up:
                Command(new HostCommand.ExpectLink());
                _links.OnLinkUp(up.Link, _now);
                Command(new HostCommand.TrustLink(up.Link.Remote, up.Link.Trust, up.Link.Abilities));
                break;
            case LinkDown down:
                _links.OnLinkDown(down.Link, down.Reason);
                break;
            case TransportActor.HangUp:
                _publisher.SendAtOnce(_now);
                _channels.SendAtOnce();
                _children.Transport.Forward(message);
                break;
            case TransportActor.InboundStream or TransportActor.MoveLink or TransportActor.Introduce or TransportActor.Revoke:
                _children.Transport.Forward(message);
                break;
            case Tick:
                _timer.OnFired();
                _peer.TimeOrigin = _blueprint.Clock.TimeOrigin;
                if (_blueprint.Memory.MustStayServer)
                    Command(new HostCommand.StayServer());

                _peer.Advance(_now, this);
                break;
            case Terminated { ActorRef: var stopped } when _children.IsEssential(stopped):
                throw new InvalidOperationException($"{stopped.Path.Name} has crashed too often.");
            case Terminated { ActorRef: var stopped }:
                if (_children.Lookups.ResultOfCrashed(stopped) is { } crashed)
                    Signal(crashed);

                _blueprint.Subscribers.Remove(stopped);
                break;
            case PeerRequests.Send when _links.HasLeft:
                Sender.Tell(new Status.Failure(new PeerUnavailableException(HasLeftMessage)));
                break;
            case PeerRequests.FollowDrain:
                FollowDrain();
                break;
            case PeerRequests.Stop stop:
                _stopWait.Begin(Sender, stop, _now);
                break;
            case PeerRequests.GetSendProgress:
                Sender.Tell(_unsent.Measure());
                break;
            case PeerRequests.SendLastMessages:
                _unsent.ReleaseToSockets();
                _publisher.SendAtOnce(_now);
                _channels.SendAtOnce();
                Command(new HostCommand.SendOfferedMessages());
                break;
            case PeerRequests.Subscribe subscribe:
                Context.Watch(subscribe.Subscriber);
                _blueprint.Subscribers.Add(subscribe.Subscriber, subscribe.Recipient);
                Sender.Tell(PeerRequests.Done.Instance);
                break;
            case PeerRequests.Unsubscribe unsubscribe:
                Context.Unwatch(unsubscribe.Subscriber);
                _blueprint.Subscribers.Unsubscribe(unsubscribe.Subscriber);
                Sender.Tell(PeerRequests.Done.Instance);
                break;
            default:
                // An idle peer ticks rarely, and the computer's clock may have been set.
                _peer.TimeOrigin = _blueprint.Clock.TimeOrigin;
                if (!_requestHandler.TryHandle(message, Sender, _now, this))
                    Unhandled(message);
                break;
        }

        EndTurn();
    }

    private void Command(HostCommand command) => _peer.Handle(command, _now, this);

    /// <summary>An address only claims a membership. That is enough for a dial, because the handshake then asks for the proof.</summary>
    private bool IsClusterMember(Contact contact) =>
        _book.Find(contact.Id) is { } link ? link.Trust == LinkTrust.Cluster : _blueprint.Cluster!.NodeIn(contact.Address) is not null;

    private void OnFrames(ILink link, EncodedFrame[] frames)
    {
        foreach (var bytes in frames)
        {
            _frames.Receive(link, bytes, _now);
            _signals.Dispatch(_now);
        }
    }

    /// <summary>Runs after each actor message: flushes deliveries to the subscribers, and lets the publisher make its next pack.</summary>
    private void EndTurn()
    {
        _signals.Dispatch(_now);
        _blueprint.Subscribers.Flush();
        _protocols.Flush();
        _publisher.Pump(_now);
        do
        {
            _channels.Pump(_now);
            _signals.Dispatch(_now);
        }
        while (_channels.HasWork);

        _blueprint.Subscribers.Flush();
        if (_stopWait.TryFinish(_now, out var caller))
            SayGoodbye(caller);

        if (_peer.Outbox.LineDelay >= FullLine.WarningDelay)
            _blueprint.Runtime.LimitLog.WarnOf(nameof(FullLine), FullLine.Describe(_peer.Neighbours.Role));

        _protocols.EndTurn();
        if (_claims.NextDeadline <= _now)
            _claims.Report(_now);

        _timer.Arm(Instant.EarliestOf(
            _peer.NextDeadline, _publisher.NextDeadline, _channels.NextDeadline, _stopWait.NextDeadline, _claims.NextDeadline));
    }

    private void FollowDrain()
    {
        _claims.FollowDrain(_now);
        _protocols.OnEvent(new DrainChanged());
        if (!Sender.IsNobody())
            Sender.Tell(PeerRequests.Done.Instance);
    }

    private void SayGoodbye(IActorRef caller)
    {
        _blueprint.Publications.Close(HasLeftMessage);
        _publisher.TakeAdmitted();
        _protocols.OnPeerLeft();
        Command(new HostCommand.Leave());
        _links.HasLeft = true;
        _publisher.Stop(new PeerUnavailableException(HasLeftMessage));
        _children.Transport.Tell(new TransportActor.CloseForGood(caller));
    }

    private PeerReport Report() => new(
        _peer.Self,
        _peer.Neighbours.Table,
        [.. _peer.Neighbours.Linked],
        _peer.Counters.Copy(),
        new Dictionary<FrameError, long>(_frames.ErrorCounts),
        _children.Lookups.Count,
        _peer.Neighbours.Role is null ? NetworkSize.Estimate(_peer.Neighbours.Table) : _blueprint.Memory.RoleMetrics?.EstimatedPeers ?? 0,
        _book.TotalTraffic(),
        _book.Report(),
        _blueprint.Publications.Count,
        _peer.Features.Strategy.Current,
        _peer.Neighbours.Role is { } role ? new RoleReport(role, _blueprint.Memory.RoleMetrics?.Score ?? 0) : null)
    {
        Time = _now,
        LineDelay = _peer.Outbox.LineDelay,
        LatestLoss = _signals.LatestLoss,
        SubscriberBacklogBytes = _blueprint.Subscribers.LongestBacklogBytes,
        DroppedForSubscribers = _blueprint.Subscribers.Dropped,
        Validation = new ValidationReport(
            _blueprint.Validator is not null,
            _peer.Features.HeldBackCount,
            _blueprint.OwnValidation?.Refused ?? 0,
            [.. _blueprint.Memory.Bans.At(_now)]),
        Claims = _blueprint.ClaimStore.Figures,
        IsEstablishedKeeper = _peer.Features.ClaimsIfStarted?.IsEstablished == true,
        Region = _blueprint.Settings.RegionName,
        Sections = _protocols.Report(),
        LifeCycle = ReportLifeCycle(),
        Uptime = _now - _blueprint.Memory.FirstStartedAt,
    };

    private LifeCycleReport ReportLifeCycle()
    {
        _claims.Report(_now);
        return _blueprint.LifeCycle.Report();
    }

    /// <summary>A child's request to send a frame.</summary>
    internal sealed record SendFrame(Contact To, Frame Frame) : IInternalMessage;
}
