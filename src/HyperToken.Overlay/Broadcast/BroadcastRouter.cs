using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Leaves;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// Publishes, receives and forwards broadcasts. The hop header of each frame names its plan, and every peer follows that plan
/// whatever its own strategy. So peers with different strategies work together.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class BroadcastRouter : IPeerFeature
{
    private readonly BroadcastSettings _settings;
    private readonly MessageMemory _memory;
    private readonly RandomSource _random;
    private readonly PeerCounters _counters;
    private readonly TreeBroadcasts _tree;
    private readonly LeafUplink _uplink;
    private readonly TimeSpan _announcementWait;
    private readonly LargeMessages _large;
    private readonly Forwarder _forwarder;
    private readonly PublishWindow _window = new();
    private readonly ClusterQueues? _queues;

    // Allocated on first use: only supernodes need the first, and only leaves the second.
    private LeafService? _leaves;
    private Announcements? _announcements;

    /// <summary>Creates a router.</summary>
    /// <param name="settings">Limits, and the parameters of the plans.</param>
    /// <param name="memory">The messages that this peer has.</param>
    /// <param name="random">The peer's source of randomness.</param>
    /// <param name="counters">The counters to update.</param>
    /// <param name="scratch">Working memory, which may be shared. By default the router has its own.</param>
    /// <param name="supernode">
    /// The settings for the mesh of supernodes and for leaves. By default the mesh is served like any other part of the
    /// network.
    /// </param>
    public BroadcastRouter(
        BroadcastSettings settings, MessageMemory memory, RandomSource random, PeerCounters counters, PeerScratch? scratch = null, SupernodeSettings? supernode = null)
    {
        ArgumentNullException.ThrowIfNull(settings);
        scratch ??= new PeerScratch();
        _settings = settings;
        _memory = memory;
        _random = random;
        _counters = counters;
        _large = new LargeMessages(settings, memory, random, counters);
        _tree = new TreeBroadcasts(
            settings.Tree, supernode?.MeshFanOut ?? settings.Tree.FanOut, memory, random, counters, scratch.Subtrees, _window, _large.Own);
        _forwarder = new Forwarder(settings, _tree, memory, random, counters, scratch);
        _uplink = new LeafUplink(_tree.Timeouts, counters, _window, _large.Own);
        _announcementWait = supernode?.AnnouncementWait ?? default;
    }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline =>
        Instant.EarliestOf(_tree.NextDeadline, _uplink.NextDeadline, _announcements?.NextDeadline ?? Instant.Never, _large.NextDeadline);

    /// <summary>Tree plan: the number of subtrees, over all messages, that nobody has acknowledged yet.</summary>
    public int OpenRegions => _tree.OpenSubtrees + _uplink.Count;

    /// <inheritdoc cref="OwnBroadcasts.TakenOver"/>
    internal int TakenOver => _tree.Own.TakenOver;

    /// <inheritdoc cref="PeerSettings.DelaysAcks"/>
    internal bool DelaysAcks
    {
        get => _tree.DelaysAcks;
        init => (_tree.DelaysAcks, _queues) = (value, value ? new ClusterQueues() : null);
    }

    /// <summary>The large messages of others of which some chunks are missing.</summary>
    internal PartialMessages Partial => _large.Partial;

    /// <summary>Processes a control frame of the tree plan.</summary>
    bool IPeerFeature.OnFrame(Contact from, Frame frame, Turn turn)
    {
        switch (frame)
        {
            case AckFrame ack when _uplink.TryMatchAck(from, ack, turn):
            case DoneFrame served when _uplink.TryMatchDone(served, turn):
                break;
            case AckFrame ack:
                _tree.OnAck(from, ack, turn);
                break;
            case OfferFrame offer:
                _tree.OnOffer(from, offer, turn);
                break;
            case HaveFrame have when turn.Neighbours.IsLeaf && _memory.Find(have.Id) is null:
                (_announcements ??= new Announcements(_announcementWait, _counters)).OnHave(from, have.Id, turn.Now);
                break;
            case HaveFrame { Served: 0 } have when from.Mode == ContactMode.Leaf:
                _uplink.Failed(from, have.Id, turn.Now);
                _tree.OnDelegateIsLeaf(from, have.Id, turn);
                break;
            case HaveFrame have:
                _tree.OnHave(from, have, turn);
                break;
            case WantFrame want when from.Mode == ContactMode.Leaf:
                (_leaves ??= new LeafService(_settings.Repair, _memory, _counters)).OnWant(from, want.Id, turn);
                break;
            case WantFrame want:
                _tree.OnWant(from, want, turn);
                break;
            case ServeFrame serve when Forwarder.ServesNobody(turn.Neighbours):
                turn.Send(from, new HaveFrame(serve.Id, Served: 0));
                break;
            case ServeFrame serve:
                _tree.OnServe(from, serve, turn);
                break;
            case DoneFrame done:
                _tree.OnDone(from, done, turn);
                break;
        }

        PublishChunks(turn);
        return true;
    }

    /// <summary>Handles a broadcast frame that could not be sent because the contact is unreachable.</summary>
    void IPeerFeature.OnSendFailed(Contact contact, Frame frame, Turn turn)
    {
        if (frame is BroadcastFrame lost)
        {
            _counters.PayloadsLost += lost.Envelope.Count;
            _uplink.Failed(contact, lost.Header.Id, turn.Now);
        }

        _tree.OnSendFailed(contact, frame, turn);
        PublishChunks(turn);
    }

    /// <summary>Records that a contact is alive, because it has sent something.</summary>
    public void Heard(Contact contact) => _tree.MarkAlive(contact);

    void IPeerFeature.OnSignal(PeerSignal signal, Turn turn)
    {
        if (signal is SupernodeAnswered answered)
            _tree.Timeouts.Measured(answered.Supernode, answered.RoundTrip, turn.Neighbours.Table, turn.Now);
    }

    void IPeerFeature.Advance(Turn turn)
    {
        _tree.Advance(turn);
        if (turn.Neighbours.IsLeaf)
            _uplink.Advance(turn);
        else
            PublishHandIns(turn);

        _announcements?.Advance(turn);
        _large.Advance(turn);
        PublishChunks(turn);
    }

    /// <inheritdoc cref="LeafUplink.OnSupernodeLeft"/>
    internal void OnSupernodeLeft(Contact supernode, Turn turn) => _uplink.OnSupernodeLeft(supernode, turn);

    /// <summary>Archives older messages, unless this is a leaf that holds on to them while it waits for its supernode.</summary>
    internal void Archive()
    {
        if (_uplink.Count == 0)
            _memory.Archive();
    }

    /// <summary>Tells the routing table which neighbours have lost this peer's trust.</summary>
    internal void ReportDistrusted(Turn turn)
    {
        while (_tree.Scores.TryTakeFallen(out var fallen))
        {
            if (turn.Neighbours.Find(fallen) is { } contact)
                turn.Signal(new ContactDistrusted(contact));
        }
    }
}
