using Akka.Actor;
using Akka.Event;
using HyperToken.Components;
using HyperToken.Links;
using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Topics;
using HyperToken.Overlay.Wire;
using HyperToken.Overlay.Wiring;
using HyperToken.Publishing;

namespace HyperToken.Peers;

/// <summary>
/// One peer: hosts its <see cref="PeerComponent"/>, supervises the actors that host the other components, and passes signals on
/// to whom <see cref="PeerWiring"/> names. Frames come straight from links and go straight to them.
/// </summary>
/// <remarks>
/// A broadcast leaves through <see cref="PublishQueue"/>, <see cref="Publisher"/>, <see cref="PackStream"/> and an <see cref="ILink"/>. At the next
/// peer it passes <see cref="OnFrame"/>, the core and <see cref="Deliver"/>, and reaches the <see cref="Subscribers"/>.
/// </remarks>
internal sealed partial class PeerActor : UntypedActor, IWithTimers, IPeerOutput
{
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly PeerBlueprint _blueprint;
    private readonly PeerComponent _peer;
    private readonly RejoinContacts _rejoin;
    private readonly LinkBook _book = new();
    private readonly LookupActors _lookups = new();
    private readonly Dictionary<FrameError, long> _frameErrors = [];
    private readonly Queue<PeerSignal> _signals = [];
    private readonly PeerApplication _application;
    private readonly Publisher _publisher;
    private readonly Departure _departure;
    private DeadlineTimer _timer = null!;
    private IActorRef _table = ActorRefs.Nobody;
    private IActorRef _transport = ActorRefs.Nobody;
    private IActorRef _role = ActorRefs.Nobody;
    private InProcessEndpoint _endpoint = null!;
    private PeerLinks _links = null!;
    private bool _isRestarting;
    private Instant _now;

