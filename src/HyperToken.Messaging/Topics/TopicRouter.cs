using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Topics;

/// <summary>
/// Routes objects only to the nodes with subscribers: selective topics, registered actors and groups. The router sends nothing until the
/// application or another node starts it, so networks that only broadcast pay nothing. Inputs only record what has happened; the host calls
/// <see cref="Advance"/> after one or many of them.
/// </summary>
internal sealed class TopicRouter : ISessionHandler
{
    /// <summary>
    /// How long a member of a cluster waits for its first <see cref="Session"/>, before it concludes that no other member uses sessions.
    /// </summary>
    private static readonly TimeSpan FirstSessionTimeout = TimeSpan.FromSeconds(5);

    /// <summary>A node that has not joined its cluster within this time publishes alone, as it does with broadcasts.</summary>
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(15);

    private readonly TopicContext _context;
    private readonly IRouterOutput _output;
    private readonly SessionTable _sessions;
    private readonly RegistryExchange _exchange;
    private readonly Outbox _outbox;
    private readonly ReceiverSelector _receivers;
    private readonly HashSet<Registration> _loggedPatterns = [];
    private Instant _startedAt = Instant.Never;
    private Instant _joinedAt = Instant.Never;
    private bool _expectsOthers;
    private bool _hasLeft;

    public TopicRouter(TopicContext context, IRouterOutput output)
    {
        _context = context;
        _output = output;
        _sessions = new SessionTable(context, output, this);
        Registry = new Registry(context);
        _exchange = new RegistryExchange(context, _sessions, Registry);
        _outbox = new Outbox(context, output, _sessions, Registry, _exchange);
        _receivers = new ReceiverSelector(context, _sessions, Registry);
        Groups = new GroupTable(context, output, _sessions, Registry, _exchange);
        Members = new GroupMembers(context, output, _sessions, Registry);
    }

    public Registry Registry { get; }

    public GroupTable Groups { get; }

    public GroupMembers Members { get; }

    public bool IsStarted => _startedAt != Instant.Never;

    /// <summary>
    /// Whether the router has received the registrations of the nodes that it found at its start. Until then, publishers and groups wait.
    /// </summary>
    public bool IsReady { get; private set; }

    /// <summary>Whether objects may be routed: the router is ready, or has waited long enough for its cluster.</summary>
    public bool CanRoute => IsReady || _context.Now >= _startedAt + JoinTimeout;

    /// <inheritdoc cref="SessionTable.EndedCount"/>
    public long SessionsEnded => _sessions.EndedCount;

    /// <inheritdoc cref="SessionTable.HasCapacity"/>
    public bool HasCapacity => _sessions.HasCapacity;

    /// <inheritdoc cref="SessionTable.HasOverflowed"/>
    public bool HasOverflowed => _sessions.HasOverflowed;

    /// <summary>Whether the registry has the subscribers of every node, so that a topic without an entry has none.</summary>
    public bool KnowsAllSubscribers => IsReady && !HasOverflowed && !_sessions.LacksClusterMember
        && _sessions.Nodes.All(node => node.LastAnsweredSync > 0 && !node.IsSilent);

    /// <inheritdoc cref="SessionTable.SilentNames"/>
    public IEnumerable<string> SilentNames => _sessions.SilentNames;

    /// <summary>The other nodes that have responded.</summary>
    public IEnumerable<TopicNode> Nodes => _sessions.Nodes.Where(node => node.IsOpen);

    /// <summary>Whether all responsive nodes have everything that was sent to them.</summary>
    public bool IsAllAcknowledged => _sessions.Nodes.All(node => node.IsSilent || (node.IsOpen && node.Session!.IsAllAcknowledged));

