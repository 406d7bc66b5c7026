using Google.Protobuf;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Identity;

namespace HyperToken.Messaging.Topics;

/// <summary>
/// Keeps a <see cref="Session"/> with every other node. It opens sessions with the peer's neighbours, and each node introduces the nodes
/// that it knows. A session ends when its node leaves, restarts, is removed from the cluster, or has been silent for as long as messages
/// are retained.
/// </summary>
internal sealed class SessionTable(TopicContext context, IRouterOutput output, ISessionHandler handler)
{
    public const int MaxNodes = 1000;

    private const int MaxEnded = 10 * MaxNodes;

    /// <summary>
    /// Publishers wait once more than this many bytes are queued for a responsive node, until fewer than half as many are left.
    /// </summary>
    private const int BackPressureBytes = 1 << 20;

    /// <summary>The minimum interval between two scans of all sessions.</summary>
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<PeerId, TopicNode> _nodes = [];

    /// <summary>
    /// The incarnations (runs of a node) that have ended. Their late packets, and late introductions, must not open a session.
    /// </summary>
    private readonly Dictionary<PeerId, (ulong Incarnation, Instant Until)> _ended = [];

    /// <summary>For each address that has left the cluster, the node whose session has ended for that reason.</summary>
    private readonly Dictionary<string, PeerId> _removedMembers = [];
    private readonly Dictionary<PeerId, (SessionReceipt Receipt, Instant Until)> _receipts = [];
    private readonly HashSet<TopicNode> _touched = [];
    private readonly HashSet<TopicNode> _full = [];
    private readonly PriorityQueue<TopicNode, Instant> _batching = new();
    private readonly Queue<SessionItem> _loopbackItems = [];
    private IReadOnlyCollection<string> _clusterMembers = [];
    private ulong _lastNumber = context.Self.Incarnation;
    private Instant _advanceAt = Instant.Never;

    public IReadOnlyCollection<TopicNode> Nodes => _nodes.Values;

    /// <summary>Whether a node was ever rejected because the table was full. From then on the registry may lack subscribers.</summary>
    public bool HasOverflowed { get; private set; }

    /// <summary>The number of sessions that have ended.</summary>
    public long EndedCount { get; private set; }

    public Instant NextDeadline => _batching.TryPeek(out _, out var until) ? Instant.Min(until, _advanceAt) : _advanceAt;

    /// <summary>Whether items were added since the last <see cref="Flush"/>.</summary>
    public bool HasUnflushed => _touched.Count + _loopbackItems.Count > 0;

    /// <summary>Whether publishers may send more.</summary>
    public bool HasCapacity => _full.Count == 0;

    /// <summary>Whether a node with a new session has yet to send its registrations, and may be a member of the cluster.</summary>
    public bool AwaitsClusterMember => Nodes.Any(node => node.LastAnsweredSync == 0) && LacksClusterMember;

    /// <summary>Whether the cluster has a member that has not sent its registrations.</summary>
    public bool LacksClusterMember =>
        _clusterMembers.Except(Nodes.Where(node => node.LastAnsweredSync > 0).Select(node => node.ClusterAddress)).Any();

    /// <summary>
    /// The addresses or names of the nodes that do not respond. If all members of the cluster have answered, a node that never has is dead,
    /// or a leaf outside the cluster.
    /// </summary>
    public IEnumerable<string> SilentNames =>
        Nodes.Where(node => node.IsSilent && (node.IsOpen || context.Self.ClusterAddress.Length == 0 || LacksClusterMember))
            .Select(node => node.ClusterAddress.Length > 0 ? node.ClusterAddress : node.Name);

    public bool Contains(PeerId id) => _nodes.ContainsKey(id);

    /// <summary>Returns the receipt for the last ended session with a node, while its messages may be retained. Otherwise null.</summary>
    public SessionReceipt? LastReceiptFor(PeerId id) => _receipts.GetValueOrDefault(id).Receipt;

    /// <summary>Begins a session with a node, unless there is one, or an incarnation of the node has recently ended.</summary>
    public void EnsureSession(PeerId id)
    {
        if (!_nodes.ContainsKey(id) && _ended.GetValueOrDefault(id).Until <= context.Now)
            OnLinkOpened(id);
    }

    /// <summary>Probes at once: the previous link may have lost packets, and a node that has left may be back with the same key.</summary>
    public void OnLinkOpened(PeerId id)
    {
        if (id != context.Self.Id)
            (_nodes.GetValueOrDefault(id) ?? TryAdd(id))?.Session!.Probe();
    }

