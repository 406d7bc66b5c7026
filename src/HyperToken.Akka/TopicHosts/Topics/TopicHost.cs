using System.Runtime.InteropServices;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;
using Google.Protobuf;
using HyperToken.Configuration;
using HyperToken.FanOut;
using HyperToken.Messaging;
using HyperToken.Messaging.Hosting;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Subscribers;
using HyperToken.Messaging.Topics;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Runtime;

namespace HyperToken.TopicHosts;

/// <summary>Runs a node's <see cref="TopicComponent"/>: feeds it the queued objects, and sends its packets and broadcasts.</summary>
internal sealed class TopicHost : ComponentHost, ITopicHost
{
    /// <summary>The most objects to route in one turn, that is, one call of <see cref="Advance"/>.</summary>
    private const int MaxBatch = 1024;

    private readonly MessagingNode _node;
    private readonly TopicComponent _topics;
    private readonly TopicReader _reader;
    private readonly ActorFeeders _feeders = new();
    private readonly PublishedTopics _published = new();
    private readonly SlowSubscribers _slowSubscribers;
    private readonly PublishQueue _queue;
    private readonly PublishQueue _broadcasts;
    private readonly AdmittedObjects _admitted;

    /// <summary>The types that the receivers of the current message take.</summary>
    private readonly List<MessageTypes> _takers = [];
    private bool _hasMoreToRoute;

    /// <summary>
    /// How many objects waited when the turn was queued. The turn routes only these. A later object could overtake a request that is still
    /// in the mailbox, as when a caller subscribes and then publishes.
    /// </summary>
    private int _objectsOfTurn;

    private TopicHost(PeerRuntime runtime, MessagingNode node, HyperTokenSettings settings, PublishQueue broadcasts)
        : base(runtime, "topics")
    {
        _node = node;
        _broadcasts = broadcasts;
        _slowSubscribers = new SlowSubscribers(runtime);
        _reader = new TopicReader((ExtendedActorSystem)runtime.System);
        _topics = node.CreateTopics(this, PeerMemory.ClockSequenceNumber, Clock.Now, _published);
        _queue = new PublishQueue(settings.Publish);

        // Advance ends the pause once the subscribers of the other nodes are known.
        _queue.SetPaused(true);
        _admitted = new AdmittedObjects(_queue);
    }

    public override Instant NextDeadline => _hasMoreToRoute ? Instant.Zero : base.NextDeadline;

    protected override INodeComponent Component => _topics;

    /// <summary>Starts the topics of a peer.</summary>
    public static TopicsHandle Start(
        PeerRuntime runtime, MessagingNode node, HyperTokenSettings settings, IActorRef peer, PublishQueue broadcasts)
    {
        var host = new TopicHost(runtime, node, settings, broadcasts);
        var name = $"topics-{node.Setup.Self.Id.ShortId}";
        var actor = ComponentActor.Start(host, peer, runtime.System, name, Dispatchers.DefaultDispatcherId);
        var writer = new TopicWriter((ExtendedActorSystem)runtime.System);
        var handle = new TopicsHandle(node, actor, host._queue, host._reader, writer)
        {
            Feeders = host._feeders,
            Published = host._published,
            SlowSubscribers = host._slowSubscribers,
        };
        host._admitted.Topics = handle;
        return handle;
    }

    public override void OnStarted(IActorContext actor)
    {
        base.OnStarted(actor);
        _queue.RegisterWakeUpIfEmpty(actor.Self);
        if (_queue.Count > 0)
            StartRouter(Clock.Now);
    }