    /// <summary>
    /// When <see cref="Advance"/> is due. The outbox's deadline only expires retained messages, so it may be late.
    /// <see cref="FirstSessionTimeout"/> doubles as that slack.
    /// </summary>
    public Instant NextDeadline => !IsStarted || _hasLeft ? Instant.Never
        : _exchange.HasChanges || _sessions.HasUnflushed ? Instant.Zero
        : Instant.Min(_sessions.NextDeadline, _outbox.NextDeadline + FirstSessionTimeout);

    /// <summary>Starts the router. The host then reports the peer's neighbours.</summary>
    public void Start() => _startedAt = Instant.Min(_startedAt, _context.Now);

    public bool HasSessionWith(PeerId id) => _sessions.Contains(id);

    /// <summary>Records that the peer has looked for its network, and whether a cluster has other members.</summary>
    public void OnJoined(bool expectsOthers)
    {
        _joinedAt = Instant.Min(_joinedAt, _context.Now);
        _expectsOthers = expectsOthers;
    }

    /// <summary>Opens a session with a neighbour, if the router runs.</summary>
    public void OnNeighbour(PeerId id, bool isNewLink)
    {
        if (IsStarted && !_hasLeft && isNewLink)
            _sessions.OnLinkOpened(id);
        else if (IsStarted && !_hasLeft)
            _sessions.EnsureSession(id);
    }

    /// <summary>
    /// Opens a session with a node that has broadcast a selective topic. If the peers between the two run no router, no node has
    /// introduced them.
    /// </summary>
    public void OnSelectiveBroadcast(PeerId origin)
    {
        Start();
        OnNeighbour(origin, isNewLink: false);
    }

    /// <summary>Sets the other members of the cluster, reachable or not. Call it only while this node is a member itself.</summary>
    public void OnClusterMembers(IReadOnlyCollection<string> members) => _sessions.OnClusterMembers(members);

    public void OnPacket(PeerId from, SessionPacket packet)
    {
        var senderIncarnation = packet.Life;
        if (_hasLeft || senderIncarnation == 0)
            return;

        Start();
        _sessions.OnPacket(from, packet);
    }

    /// <inheritdoc cref="RegistryExchange.Register"/>
    public void Register(Registration registration, int count)
    {
        _exchange.Register(registration, count);
        if (registration.Kind == RegistrationKind.Member && count > 0)
            Groups.Join(registration.Name, registration.Label);

        // Publishers match only whole topics against logs, so a log with a pattern asks for all topics, as a file does.
        if (registration.Kind is RegistrationKind.Named or RegistrationKind.Member
            && TopicOrPattern.PatternOf(registration.Name) is not null)
        {
            var hasChanged = count > 0 ? _loggedPatterns.Add(registration) : _loggedPatterns.Remove(registration);
            if (hasChanged)
                _exchange.Register(
                    new Registration(RegistrationKind.File, Registry.AllTopics, Label: "patterns"), Math.Min(1, _loggedPatterns.Count));
        }
    }

    /// <summary>
    /// Begins a sync (see <see cref="RegistryExchange"/>), and returns its number. Without sessions there is nothing to wait for, and the
    /// number is 0.
    /// </summary>
    public ulong BeginSync() => IsStarted && !_hasLeft ? _exchange.BeginSync() : 0;

    /// <summary>Whether all responsive nodes know this node's registrations up to a sync, and this node knows theirs.</summary>
    public bool IsSynced(ulong sync) => _hasLeft || _exchange.IsSynced(sync);

    /// <inheritdoc cref="Outbox.Publish"/>
    public (int Nodes, bool NeedsBroadcast) Publish(string topic, ReadOnlyMemory<byte> payload, bool isBroadcastAnyway) =>
        _outbox.Publish(topic, payload, isBroadcastAnyway);

    /// <summary>
    /// Whether any node subscribes to a topic. Queues (DistributedPubSub's groups) do not count, because they receive only messages
    /// addressed to them.
    /// </summary>
    public bool HasSubscribers(string topic) => Registry.SubscribersOf(topic).Any(each => each.Registration.Kind != RegistrationKind.Queue);