    public void OnClusterMembers(IReadOnlyCollection<string> members)
    {
        _clusterMembers = members;
        foreach (var node in Nodes.Where(each => each.ClusterAddress.Length > 0).ToArray())
        {
            if (members.Contains(node.ClusterAddress))
                node.WasClusterMember = true;
            else if (node.WasClusterMember)
                RemoveMember(node);
        }

        // A new process can send its hello while the cluster still lists its predecessor. Its session was then removed by mistake, so
        // allow a new one once the address is listed again. Also forget the addresses whose entry in _ended has expired.
        foreach (var (member, id) in _removedMembers.Where(each => members.Contains(each.Key) || !_ended.ContainsKey(each.Value)).ToArray())
        {
            if (_removedMembers.Remove(member))
                _ended.Remove(id);
        }
    }

    /// <summary>Ends the session of the process that a node has replaced at its address.</summary>
    public void OnHello(TopicNode from)
    {
        from.WasClusterMember |= _clusterMembers.Contains(from.ClusterAddress);
        foreach (var earlier in Nodes.Where(each =>
            each.ClusterAddress.Length > 0 && each.ClusterAddress == from.ClusterAddress && each.Incarnation < from.Incarnation).ToArray())
        {
            from.HasListedPredecessor |= earlier.WasClusterMember;
            RemoveIncarnation(earlier, hasLeft: false);
        }
    }

    public void OnPacket(PeerId sender, SessionPacket packet)
    {
        if (packet.Life <= _ended.GetValueOrDefault(sender).Incarnation
            || GetOrAddNode(sender, packet) is not { Session: { } session } node)
            return;

        var isNew = !node.IsOpen;
        node.Incarnation = packet.Life;
        session.RemoteNumber = packet.From;
        if (isNew)
        {
            // Process only the clock for now: the handler needs the other side's clock, and must send its hello before any response.
            session.OnPacket(new SessionPacket { Clock = packet.Clock }, static _ => { });
            handler.OnOpened(node);
        }

        var isWellFormed = session.OnPacket(packet, item => handler.OnItem(node, item));
        if (!isWellFormed)
        {
            context.ReportDropped(1, nameof(OnPacket), $"Node {node.Name} has sent malformed data, and is ignored for a while.");
            RemoveIncarnation(node, hasLeft: false);
        }
        else if (packet.IsLast)
        {
            RemoveIncarnation(node, hasLeft: true);
        }
        else
        {
            _touched.Add(node);
        }
    }

    /// <summary>Sends an item that must not get lost, to another node or to this one.</summary>
    public void Send(TopicNode to, SessionItem item)
    {
        if (to.Session is null)
            _loopbackItems.Enqueue(item);
        else
            Add(to, item.ToByteArray());
    }

    public void SendToAll(SessionItem item)
    {
        var bytes = item.ToByteArray();
        foreach (var node in Nodes.Where(each => each.IsOpen))
            Add(node, bytes);
    }

    /// <summary>Sends an application's message. Drops it and returns false if too many bytes are queued for a silent node.</summary>
    public bool SendOrDrop(TopicNode to, byte[] item)
    {
        if (to.Session?.UnsentBytes > context.RepairSettings.MaxBytes + BackPressureBytes)
        {
            context.ReportDropped(
                1,
                nameof(SendOrDrop),
                $"Node {to.Name} does not answer, and misses messages: more than hypertoken.broadcast.repair.max-bytes wait for it.");
            return false;
        }

        context.Counters.Sent++;
        Add(to, item);
        return true;
    }

    /// <summary>Hands over the items that this node has sent to itself. Returns false if there were none.</summary>
    public bool DeliverLoopbackItems()
    {
        var hadAny = _loopbackItems.Count > 0;
        while (_loopbackItems.TryDequeue(out var item))
            handler.OnOwnItem(item);

        return hadAny;
    }

    /// <summary>Sends the items added since the last call, and the items whose batching delay is over.</summary>
    public void Flush()
    {
        while (_batching.TryPeek(out var node, out var until) && (until <= context.Now || context.IsStopping))
        {
            _batching.Dequeue().IsBatching = false;
            _touched.Add(node);
        }

        foreach (var node in _touched)
        {
            if (node.IsGone)
                continue;
            if (node is { Contact: { } contact, Session.UnsentBytes: > 0, IsSilent: false })
                output.Connect(contact);

            node.Session!.Flush();
            _advanceAt = Instant.Min(_advanceAt, node.Session.NextDeadline);
            if (!node.IsBatching && node.Session.BatchDeadline is { } until)
            {
                node.IsBatching = true;
                _batching.Enqueue(node, until);
            }
        }

        _touched.Clear();
        _full.RemoveWhere(static node => node.IsGone || node.IsSilent || node.Session!.UnsentBytes < BackPressureBytes / 2);
    }

