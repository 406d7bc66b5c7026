using HyperToken.Messaging.Log;
using HyperToken.Messaging.Wiring;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Topics;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Messaging.Topics;

/// <summary>
/// A node's topics: its subscribers, the delivery of objects to them, and graceful shutdown. <see cref="TopicRouter"/> does the part that
/// involves other nodes.
/// </summary>
internal sealed class TopicComponent : INodeComponent, IRouterOutput
{
    /// <summary>
    /// The maximum number of <see cref="BroadcastObject"/> signals that may wait for the peer. At this limit, publishers wait.
    /// </summary>
    private const int MaxOpenBroadcasts = 1024;

    private readonly TopicContext _context;
    private readonly ITopicOutput _output;
    private readonly TopicRouter _router;
    private readonly LocalSubscribers _subscribers;
    private readonly BroadcastReceiver _receiver;
    private readonly TopicNeighbours _neighbours;
    private readonly OpenRequests _requests;
    private readonly TopicDeparture _departure;

    /// <summary>The subscriptions that start once the peer has returned its retained messages.</summary>
    private readonly List<AddSubscriber> _awaitingReplay = [];
    private (long Sent, long Taken) _broadcasts;
    private Instant _advanceAt = Instant.Never;

    /// <param name="context">The shared context. Its current time is the start time.</param>
    /// <param name="output">The host.</param>
    /// <param name="hasFile">Whether the node has a log file, which wants all topics.</param>
    public TopicComponent(TopicContext context, ITopicOutput output, bool hasFile)
    {
        (_context, _output) = (context, output);
        _router = new TopicRouter(context, this);
        _router.Register(new Registration(RegistrationKind.File, Registry.AllTopics), count: hasFile ? 1 : 0);
        _subscribers = new LocalSubscribers(_router);
        _receiver = new BroadcastReceiver(context, _subscribers, output);
        _neighbours = new TopicNeighbours(context, _router);
        _requests = new OpenRequests(context, _router, output);
        _departure = new TopicDeparture(context, _router);
    }

    public Instant NextDeadline => Instant.Min(_advanceAt, _receiver.NextDeadline);

    /// <inheritdoc cref="TopicRouter.CanRoute"/>
    public bool CanRoute => _router.CanRoute;

    /// <summary>Whether the sessions and the peer can take another object.</summary>
    public bool HasCapacity => _router.HasCapacity && _broadcasts.Sent - _broadcasts.Taken < MaxOpenBroadcasts;

    /// <inheritdoc cref="SessionTable.HasOverflowed"/>
    public bool HasOverflowed => _router.HasOverflowed;

    /// <summary>Whether the node has closed its sessions, so that no other node would receive further objects.</summary>
    public bool HasLeft => _departure.HasLeft;

    /// <summary>Whether the host has accepted objects that it has not routed yet. The node does not leave until they are routed.</summary>
    public bool HasPendingObjects { private get; set; }

    public void Handle(NodeSignal signal, Instant now)
    {
        _context.Now = now;
        switch (signal)
        {
            // Broadcast objects are the most frequent inputs, and do not involve the router.
            case BroadcastsReceived received:
                OnBroadcasts(received);
                return;
            case OwnObjectBroadcast own:
                _output.DeliverOwn(own.Object, _subscribers.Of(own.Topic, isUnordered: null));
                return;
            case DurableObjectsAccepted accepted:
                foreach (var each in accepted.Objects)
                {
                    _router.PublishDurable(each.Topic, each.Payload);
                    _output.DeliverOwn(each.Object, _subscribers.Of(each.Topic, isUnordered: null));
                }

                break;
            case DurableRoleChanged role:
                _router.Start();
                _router.Register(DispatcherElection.RoleOf(role.Declaration, role.IsReplica), count: 1);
                _router.Register(DispatcherElection.RoleOf(role.Declaration, !role.IsReplica), count: 0);
                break;
            case PayloadRead read:
                _router.Members.OnPayloadRead(read);
                break;
            case PacketArrived arrived:
                _router.OnPacket(arrived.From, arrived.Packet);
                break;
            case BroadcastsTaken taken:
                _broadcasts.Taken = taken.Count;
                break;
            case RetainedBroadcastsListed retained:
                ReplayAndSubscribe(retained);
                break;
            case SubscriberSignal fromLog:
                OnGroupSignal(fromLog);
                break;
            case TopicRequest request:
                OnRequest(request);
                break;
            case var _ when !_neighbours.TryHandle(signal):
                throw new ArgumentOutOfRangeException(nameof(signal), signal, "This signal is not for the topics.");
        }

        _advanceAt = Instant.Zero;
    }