    /// <inheritdoc cref="Outbox.PublishDurable"/>
    public void PublishDurable(string topic, ReadOnlyMemory<byte> payload) => _outbox.PublishDurable(topic, payload);

    /// <inheritdoc cref="ReceiverSelector.Send"/>
    public int Send(RoutedObject routed, ReceiverSelector.DeliverHere deliverHere) => _receivers.Send(routed, deliverHere);

    /// <inheritdoc cref="ReceiverSelector.IsWantedElsewhere"/>
    public bool IsWantedElsewhere(TopicRoute route, string name) => _receivers.IsWantedElsewhere(route, name);

    /// <summary>Requests the acknowledgements that would otherwise be delayed.</summary>
    public void RequestAcknowledgements()
    {
        _sessions.Flush();
        foreach (var node in Nodes.Where(each => !each.Session!.IsAllAcknowledged))
            node.Session!.Probe();
    }

    /// <summary>Closes all sessions, and ignores other nodes from then on.</summary>
    public void Leave()
    {
        if (_hasLeft)
            return;

        foreach (var node in Nodes)
            node.Session!.SendClose();

        _hasLeft = true;
    }

    /// <summary>Acts on the inputs since the last call, and on expired deadlines.</summary>
    public void Advance()
    {
        if (!IsStarted || _hasLeft)
            return;

        _sessions.Advance();
        _outbox.Advance();
        Members.Advance();

        // Every session begins with a sync, whose number is at least 1. Its response follows the other node's registrations.
        if (!IsReady)
            IsReady = _joinedAt != Instant.Never && _exchange.IsSynced(1)
                && (!_expectsOthers || Nodes.Any() || _context.IsDueElseSchedule(_joinedAt + FirstSessionTimeout));
        if (!CanRoute)
            _context.WakeAt(_startedAt + JoinTimeout);

        do
        {
            if (IsReady)
                Groups.Advance();
        }
        while (_sessions.DeliverLoopbackItems());

        _exchange.Flush();
        _sessions.Flush();
    }

    void ISessionHandler.OnOpened(TopicNode node) => _exchange.OnOpened(node);

    void ISessionHandler.OnItem(TopicNode from, ReadOnlyMemory<byte> item)
    {
        // Nearly all items are messages, which the generated parser would copy once more.
        var rest = item;
        if (ProtobufReader.TryReadField(ref rest, out var field, out _, out var payload) && field == SessionItem.MessageFieldNumber)
        {
            if (ReadOrDrop(from, payload.Span) is { } message)
                _output.Deliver(message);
        }
        else
        {
            OnItem(from, ProtobufReader.TryParse(SessionItem.Parser, item.Span));
        }
    }

    void ISessionHandler.OnOwnItem(SessionItem item) => OnItem(_context.Self, item);

    void ISessionHandler.OnEnded(TopicNode node, IReadOnlyList<byte[]> undelivered)
    {
        // If all members of the cluster have answered, the node has died, or is a leaf outside the cluster.
        var isInCluster = _context.Self.ClusterAddress.Length > 0;
        if (node.Incarnation == 0 && (!isInCluster || _sessions.LacksClusterMember))
            _context.Warn(
                nameof(node.Incarnation),
                $"Peer {node.Name} has never answered, so it gets no selective topics. That is normal if it has stopped.");

        Registry.Remove(node);
        Members.OnDispatcherGone(node);
        var items = undelivered.Select(item => SessionItem.Parser.ParseFrom(item)).ToArray();
        foreach (var sent in items.Select(item => item.Sent).Where(each => each is { IsForAll: false }))
            SendElsewhere(node, sent);

        // A result with no flags says that the member never got the task, so the dispatcher assigns it again.
        foreach (var task in items.Select(item => item.Task).Where(each => each is not null))
            Groups.OnResult(node, new GroupTaskResult { Number = task.Number });

        // Only a silent node has lost messages. A node that left gracefully did not want them.
        if (node.IsSilent
            && items.Count(item => item is { SaysCase: SessionItem.SaysOneofCase.Message } or { Sent.IsForAll: true }) is > 0 and var lost)
            _context.ReportDropped(
                lost, $"gone {node.Name}", $"Node {node.Name} is gone, and did not get {lost} messages that waited for it.");
    }

