using HyperToken.Messaging.Hosting;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Status;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken.Messaging.Topics;

/// <summary>
/// A node's topics: its subscribers, the delivery of objects to them, and graceful shutdown. <see cref="TopicRouter"/> does the part that
/// involves other nodes.
/// </summary>
internal sealed class TopicComponent : INodeComponent, IRouterOutput
{
    /// <summary>
    /// The maximum number of broadcasts that may wait for the peer. At this limit, publishers wait.
    /// </summary>
    private const int MaxOpenBroadcasts = 1024;

    private readonly TopicContext _context;
    private readonly ITopicHost _host;
    private readonly TopicRoutes _routes;
    private readonly TopicRouter _router;
    private readonly LocalSubscribers _subscribers;
    private readonly BroadcastReceiver _receiver;
    private readonly SessionOpener _opener;
    private readonly OpenRequests _requests;
    private readonly TopicStop _stop;
    private readonly DiskFence _fence;
    private readonly UnreadTopicWatch? _unread;

    /// <summary>The subscriptions that start once the peer has returned its retained messages.</summary>
    private readonly List<(ReceiverRequest Request, Action? OnSubscribed)> _awaitingReplay = [];
    private (long Sent, long Taken) _broadcasts;
    private Instant _advanceAt = Instant.Never;
    private Instant _advanceAtBeforeInput;

    public TopicComponent(TopicContext context, ITopicHost host, TopicRoutes routes, IPublishedTopics? published)
    {
        _context = context;
        _host = host;
        _routes = routes;
        _router = new TopicRouter(context, this);

        // A log file wants all topics.
        _router.Register(new Registration(RegistrationKind.File, Registry.AllTopics), count: context.PeerSettings.StoresBroadcasts ? 1 : 0);
        _subscribers = new LocalSubscribers(_router);
        _receiver = new BroadcastReceiver(context, _subscribers, host);
        _opener = new SessionOpener(context, _router);
        _requests = new OpenRequests(context, _router);
        _stop = new TopicStop(context, _router);
        Consumers = new LocalConsumers(_router, _requests);
        _fence = new DiskFence(context, _router, Consumers);
        _unread = published is null ? null : new UnreadTopicWatch(context, _router, published);
    }

    public Instant NextDeadline => Instant.Min(_advanceAt, _receiver.NextDeadline);

    /// <inheritdoc cref="TopicRouter.CanRoute"/>
    public bool CanRoute => _router.CanRoute;

    /// <summary>Whether the sessions and the peer can take another object.</summary>
    public bool HasCapacity => _router.HasCapacity && _broadcasts.Sent - _broadcasts.Taken < MaxOpenBroadcasts;

    /// <summary>Whether the node has closed its sessions, so that no other node would receive further objects.</summary>
    public bool HasLeft => _stop.HasLeft;

    /// <summary>Whether the host has accepted objects that it has not routed yet. The node does not leave until they are routed.</summary>
    public bool HasPendingObjects { private get; set; }

    /// <summary>The group members and named subscribers of this node.</summary>
    public LocalConsumers Consumers { get; }

    /// <summary>The jobs that this node's group members hold.</summary>
    public GroupMembers Members => _router.Members;

    public TopicCounters Report() => _context.Counters with { };

    public void BeginInput(Instant now)
    {
        _context.Now = now;
        _advanceAtBeforeInput = _advanceAt;
        _advanceAt = Instant.Zero;
    }

    public void Flush() => _context.Output.Flush();

    public void OnLinkChanged(MemberTable members, PeerId id)
    {
        var isNewLink = _context.Members.Find(id) is null;
        _context.Members = members;
        if (members.Find(id) is not null)
            _router.OnNeighbour(id, isNewLink);
    }

    public void OnClusterChanged(MemberTable members)
    {
        _context.Members = members;
        _router.OnClusterMembers(members.Cluster!);
    }

    /// <inheritdoc cref="SessionOpener.IsJoining"/>
    public void SetJoining(bool isJoining) => _opener.IsJoining = isJoining;

    public void OnPacket(PeerId from, SessionPacket packet) => _router.OnPacket(from, packet);

    /// <summary>Takes the broadcasts of any type that the peer has received in one turn.</summary>
    public void OnBroadcasts(List<EnvelopeBody> broadcasts)
    {
        SkipTurn();
        foreach (var broadcast in broadcasts)
        {
            var message = TopicMessage.TryRead(broadcast);
            if (message is { IsSelective: true })
            {
                // Its subscribers get it through a session.
                _router.OnSelectiveBroadcast(broadcast.Origin);
                _advanceAt = Instant.Zero;
                message = null;
            }

            _receiver.Receive(broadcast, message);
        }
    }

    /// <summary>An object of this node is on its way, so the node's own subscribers get it now.</summary>
    public void OnOwnBroadcast(OwnObject own)
    {
        SkipTurn();
        _host.Deliver(own, _subscribers.Of(own.Topic, isUnordered: null));
    }

