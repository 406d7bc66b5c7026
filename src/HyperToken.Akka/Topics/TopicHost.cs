using Akka.Actor;
using Akka.Dispatch;
using Google.Protobuf;
using HyperToken.Components;
using HyperToken.Configuration;
using HyperToken.Handlers;
using HyperToken.Links;
using HyperToken.Log;
using HyperToken.Messaging.Parts;
using HyperToken.Messaging.Topics;
using HyperToken.Messaging.Wiring;
using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Topics;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;
using HyperToken.Publishing;

namespace HyperToken.Topics;

/// <summary>Owns a peer's <see cref="TopicComponent"/>: feeds it the queued objects, and sends its packets and broadcasts.</summary>
internal sealed class TopicHost : ComponentHost
{
    /// <summary>The most objects to route in one turn, that is, one call of <see cref="Advance"/>.</summary>
    private const int MaxBatch = 1024;

    private readonly TopicContext _context;
    private readonly TopicComponent _topics;
    private readonly TopicDeliverer _deliverer;
    private readonly ActorFeeders _feeders = new();
    private readonly SlowSubscribers _slowSubscribers;
    private readonly PublishQueue _queue;
    private readonly PublishQueue _broadcasts;
    private readonly TaskCompletionSource _tooManyNodes = new();
    private readonly bool _hasFile;
    private readonly bool _hasSelectiveTopics;
    private readonly AdmittedObjects _admitted;
    private bool _hasMoreToRoute;

    /// <summary>
    /// How many objects waited when the turn was queued. The turn routes only these. A later object could overtake a request that is still
    /// in the mailbox, as when a caller subscribes and then publishes.
    /// </summary>
    private int _objectsOfTurn;

    private TopicHost(HyperTokenExtension extension, Contact self, HyperTokenSettings settings, LogHandle log, PublishQueue broadcasts)
        : base(extension, "topics")
    {
        var node = new TopicNode(self.Id, session: null)
        {
            Incarnation = PeerMemory.ClockSequenceNumber,
            Name = log.Settings.NodeName.Length > 0 ? log.Settings.NodeName : self.Id.ShortId,
            ClusterAddress = log.Cluster?.Self ?? "",
        };
        (_broadcasts, _hasFile, _hasSelectiveTopics) = (broadcasts, log.HasFile, settings.SelectiveTopics.Count > 0);
        _context = new TopicContext(self, node, settings.Peer, log.Settings, this) { Now = Clock.Now, MaxLinks = settings.MaxLinks };
        _slowSubscribers = new SlowSubscribers(extension);
        var reader = new TopicReader((ExtendedActorSystem)extension.System, settings.UsesFastJson);
        _deliverer = new TopicDeliverer(reader, _slowSubscribers, self.Id);
        _topics = new TopicComponent(_context, _deliverer, log.HasFile);
        _queue = new PublishQueue(settings.Publish);

        // Advance ends the pause once the subscribers of the other nodes are known.
        _queue.SetPaused(true);
        _admitted = new AdmittedObjects(_queue);
    }

    public override Instant NextDeadline => _hasMoreToRoute ? Instant.Zero : base.NextDeadline;

    protected override INodeComponent Component => _topics;

    /// <summary>Starts the topics of a peer.</summary>
    public static TopicsHandle Start(
        HyperTokenExtension extension, Contact self, HyperTokenSettings settings, LogHandle log, IActorRef peer, PublishQueue broadcasts)
    {
        var host = new TopicHost(extension, self, settings, log, broadcasts);
        host.Outbox.AddPart(NodePart.Peer, peer);
        var actor = ComponentActor.Start(host, extension.System, $"topics-{self.Id.ShortId}", Dispatchers.DefaultDispatcherId);
        var writer = new TopicWriter((ExtendedActorSystem)extension.System) { UsesFastJson = settings.UsesFastJson };
        var handle = new TopicsHandle(actor, host._queue, host._deliverer.Reader, writer, host._tooManyNodes.Task)
        {
            Feeders = host._feeders,
            SlowSubscribers = host._slowSubscribers,
        };
        host._admitted.Topics = handle;
        return handle;
    }

    public override void OnStarted(IActorContext actor)
    {
        base.OnStarted(actor);
        _queue.RegisterWakeUpIfEmpty(actor.Self);
        if (_queue.Count > 0 || _hasSelectiveTopics)
            _topics.Handle(new StartRouter(), Clock.Now);
    }

    public override void Handle(NodeSignal signal, Instant now)
    {
        if (signal is AddSubscriber { Subscriber.Target: var target }
            && (target as IActorRef ?? (target as Subscriber)?.Feeder?.Actor) is { } subscriber)
            Actor.Watch(subscriber);
        if (signal is LeaveTopics or SendAdmitted)
            RouteAdmitted(now);

        if (signal is SendAdmitted request)
        {
            _context.IsStopping = true;
            Advance(now);
            Signal(new Answer(request.Caller, null));
        }
        else
        {
            base.Handle(signal, now);
        }
    }