    /// <summary>Handles an item from a session. Items of unknown kinds are skipped.</summary>
    private void OnItem(TopicNode from, SessionItem? item)
    {
        switch (item)
        {
            case null or { Sent.To.Kind: not ((uint)RegistrationKind.Actor or (uint)RegistrationKind.Queue) }
                or { Task.To.Kind: not (uint)RegistrationKind.Member }:
                DropMalformed(from);
                break;
            case { Hello: { } hello }:
                _exchange.OnHello(from, hello);
                _outbox.Resume(from, hello.LastSession);
                break;
            case { Registrations: { } list }:
                _outbox.CatchUp(from, _exchange.OnRegistrations(from, list));
                break;
            case { Sync: > 0 }:
                _exchange.OnSync(from, item.Sync);
                break;
            case { Synced: > 0 }:
                from.LastAnsweredSync = item.Synced;
                break;
            case { Sent: { } sent } when Registry.Find(_context.Self, Registration.Of(sent.To)) is not null:
                Deliver(from, sent);
                break;
            case { Sent: { IsForAll: false } sent }:
                SendElsewhere(from, sent);
                break;
            case { Task: { } task }:
                // A result must not overtake the member's deregistration, or the dispatcher would choose it again.
                _exchange.Flush();
                Members.OnTask(from, task, task.Sequence > 0 ? null : ReadOrDrop(from, task.Message.Span));
                break;
            case { Result: { } result }:
                Groups.OnResult(from, result);
                break;
            case { Capacity: { } capacity }:
                Groups.OnCapacityChanged(from, capacity);
                break;
            case { Renewal: { } renewal }:
                Members.OnRenewal(from, renewal);
                break;
            case { SingleRunRecorded: > 0 }:
                Members.OnSingleRunRecorded(from, item.SingleRunRecorded);
                break;
            case { Revoke: > 0 }:
                Members.OnRevoked(from, item.Revoke);
                break;
        }
    }

    /// <summary>Finds another receiver for a message whose actor or node is gone.</summary>
    private void SendElsewhere(TopicNode from, SentMessage sent)
    {
        // The next node must know that this one has no such actor any more, or it might send the message back.
        _exchange.Flush();
        if (!_receivers.SendToOne(Registration.Of(sent.To), sent.Message.Memory, prefersOwn: true, (_, _) => Deliver(from, sent)))
            _context.ReportDropped(
                1,
                nameof(SendElsewhere),
                $"A message for '{sent.To?.Name}' is lost: its receiver has stopped or unsubscribed meanwhile, and there is no other.");
    }

    /// <returns>False if the message is malformed or too long.</returns>
    private bool Deliver(TopicNode from, SentMessage sent)
    {
        if (ReadOrDrop(from, sent.Message.Span) is not { } message)
            return false;

        _output.Deliver(message, Registration.Of(sent.To), sent.IsForAll);
        return true;
    }

    private TopicMessage? ReadOrDrop(TopicNode from, ReadOnlySpan<byte> payload)
    {
        var message = payload.Length > _context.PeerSettings.Broadcast.MaxPayloadBytes ? null : TopicMessage.TryRead(payload);
        if (message is null)
            DropMalformed(from);

        return message;
    }

    private void DropMalformed(TopicNode from) =>
        _context.ReportDropped(
            1,
            nameof(DropMalformed),
            $"Node {from.Name} has sent a message that is malformed, or longer than hypertoken.broadcast.max-payload.");
}