    /// <inheritdoc cref="ObjectBroadcast.Receipt"/>
    public void OnBroadcastTaken(long receipt) => _broadcasts.Taken = receipt;

    /// <inheritdoc cref="ILogOutput.OnAccepted"/>
    public void OnAccepted(IReadOnlyList<OwnObject> objects)
    {
        foreach (var own in objects)
        {
            _router.PublishDurable(own.Topic, own.Payload);
            var receivers = _subscribers.Of(own.Topic, isUnordered: null);
            if (own.HasOriginal)
                _host.Deliver(own, receivers);
            else if (!receivers.IsEmpty)
                _host.Deliver(TopicMessage.TryRead(own.Payload.Span)!, receivers);
        }
    }

    /// <inheritdoc cref="ILogOutput.OnDurableRoleChanged"/>
    public void OnDurableRoleChanged(DurableDeclaration topic, bool isReplica)
    {
        _router.Start();
        _router.Register(DispatcherElection.RoleOf(topic, isReplica), count: 1);
        _router.Register(DispatcherElection.RoleOf(topic, !isReplica), count: 0);
    }

    /// <summary>Starts the router, because an object is waiting to be routed.</summary>
    public void StartRouter() => _router.Start();

    /// <summary>Adds a receiver, and calls back when the other nodes know of it.</summary>
    public void Subscribe(ReceiverRequest request, Action? onSubscribed)
    {
        if (!request.ReplaysRecent)
        {
            Add(request, onSubscribed);
            return;
        }

        CancelReplay(request.Receiver, request.Registration);
        _awaitingReplay.Add((request, onSubscribed));
        _context.Output.ListRetained(ReplayAndSubscribe);
    }

    public void Unsubscribe(Registration registration, IReceiver receiver, Action? onUnsubscribed)
    {
        CancelReplay(receiver, registration);
        _subscribers.Remove(registration, receiver);
        onUnsubscribed?.Invoke();
    }

    /// <inheritdoc cref="LocalSubscribers.RemoveStopped"/>
    public void RemoveStopped(IReceiver receiver)
    {
        _subscribers.RemoveStopped(receiver);
        CancelReplay(receiver, registration: null);
    }

    /// <summary>Whether this node keeps sessions with all others, and so knows their listeners.</summary>
    public bool HasRegistry => _router.IsStarted;

    public ListenerInfo[] ListOwnListeners() => ListenerInfo.Summarize(_router.Registry.Of(_context.Self));

    public UnreadTopics ListUnreadTopics() => _unread?.Report() ?? UnreadTopics.None;

    /// <summary>Lists the subscribers of one topic, or of all, once every node has answered or fallen silent.</summary>
    public void ListListeners(string? topic, Action<ListenerList> onListed)
    {
        _router.Start();
        _requests.AfterNodesKnown(() =>
        {
            var listeners = ListenerInfo.Summarize(topic is null ? _router.Registry.All : _router.Registry.SubscribersOf(topic));
            onListed(new ListenerList(listeners, [.. _router.SilentNames]));
        });
    }

    /// <summary>Calls back when this node's members have finished their messages, and other nodes can take over its groups.</summary>
    public void LeaveGroups(Action onLeft)
    {
        Consumers.LeaveAllGroups();
        _stop.AwaitGroups(onLeft);
    }

    /// <summary>Closes the sessions when the other nodes have acknowledged everything, or at the deadline.</summary>
    public void Stop(Instant deadline, Action onLeft) => _stop.Begin(deadline, onLeft);

    /// <inheritdoc cref="TopicContext.IsStopping"/>
    public void StopBatching() => _context.IsStopping = true;

    /// <summary>
    /// Sends an object only to the nodes that listen. Unless it is only for this node, call it while <see cref="CanRoute"/>
    /// and <see cref="HasCapacity"/> hold.
    /// </summary>
    /// <returns>
    /// The number of nodes that get it, and its broadcast if the host has to pass one to the peer. This node counts if it delivers or
    /// broadcasts the object.
    /// </returns>
    public (int Nodes, ObjectBroadcast? Broadcast) Route(RoutedObject routed, Instant now)
    {
        BeginInput(now);
        if (routed.Scope?.LocalOnlyReason is { } reason && _router.IsWantedElsewhere(routed.Route, routed.Name))
            _context.ReportDropped(1, nameof(RouteScope.LocalOnlyReason), reason);

        return routed switch
        {
            // The scope selects only other nodes, but the object cannot leave this one.
            { Scope: { IsThisNode: false, LocalOnlyReason: not null } } => (0, null),
            { Route: not (TopicRoute.Topic or TopicRoute.TopicIfSubscribed) } => (Send(routed), null),
            { Scope.IsThisNode: true } => (PublishHere(routed) ? 1 : 0, null),
            { Route: TopicRoute.TopicIfSubscribed, Scope: null } when !_router.HasSubscribers(routed.Name) => (0, null),
            _ => Publish(routed),
        };
    }