    public override bool TryReceive(object message, IActorRef sender, Instant now)
    {
        switch (message)
        {
            case PublishQueue.ItemsAvailable:
                _topics.Handle(new StartRouter(), now);
                return true;
            case Terminated { ActorRef: var stopped }:
                _topics.Handle(new RemoveStoppedSubscriber(new HostHandle(stopped)), now);
                _feeders.OnStopped(stopped);
                _slowSubscribers.OnStopped(stopped);
                return true;
            case RoutedPublication { Scope.IsThisNode: true } forThisNode:
                Route(forThisNode, now);
                return true;
            case AddSubscriberWithAck withAck:
                Handle(withAck.Request, now);
                withAck.Receiver.Tell(withAck.Acknowledgement, withAck.Sender);
                return true;
            default:
                return false;
        }
    }

    public override void OnTurnQueued() => _objectsOfTurn = Math.Min(_admitted.Count + _queue.Count, MaxBatch);

    public override void Advance(Instant now)
    {
        for (; _objectsOfTurn > 0 && _topics.HasCapacity && TakeNext() is { } next; _objectsOfTurn--)
            Route(next, now);

        _topics.HasPendingObjects = _admitted.Count + _queue.Count > 0;
        base.Advance(now);
        if (_topics.HasOverflowed)
            _tooManyNodes.TrySetResult();
        if (_topics.HasLeft)
            _queue.Close("The peer has left its network, so nobody would get the message.");
        else if (_queue.IsPaused && _topics.CanRoute)
            _queue.SetPaused(false);

        _queue.SetBackPressured(!_topics.HasCapacity);
        _admitted.UpdateAdmission(_topics.HasCapacity);
        var hasNothingToTake = _queue.RegisterWakeUpIfEmpty(Actor.Self);
        _hasMoreToRoute = (!hasNothingToTake || _admitted.Count > 0) && _topics.HasCapacity;
    }

    public override void Signal(NodeSignal signal)
    {
        switch (signal)
        {
            case SendPacket send when TrySend(send.Link.Target as ILink, new SessionFrame(send.Packet)):
                break;
            case SendPacket send:
                Peer.Tell(new PeerRequests.Send(send.To, TopicMessage.MessageType, send.Packet.ToByteArray()), ActorRefs.Nobody);
                break;
            case BroadcastObject broadcast:
                Broadcast(new SelectiveBroadcast(broadcast.Payload, caller: null), broadcast);
                break;
            default:
                base.Signal(signal);
                break;
        }
    }

    public override void Close()
    {
        var reason = $"Peer {_context.Self.Id.ShortId} has stopped.";
        _queue.Close(reason);
        if (_admitted.Count + _queue.Count is > 0 and var unsent)
            Extension.LimitLog.WarnOf(nameof(AdmittedObjects), $"{reason} {unsent} objects for selective topics or names were not sent.");
    }

    protected override NodeSignal Report() => new TopicsReported(_context.Counters with { });

    /// <summary>
    /// Routes all admitted objects, whose publish calls have already completed, regardless of back-pressure, because the node is about to
    /// stop.
    /// </summary>
    private void RouteAdmitted(Instant now)
    {
        while (_admitted.TryTake(out var next))
            Route(next, now);
    }

    private RoutedPublication? TakeNext() =>
        _admitted.TryTake(out var admitted) ? admitted : _queue.TryTake(out var waiting) ? (RoutedPublication)waiting : null;

    private void Route(RoutedPublication publication, Instant now)
    {
        (publication.ReceiverCount, var broadcast) = _topics.Route(publication.RoutedObject, now);
        if (broadcast is not null)
        {
            var toBroadcast = publication.Broadcast
                ?? new SelectiveBroadcast(broadcast.Payload, publication)
                {
                    RequiredDiskCopies = _hasFile ? (Copies: 1, Limit: TimeSpan.FromHours(1)) : null,
                };
            Broadcast(toBroadcast, broadcast);
        }

        // A SelectiveBroadcast completes the publication itself. A caller that has set publication.Broadcast awaits that separately.
        if (broadcast is null || publication.Broadcast is not null)
            publication.Succeed();
    }

    private void Broadcast(Publication publication, BroadcastObject broadcast)
    {
        publication.SignalForTopics = broadcast.Receipt;
        _broadcasts.Add(publication, isAlreadyAccepted: true);
    }

    /// <summary>The last request before the peer stops. Answered when all admitted objects have been sent.</summary>
    internal sealed record SendAdmitted : TopicRequest;

    /// <summary>Adds a subscriber, and sends an acknowledgement before the subscriber gets its first object.</summary>
    internal sealed record AddSubscriberWithAck(AddSubscriber Request, object Acknowledgement, IActorRef Receiver, IActorRef Sender)
        : INoSerializationVerificationNeeded;
}