    public override bool TryReceive(object message, IActorRef sender, Instant now)
    {
        switch (message)
        {
            case Calls<TopicComponent> calls:
                calls.RunOn(_topics, now);
                return true;
            case PublishQueue.ItemsAvailable:
                StartRouter(now);
                return true;
            case RoutedPublication { Scope.IsThisNode: true } forThisNode:
                Route(forThisNode, now);
                return true;
            case Watch watch:
                Actor.Watch(watch.Subscriber);
                return true;
            case Terminated { ActorRef: var stopped }:
                _topics.BeginInput(now);
                _topics.RemoveStopped(new ActorReceiver(stopped));
                _feeders.OnStopped(stopped);
                _slowSubscribers.OnStopped(stopped);
                return true;
            case Stop stop:
                RouteAdmitted(now);
                _topics.BeginInput(now);
                _topics.Stop(stop.Deadline, stop.OnStopped);
                return true;
            case SendAdmitted request:
                RouteAdmitted(now);
                _topics.StopBatching();
                Advance(now);
                request.OnSent();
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
        if (_topics.HasLeft)
            _queue.Close("The peer has left its network, so nobody would get the message.");
        else if (_queue.IsPaused && _topics.CanRoute)
            _queue.SetPaused(false);

        _queue.SetBackPressured(!_topics.HasCapacity);
        _admitted.UpdateAdmission(_topics.HasCapacity);
        var hasNothingToTake = _queue.RegisterWakeUpIfEmpty(Actor.Self);
        _hasMoreToRoute = (!hasNothingToTake || _admitted.Count > 0) && _topics.HasCapacity;
    }

    public void SendThroughPeer(PeerId to, SessionPacket packet) =>
        Peer.Tell(new PeerRequests.Send(to, TopicMessage.MessageType, packet.ToByteArray()), ActorRefs.Nobody);

    public void Broadcast(ObjectBroadcast broadcast) => Broadcast(new SelectiveBroadcast(broadcast.Payload, caller: null), broadcast);

    public void Deliver(TopicMessage message, ReadOnlySpan<IReceiver> receivers)
    {
        _takers.Clear();
        foreach (var receiver in receivers)
            _takers.Add(receiver is Subscriber { Settings: SubscriberSetup setup } ? setup.Types : MessageTypes.All);

        if (_reader.Read(message, CollectionsMarshal.AsSpan(_takers)) is not var (content, sender))
            return;

        using var span = MessageTraces.StartReceive(message, _node.Setup.Self.Id);
        foreach (var receiver in receivers)
            receiver.Receive(message, new ReadObject(content, sender));

        _slowSubscribers.OnDelivered(message.Topic, receivers);
    }

    public void Deliver(OwnObject own, ReadOnlySpan<IReceiver> receivers)
    {
        foreach (var receiver in receivers)
            receiver.Receive(own);

        _slowSubscribers.OnDelivered(own.Topic, receivers);
    }

    public override void Close()
    {
        var reason = $"Peer {_node.Setup.Self.Id.ShortId} has stopped.";
        _queue.Close(reason);
        if (_admitted.Count + _queue.Count is > 0 and var unsent)
            Runtime.LimitLog.WarnOf(nameof(AdmittedObjects), $"{reason} {unsent} objects for selective topics or names were not sent.");
    }

    protected override void Report()
    {
        var counters = _topics.Report();
        _node.TellPeer(peer => peer.TopicCounters = counters);
    }

    private void StartRouter(Instant now)
    {
        _topics.BeginInput(now);
        _topics.StartRouter();
    }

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
        if (broadcast is { } needed)
        {
            var toBroadcast = publication.Broadcast
                ?? new SelectiveBroadcast(needed.Payload, publication)
                {
                    RequiredDiskCopies = _node.Setup.Peer.StoresBroadcasts ? (Copies: 1, Limit: TimeSpan.FromHours(1)) : null,
                };
            Broadcast(toBroadcast, needed);
        }

        // A SelectiveBroadcast completes the publication itself. A caller that has set publication.Broadcast awaits that separately.
        if (broadcast is null || publication.Broadcast is not null)
            publication.Succeed();
    }

    private void Broadcast(Publication publication, ObjectBroadcast broadcast)
    {
        publication.Token ??= broadcast.Receipt;
        _broadcasts.Add(publication, isAlreadyAccepted: true);
    }

    /// <summary>Ends an actor's subscriptions when it stops.</summary>
    internal sealed record Watch(IActorRef Subscriber) : IDeadLetterSuppression, INoSerializationVerificationNeeded;

    /// <summary>Routes the admitted objects, and then calls <see cref="TopicComponent.Stop"/>.</summary>
    internal sealed record Stop(Instant Deadline, Action OnStopped) : IDeadLetterSuppression, INoSerializationVerificationNeeded;

    /// <summary>The last request before the peer stops.</summary>
    internal sealed record SendAdmitted(Action OnSent) : IDeadLetterSuppression, INoSerializationVerificationNeeded;
}