    public PeerActor(PeerBlueprint blueprint)
    {
        _blueprint = blueprint;
        var memory = blueprint.Memory;
        memory.StartedAt(blueprint.Clock.Now);
        _rejoin = RejoinContacts.Of(memory);
        _peer = new PeerComponent(
            memory.Self,
            blueprint.Settings.Peer with { Strategy = Strategy },
            memory.NextIncarnation(),
            new RandomSource(blueprint.RandomSeed),
            memory.Seen,
            memory: memory.Messages,
            keys: blueprint.Keys)
        {
            TimeOrigin = blueprint.Clock.Origin,
        };
        _peer.Neighbours.ReadLinksFrom(_book);
        memory.Self = _peer.Self;
        _peer.RestoreClaims(memory.Claims, blueprint.Clock.Now);
        memory.Claims = [];
        _publisher = new Publisher(blueprint, _peer, _book, Self, this, _log);
        _departure = new Departure(_publisher, memory.Parts);
        _application = new PeerApplication(_peer, _publisher, blueprint.Memory);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(PeerBlueprint blueprint) => PropsOf<PeerActor>(blueprint);

    protected override void OnReceive(object message)
    {
        _now = _blueprint.Clock.Now;
        _publisher.TakeAdmitted();
        switch (message)
        {
            case PublishQueue.Filled:
                break;
            case PackStream.Notice notice:
                _publisher.Handle(notice);
                break;
            case SendAgain again:
                _links.Send(again.To, again.Frame, _now);
                break;
            case FrameArrived arrived:
                OnFrame(arrived.Link, arrived.Bytes);
                break;
            case FramesArrived arrived:
                OnFrames(arrived.Link, arrived.Frames);
                break;
            case FrameRefused refused:
                Refuse(refused.Link, refused.Error);
                break;
            case SendFrame send:
                Send(send.To, send.Frame);
                break;
            case NodeMessages batch:
                batch.HandleAll(OnPartSignal);
                break;
            case NodeMessage single:
                Parts.Handle(single.Signal, Sender, _now, this);
                break;
            case SignalMessage { Signal: var signal }:
                if (!IsFromAnEarlierLife(signal))
                    Signal(signal);
                break;
            case LinkUp up:
                _peer.BeforeLinkOpens(_now, this);
                _links.OnLinkUp(up.Link, _now);
                _peer.OnLinkUp(up.Link.Remote, up.Link.Trust, up.Link.Abilities, _now, this);
                break;
            case LinkDown down:
                _links.OnLinkDown(down.Link, down.Reason);
                break;
            case TransportActor.HangUp:
                _publisher.SendAtOnce(_now);
                _transport.Forward(message);
                break;
            case TransportActor.InboundChannel or TransportActor.MoveLink or TransportActor.Introduce or TransportActor.Revoke:
                _transport.Forward(message);
                break;
            case Tick:
                _timer.Fired();
                _peer.TimeOrigin = _blueprint.Clock.Origin;
                _peer.Advance(_now, this);
                break;
            case Terminated { ActorRef: var stopped } when stopped.Equals(_table) || stopped.Equals(_transport) || stopped.Equals(_role):
                throw new InvalidOperationException($"{stopped.Path.Name} has crashed too often.");
            case Terminated { ActorRef: var stopped }:
                if (_lookups.ResultOfCrashed(stopped) is { } crashed)
                    Signal(crashed);

                _blueprint.Memory.Subscribers.Remove(stopped);
                break;
            case PeerRequests.Send when _links.HasLeft:
                Sender.Tell(new Status.Failure(new PeerUnavailableException(HasLeft)));
                break;
            case PeerRequests.Leave leave:
                _departure.Request(Sender, _now + leave.Wait);
                break;
            case PeerRequests.Subscribe subscribe:
                Context.Watch(subscribe.Subscriber);
                _blueprint.Memory.Subscribers.Add(subscribe.Subscriber, subscribe.Interest);
                Sender.Tell(PeerRequests.Done.Instance);
                break;
            case PeerRequests.Unsubscribe unsubscribe:
                Context.Unwatch(unsubscribe.Subscriber);
                _blueprint.Memory.Subscribers.Remove(unsubscribe.Subscriber);
                Sender.Tell(PeerRequests.Done.Instance);
                break;
            default:
                // An idle peer ticks rarely, and the computer's clock may have been set.
                _peer.TimeOrigin = _blueprint.Clock.Origin;
                if (!_application.TryAnswer(message, Sender, _now, this))
                    Unhandled(message);
                break;
        }

        EndTurn();
    }

    private void OnPartSignal(NodeSignal signal)
    {
        if (signal is LogHandedOver)
        {
            _departure.OnHandedOver();
            return;
        }

        // The topics are notified of an admitted message at once, so a new subscriber gets it either live or among the recent ones.
        if (signal is RecallBroadcasts)
            _publisher.TakeLastAdmitted();

        Parts.Handle(signal, ActorRefs.Nobody, _now, this);
    }

    /// <summary>Flushes this turn's messages to the subscribers, and lets the publisher make its next pack.</summary>
    private void EndTurn()
    {
        PassOnSignals();
        _blueprint.Memory.Subscribers.Flush();
        Parts.SendSignals();
        _publisher.Continue(_now);
        PassOnSignals();
        if (_departure.IsDue(_now, out var leaver))
            Leave(leaver);

        Parts.Flush(_peer.LastSentTo);
        _timer.Arm(Instant.Min(Instant.Min(_peer.NextDeadline, _publisher.NextDeadline), _departure.NextDeadline));
    }

    private NodeParts Parts => _blueprint.Memory.Parts;

    private RoutingStrategy Strategy => _blueprint.Memory.IsAutomatic ? RoutingStrategy.Auto : _blueprint.Memory.Strategy;

    /// <summary>Bytes that came over a link.</summary>
    internal sealed record FrameArrived(ILink Link, EncodedFrame Bytes) : IInternalMessage;

    /// <summary>The frames from one read of a byte stream.</summary>
    internal sealed record FramesArrived(ILink Link, EncodedFrame[] Frames) : IInternalMessage;

    /// <summary>The stream of packs found the link for a frame closed.</summary>
    internal sealed record SendAgain(Contact To, Frame Frame) : IDeadLetterSuppression, INoSerializationVerificationNeeded;

    /// <summary>A byte stream has delivered a malformed frame, or the wrong first frame.</summary>
    internal sealed record FrameRefused(ILink Link, FrameError Error) : IInternalMessage;

    /// <summary>A child's request to send a frame.</summary>
    internal sealed record SendFrame(Contact To, Frame Frame) : IInternalMessage;

    /// <summary>A link is open, and its other side is known. This arrives ahead of the link's frames.</summary>
    internal sealed record LinkUp(ILink Link) : IDeadLetterSuppression, INoSerializationVerificationNeeded;

    /// <summary>A link has closed. Frames that were in flight may still follow.</summary>
    internal sealed record LinkDown(ILink Link, LinkCloseReason Reason) : IDeadLetterSuppression, INoSerializationVerificationNeeded;
}