    /// <summary>Probes, acknowledges, and ends the sessions of nodes that stay silent.</summary>
    public void Advance()
    {
        if (context.Now < _advanceAt)
            return;

        // Also end a session whose queue keeps growing: SendOrDrop limits the messages that wait for a node, but not the registrations.
        foreach (var node in Nodes.Where(each => each.Session!.SilentFor > context.RepairSettings.Window + Session.SilenceThreshold
            || each.Session.UnsentBytes > 4L * (context.RepairSettings.MaxBytes + (64L << 20))).ToArray())
            Remove(node, hasLeft: false);

        // A process whose clock was set back has an earlier start time than the process that it has replaced, so OnHello misses the
        // replacement. Detect it here by the order in which the sessions began.
        var silentMembers = Nodes.Where(each => each is { IsSilent: true, ClusterAddress.Length: > 0 });
        foreach (var node in silentMembers.Where(each => Nodes.Any(other => Replaces(other, each))).ToArray())
            RemoveIncarnation(node, hasLeft: false);
        foreach (var id in _ended.Where(each => each.Value.Until <= context.Now).Select(each => each.Key).ToArray())
            _ended.Remove(id);
        foreach (var id in _receipts.Where(each => each.Value.Until <= context.Now).Select(each => each.Key).ToArray())
            _receipts.Remove(id);
        foreach (var node in Nodes)
            node.Session!.Advance();

        _advanceAt = Instant.Max(context.Now + Tick, Instant.EarliestOf(Nodes, static node => node.Session!.NextDeadline));
    }

    private static bool Replaces(TopicNode later, TopicNode earlier) =>
        later.ClusterAddress == earlier.ClusterAddress && later.Session!.Number > earlier.Session!.Number && !later.IsSilent;

    private void Add(TopicNode to, byte[] item)
    {
        if (to.Session is not { } session)
        {
            _loopbackItems.Enqueue(SessionItem.Parser.ParseFrom(item));
            return;
        }

        session.Add(item);
        _touched.Add(to);
        if (session.UnsentBytes > BackPressureBytes && !session.IsSilent)
            _full.Add(to);
    }

    /// <summary>Gets or adds the sender's node. Returns null if the packet belongs to an earlier session of either side.</summary>
    private TopicNode? GetOrAddNode(PeerId sender, SessionPacket packet)
    {
        var node = _nodes.GetValueOrDefault(sender);
        if (packet.From < node?.Session!.RemoteNumber)
            return null;

        // The other side has restarted, or has dropped this session.
        if (node is { IsOpen: true } && packet.From > node.Session!.RemoteNumber)
        {
            Remove(node, hasLeft: false);
            node = null;
        }

        node ??= packet.IsLast ? null : TryAdd(sender);
        if (node is null || packet.To == 0 || packet.To == node.Session!.Number)
            return node;

        // The packet is for an earlier session of this side. Unless a probe is pending, send one to announce the new session.
        if (!node.IsOpen && node.Session.SilentFor == TimeSpan.Zero)
            node.Session.Probe();

        return null;
    }

    private TopicNode? TryAdd(PeerId id)
    {
        if (_nodes.Count >= MaxNodes)
        {
            HasOverflowed = true;
            context.ReportDropped(
                1,
                nameof(MaxNodes),
                $"The network has more than {MaxNodes} nodes. Selective topics are broadcast from now on; "
                + "groups and registered actors miss the further nodes.");
            return null;
        }

        _advanceAt = Instant.Min(_advanceAt, context.Now + Tick);
        return _nodes[id] = new TopicNode(id, new Session(context, output, id, ++_lastNumber));
    }

    private void RemoveMember(TopicNode node)
    {
        node.MayReturn = node is { HasListedPredecessor: true, IsSilent: false };
        _removedMembers[node.ClusterAddress] = node.Id;
        RemoveIncarnation(node, hasLeft: false);
    }

    private void RemoveIncarnation(TopicNode node, bool hasLeft)
    {
        if (_ended.Count < MaxEnded)
            _ended[node.Id] = (node.Incarnation, context.Now + context.RepairSettings.Window);

        Remove(node, hasLeft);
    }

    private void Remove(TopicNode node, bool hasLeft)
    {
        _nodes.Remove(node.Id);
        node.IsGone = true;
        EndedCount++;
        if (!hasLeft && node.Session!.Receipt is { Received: > 0 } receipt && _receipts.Count < MaxEnded)
            _receipts[node.Id] = (receipt, context.Now + context.RepairSettings.Window);

        // A leaving node's last packet acknowledges everything that it received, so items still in flight are undelivered.
        handler.OnEnded(node, [.. hasLeft ? node.Session!.InFlight : [], .. node.Session!.Unsent]);
    }
}

/// <summary>Receives the events of a node's sessions.</summary>
internal interface ISessionHandler
{
    /// <summary>The other node has responded for the first time.</summary>
    void OnOpened(TopicNode node);

    /// <summary>An encoded <see cref="SessionItem"/> has arrived.</summary>
    void OnItem(TopicNode from, ReadOnlyMemory<byte> item);

    /// <summary>This node has sent an item to itself.</summary>
    void OnOwnItem(SessionItem item);

    /// <param name="node">The node, which is gone.</param>
    /// <param name="undelivered">The items that certainly have not reached it.</param>
    void OnEnded(TopicNode node, IReadOnlyList<byte[]> undelivered);
}