    /// <summary>
    /// Sends an object only to the nodes that listen. Unless it is only for this node, call it while <see cref="CanRoute"/>
    /// and <see cref="HasCapacity"/> hold.
    /// </summary>
    /// <returns>
    /// The number of nodes that get it, and its broadcast if the host has to pass one to the peer. This node counts if it delivers or
    /// broadcasts the object.
    /// </returns>
    public (int Nodes, BroadcastObject? Broadcast) Route(RoutedObject routed, Instant now)
    {
        (_context.Now, _advanceAt) = (now, Instant.Zero);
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
        _neighbours.Advance();
        _router.Advance();
        _requests.Advance();
        _departure.Advance(HasPendingObjects);
        _advanceAt = Instant.Min(_context.TakeDeadline(), _router.NextDeadline);
    }

    void IRouterOutput.Send(PeerId to, SessionPacket packet) => _neighbours.Send(to, packet);

    void IRouterOutput.Connect(Contact to) => _neighbours.Connect(to);

    void IRouterOutput.Broadcast(ReadOnlyMemory<byte> payload) => _context.Signal(NextBroadcast(payload));

    void IRouterOutput.Deliver(TopicMessage message) => Deliver(message, _subscribers.Of(message.Topic, isUnordered: null));

    void IRouterOutput.Deliver(TopicMessage message, Registration to, bool isForAll) =>
        Deliver(message, _subscribers.OfRegistration(to, isForAll));

    void IRouterOutput.Deliver(TopicMessage message, OpenTask task)
    {
        task.Subscriber = _subscribers.OfRegistration(task.Member, isForAll: true)[0];
        _output.Deliver(message, task);
    }

    void IRouterOutput.Withdraw(OpenTask task) => _output.Withdraw(task);

    void IRouterOutput.BeginSingleRun(OpenTask task) => _output.BeginSingleRun(task);

    object? IRouterOutput.KeyOf(EnvelopeBody broadcast, HostHandle member) =>
        TopicMessage.TryRead(broadcast) is { } message ? _output.KeyOf(message, member) : null;

    private void Deliver(TopicMessage message, ReadOnlySpan<HostHandle> receivers)
    {
        if (!receivers.IsEmpty)
            _output.Deliver(message, receivers);
    }

    private (int Nodes, BroadcastObject? Broadcast) Publish(RoutedObject routed)
    {
        var (others, needsBroadcast) = _router.Publish(routed.Name, routed.Payload, routed.IsBroadcastAnyway);
        var isDeliveredLocally = routed.Object != HostHandle.None && routed.Scope is null && PublishHere(routed);
        return (others + (isDeliveredLocally || needsBroadcast ? 1 : 0), needsBroadcast ? NextBroadcast(routed.Payload) : null);
    }

    /// <returns>Whether the topic has a subscriber on this node.</returns>
    private bool PublishHere(RoutedObject routed) => DeliverOwn(routed, _subscribers.Of(routed.Name, isUnordered: null));

    /// <returns>The number of nodes that get the object.</returns>
    private int Send(RoutedObject routed) =>
        _router.Send(routed, (to, isForAll) => DeliverOwn(routed, _subscribers.OfRegistration(to, isForAll)));

    /// <returns>Whether there was a receiver.</returns>
    private bool DeliverOwn(RoutedObject routed, ReadOnlySpan<HostHandle> receivers)
    {
        _output.DeliverOwn(routed.Object, receivers);
        return !receivers.IsEmpty;
    }