    public void Advance(Instant now)
    {
        _context.Now = now;
        _receiver.Advance();
        _unread?.Advance();
        _opener.Advance();
        _fence.Advance();
        _router.Advance();
        _requests.Advance();
        _stop.Advance(HasPendingObjects);
        if (_router.HasOverflowed)
            _routes.OnTooManyNodes();

        _advanceAt = Instant.Min(_context.TakeDeadline(), _router.NextDeadline);
    }

    void IRouterOutput.Send(PeerId to, SessionPacket packet)
    {
        if (!_context.Members.TrySend(to, new SessionFrame(packet)))
            _host.SendThroughPeer(to, packet);
    }

    void IRouterOutput.Connect(Contact to) => _opener.Connect(to);

    void IRouterOutput.Broadcast(ReadOnlyMemory<byte> payload) => _host.Broadcast(NextBroadcast(payload));

    void IRouterOutput.Deliver(TopicMessage message) => Deliver(message, _subscribers.Of(message.Topic, isUnordered: null));

    void IRouterOutput.Deliver(TopicMessage message, Registration to, bool isForAll) =>
        Deliver(message, _subscribers.OfRegistration(to, isForAll));

    IGroupMember IRouterOutput.MemberOf(Registration member) => Consumers.MemberOf(member);

    private void Deliver(TopicMessage message, ReadOnlySpan<IReceiver> receivers)
    {
        if (!receivers.IsEmpty)
            _host.Deliver(message, receivers);
    }

    private (int Nodes, ObjectBroadcast? Broadcast) Publish(RoutedObject routed)
    {
        var (others, needsBroadcast) = _router.Publish(routed.Name, routed.Payload, routed.IsBroadcastAnyway);
        var isDeliveredLocally = routed.Object is not null && routed.Scope is null && PublishHere(routed);
        return (others + (isDeliveredLocally || needsBroadcast ? 1 : 0), needsBroadcast ? NextBroadcast(routed.Payload) : null);
    }

    /// <returns>Whether the topic has a subscriber on this node.</returns>
    private bool PublishHere(RoutedObject routed) => DeliverOwn(routed, _subscribers.Of(routed.Name, isUnordered: null));

    /// <returns>The number of nodes that get the object.</returns>
    private int Send(RoutedObject routed) =>
        _router.Send(routed, (to, isForAll) => DeliverOwn(routed, _subscribers.OfRegistration(to, isForAll)));

    /// <returns>Whether there was a receiver.</returns>
    private bool DeliverOwn(RoutedObject routed, ReadOnlySpan<IReceiver> receivers)
    {
        _host.Deliver(routed.Object!, receivers);
        return !receivers.IsEmpty;
    }

    /// <summary>Receipts are cumulative, so only a few broadcasts ask for one.</summary>
    private ObjectBroadcast NextBroadcast(ReadOnlyMemory<byte> payload) =>
        new(payload, ++_broadcasts.Sent % (MaxOpenBroadcasts / 4) == 0 ? _broadcasts.Sent : null);

    private void Add(ReceiverRequest request, Action? onSubscribed)
    {
        // Subscribers of topics and patterns wait until a publisher opens a session with their node.
        if (request.Registration.Kind is not (RegistrationKind.Topic or RegistrationKind.Pattern))
            _router.Start();

        _subscribers.Add(request.Registration, request.Receiver, request.IsUnordered);
        if (onSubscribed is not null)
            _requests.AfterSync(onSubscribed);
    }

    private void ReplayAndSubscribe(IReadOnlyList<Overlay.Broadcast.Envelope> retained)
    {
        var recent = _awaitingReplay.Count == 0 ? [] : retained.SelectMany(envelope => envelope.OpenAll()).ToArray();
        foreach (var (request, onSubscribed) in _awaitingReplay)
        {
            _receiver.Replay(recent, request);
            Add(request, onSubscribed);
        }

        _awaitingReplay.Clear();
    }

    /// <param name="receiver">A receiver that may wait for the retained messages.</param>
    /// <param name="registration">Its subscription, or null for all.</param>
    private void CancelReplay(IReceiver receiver, Registration? registration)
    {
        var cancelled = _awaitingReplay.FindAll(each =>
            each.Request.Receiver.Equals(receiver) && (registration is null || each.Request.Registration == registration));
        foreach (var waiting in cancelled)
        {
            _awaitingReplay.Remove(waiting);
            waiting.OnSubscribed?.Invoke();
        }
    }

    /// <summary>Broadcast objects are the most frequent inputs, and leave no work for a turn.</summary>
    private void SkipTurn() => _advanceAt = _advanceAtBeforeInput;
}