    /// <summary>Counts a broadcast and creates its signal. Receipts are cumulative, so only a few signals ask for one.</summary>
    private BroadcastObject NextBroadcast(ReadOnlyMemory<byte> payload) =>
        new(payload, ++_broadcasts.Sent % (MaxOpenBroadcasts / 4) == 0 ? new BroadcastsTaken(_broadcasts.Sent) : null);

    private void OnBroadcasts(BroadcastsReceived received)
    {
        foreach (var broadcast in received.Messages)
        {
            var message = TopicMessage.TryRead(broadcast);
            if (message is { IsSelective: true })
            {
                // Its subscribers get it through a session.
                _router.OnSelectiveBroadcast(broadcast.Origin);
                (_advanceAt, message) = (Instant.Zero, null);
            }

            _receiver.Receive(broadcast, message);
        }
    }

    private void OnGroupSignal(SubscriberSignal signal)
    {
        if (signal is not GapFound found)
            _router.Groups.Find(signal.Key.Topic, signal.Key.Name)?.Handle(signal);
        else if (_subscribers.MemberOf(found.Key) is { Target: not null } member)
            _output.ReportGap(found.Key, found.Gap, member);
    }

    private void OnRequest(TopicRequest request)
    {
        switch (request)
        {
            case SettleTask settled:
                _router.Members.Settle(settled.Task, settled.Outcome);
                break;
            case SetCapacity capacity:
                _router.Members.OnCapacityChanged(capacity.Member, capacity.Capacity);
                break;
            case AddSubscriber { ReplaysRecent: true } add:
                CancelReplay(add.Registration, add.Subscriber);
                _awaitingReplay.Add(add);
                _context.Signal(new GetRetainedBroadcasts());
                break;
            case AddSubscriber add:
                Add(add);
                break;
            case RemoveSubscriber remove:
                CancelReplay(remove.Registration, remove.Subscriber);
                Remove(remove);
                break;
            case RemoveStoppedSubscriber stopped:
                _subscribers.RemoveStopped(stopped.Subscriber);
                foreach (var pending in _awaitingReplay.FindAll(each => each.Subscriber == stopped.Subscriber))
                    CancelReplay(pending.Registration, pending.Subscriber);

                break;
            case StartRouter:
                _router.Start();
                break;
            case ListListeners { IsLocalOnly: true }:
                _context.Answer(request.Caller, ListenerInfo.Summarize(_router.Registry.Of(_context.Self)));
                break;
            case ListListeners listing:
                _router.Start();
                _requests.OnListListeners(listing);
                break;
            case LeaveGroups leave:
                foreach (var (member, subscriber) in _subscribers.Members.ToArray())
                    Remove(new RemoveSubscriber(member, subscriber));

                _departure.Begin(leave);
                break;
            case LeaveTopics leave:
                _departure.Begin(leave);
                break;
        }
    }

    private void Add(AddSubscriber request)
    {
        if (request.StartsRouter)
            _router.Start();

        if (_subscribers.Add(request.Registration, request.Subscriber, request.IsUnordered) is { Kind: RegistrationKind.Member } member)
            _router.Groups.Find(member.Name, member.Label)!.OnOwnMember(member, request);

        _requests.OnSubscriberAdded(request);
    }

    private void Remove(RemoveSubscriber request)
    {
        if (_subscribers.Remove(request.Registration, request.Subscriber) is not { Kind: RegistrationKind.Member } member)
        {
            _context.Answer(request.Caller);
            return;
        }

        _output.StopMember(request.Subscriber);
        _requests.OnMemberRemoved(request, member);
    }

    private void ReplayAndSubscribe(RetainedBroadcastsListed retained)
    {
        var recent = _awaitingReplay.Count == 0 ? [] : retained.Envelopes.SelectMany(envelope => envelope.OpenAll()).ToArray();
        foreach (var request in _awaitingReplay)
        {
            _receiver.Replay(recent, request);
            Add(request);
        }

        _awaitingReplay.Clear();
    }

    private void CancelReplay(Registration to, HostHandle subscriber)
    {
        foreach (var request in _awaitingReplay.FindAll(each => each.Registration == to && each.Subscriber == subscriber))
        {
            _awaitingReplay.Remove(request);
            _context.Answer(request.Caller);
        }
    }
}
