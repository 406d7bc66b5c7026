using System.Runtime.CompilerServices;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Leaves;
using HyperToken.Overlay.Broadcast.Offline;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// The entry point for broadcasts: it routes each input to the part that publishes, receives or forwards them. The hop header of each
/// frame names its plan, and every peer follows that plan whatever its own strategy. So peers with different strategies work together.
/// </summary>
internal sealed class BroadcastRouter : IPeerFeature
{
    private readonly BroadcastSettings _settings;
    private readonly MessageMemory _memory;
    private readonly BroadcastSignatures _signatures;
    private readonly PeerCounters _counters;
    private readonly TreeBroadcasts _tree;
    private readonly SubtreeTracker _subtrees;
    private readonly LargeMessages _large;
    private readonly Forwarder _forwarder;

    // Allocated on first use: only supernodes need it.
    private LeafService? _leaves;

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
        BroadcastSettings settings,
        MessageMemory memory,
        RandomSource random,
        PeerCounters counters,
        PeerScratch? scratch = null,
        SupernodeSettings? supernode = null)
        : this(settings, memory, random, counters, scratch ?? new(), supernode, BroadcastSignatures.None, signer: null,
            delaysAcks: false, onConflict: null)
    {
    }

    internal BroadcastRouter(
        BroadcastSettings settings,
        MessageMemory memory,
        RandomSource random,
        PeerCounters counters,
        PeerScratch scratch,
        SupernodeSettings? supernode,
        BroadcastSignatures signatures,
        MessageSigner? signer,
        bool delaysAcks,
        Action<EnvelopeBody, Turn>? onConflict)
    {
        ArgumentNullException.ThrowIfNull(settings);
        _settings = settings;
        _memory = memory;
        _counters = counters;
        _signatures = signatures;
        var congestion = new Congestion(memory, random);
        var scores = memory.PendingFetches.Scores;
        Congestion = congestion;
        Scores = scores;
        _large = new LargeMessages(settings, memory, congestion, signatures, random, counters);
        congestion.Arriving = _large.PartialMessages;

        var window = new PublishWindow();
        Offline = new OfflineBacklog(settings, memory, congestion.Unconfirmed, _large.OwnChunks, counters);
        Silence = new SilenceWatch(memory, Offline);
        var own = new OwnBroadcasts(window, _large.OwnChunks, congestion.Unconfirmed, Offline);
        var meshFanOut = supernode?.MeshFanOut ?? settings.Tree.FanOut;
        _tree = new TreeBroadcasts(
            settings.Tree, meshFanOut, memory, congestion, signatures, scores, random, counters, scratch.Subtrees, own, delaysAcks);
        _subtrees = _tree.Subtrees;

        var extraCopies = settings is { Plan: not BroadcastPlan.Epidemic, Tree.ConfiguredExtraCopies: not 0 and var count }
            ? new ExtraCopies(count, congestion, signatures, random, counters, scratch)
            : null;
        Uplink = new LeafUplink(_tree.Timeouts, congestion, counters, window, _large.OwnChunks) { ExtraCopies = extraCopies };

        _forwarder = new Forwarder(settings, _tree, congestion, signatures, random, counters, scratch) { ExtraCopies = extraCopies };
        var overloadDetector = delaysAcks ? new ClusterOverloadDetector() : null;
        Publisher = new BroadcastPublisher(
            settings, memory, congestion, signatures, _tree, _forwarder, Uplink, Offline, Silence, _large, window, random, counters)
        {
            Signer = signer,
            OverloadDetector = overloadDetector,
        };
        Receiver = new PayloadReceiver(
            settings, memory, congestion, signatures, scores, _tree, _forwarder, _large, supernode, random,
            counters)
        {
            OnConflict = onConflict,
            OverloadDetector = overloadDetector,
        };
    }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => Instant.EarliestOf(
        Instant.Min(Offline.NextDeadline, Silence.NextDeadline),
        Instant.EarliestOf(Congestion.NextDeadline, _memory.Losses?.NextDeadline ?? Instant.Never, _tree.Counts.NextDeadline),
        Instant.EarliestOf(_subtrees.NextDeadline, Uplink.NextDeadline, Receiver.NextDeadline, _large.NextDeadline));

    /// <summary>
    /// Tree plan: the number of subtrees, over all messages, that nobody has acknowledged yet. "Region" means a subtree here, not a
    /// geographic region. At a leaf, each unacknowledged message counts as one.
    /// </summary>
    public int OpenRegions => _subtrees.OpenSubtrees + Uplink.Count;

    /// <summary>Tree plan: the number of this peer's own messages that are not fully acknowledged.</summary>
    public int OwnUnacknowledged => Publisher.OwnUnacknowledged;

    /// <summary>
    /// Tree plan: whether so many messages of this peer are in flight that the next one should wait. The limit follows how long
    /// acknowledgements take.
    /// </summary>
    public bool IsWindowFull => Publisher.IsWindowFull;

    internal BroadcastPublisher Publisher { get; }

    internal PayloadReceiver Receiver { get; }

    internal LeafUplink Uplink { get; }

    internal OfflineBacklog Offline { get; }

    internal SilenceWatch Silence { get; }

    /// <inheritdoc cref="TreeBroadcasts.Timeouts"/>
    internal ResponseTimeouts Timeouts => _tree.Timeouts;

    /// <summary>The messages of leaves that this peer has yet to forward, plus those that it has yet to count.</summary>
    internal int PendingFromLeaves => _tree.Own.PendingFromLeaves + _tree.Counts.OwedToLeaves;

    /// <summary>The congestion that the peer sees.</summary>
    internal Congestion Congestion { get; }

    /// <summary>The faults of the peer's neighbours. Each component that finds one reports it here.</summary>
    internal NeighbourScores Scores { get; }

    /// <summary>The large messages of other peers that still lack chunks.</summary>
    internal PartialMessages PartialMessages => _large.PartialMessages;

    private IPeerFeature Feature => this;

    /// <summary>Whether <see cref="BroadcastProgressed"/> signals will follow for a message of this peer, because it is large.</summary>
    public bool IsSending(in MessageId id) => _large.OwnChunks.Contains(id);

    /// <inheritdoc cref="SharedCount.ShareWith"/>
    public void ShareChunkWindow(StrongBox<long>? sum) => _large.OwnChunks.ShareWindow(sum);

    /// <summary>Publishes a message of this peer, and returns the number of contacts that it was sent to.</summary>
    public int Publish(
        EnvelopeBody body, BroadcastPlan plan, TimeSpan? reachLimit, PeerNeighbours neighbours, Instant now, IPeerOutput output)
    {
        ArgumentNullException.ThrowIfNull(body);
        return Publisher.Publish(body, plan, reachLimit, new Turn(neighbours, now, output));
    }

    /// <inheritdoc cref="SubtreeTracker.SendOfferedMessages"/>
    internal void SendOfferedMessages(Turn turn) => _subtrees.SendOfferedMessages(turn);

    /// <summary>Processes a broadcast frame: detects duplicates, delivers new messages and forwards them.</summary>
    public ReceiveOutcome Receive(Contact from, BroadcastFrame frame, PeerNeighbours neighbours, Instant now, IPeerOutput output)
    {
        ArgumentNullException.ThrowIfNull(frame);
        return Receiver.OnPayload(from, frame, LinkTrust.None, new Turn(neighbours, now, output));
    }

    /// <summary>Processes a control frame of the tree plan.</summary>
    public void Receive(Contact from, Frame frame, PeerNeighbours neighbours, Instant now, IPeerOutput output) =>
        Feature.OnFrame(from, frame, new Turn(neighbours, now, output));

    /// <summary>Handles a broadcast frame that could not be sent because the contact is unreachable.</summary>
    public void Failed(Contact contact, Frame frame, PeerNeighbours neighbours, Instant now, IPeerOutput output) =>
        Feature.OnSendFailed(contact, frame, new Turn(neighbours, now, output));

    /// <summary>Does everything that is due.</summary>
    public void Advance(PeerNeighbours neighbours, Instant now, IPeerOutput output) =>
        Feature.Advance(new Turn(neighbours, now, output));

    /// <summary>Records that a contact is alive, because it has sent something.</summary>
    public void Heard(Contact contact) => Timeouts.MarkAlive(contact);

    /// <summary>Records how long a supernode of this leaf took to answer.</summary>
    public void Measured(Contact supernode, TimeSpan roundTrip, PeerNeighbours neighbours)
    {
        ArgumentNullException.ThrowIfNull(neighbours);

        // The caller gives no current time, so Instant.Zero stands in for it.
        Timeouts.RecordRoundTrip(supernode, roundTrip, neighbours.Table, Instant.Zero);
    }

    /// <summary>Processes a control frame of the tree plan. Always returns true, which means that the frame is valid.</summary>
    bool IPeerFeature.OnFrame(Contact from, Frame frame, Turn turn)
    {
        switch (frame)
        {
            case DeclineFrame { IsTooLong: true } notice:
                TooLongNotices.OnNotice(from, _memory.Find(notice.Id), turn);
                break;

            // The TryMatch methods also process the frame, if it answers a request for a count, or a message of this leaf.
            case not null when _tree.Counts.TryMatch(from, frame, turn):
            case AckFrame ack when Uplink.TryMatchAck(from, ack, turn):
            case DoneFrame served when Uplink.TryMatchDone(served, turn):
            case DeclineFrame decline when Uplink.TryMatchDecline(from, decline, turn):
                break;
            case OfferFrame offer when Receiver.Filter?.TryAnswerOffer(from, offer.Id, isRollCall: offer.Height == 0, turn) == true:
            case ServeFrame serve when Receiver.Filter?.TryAnswerOffer(from, serve.Id, isRollCall: false, turn) == true:
                break;
            case DeclineFrame decline:
                _subtrees.OnDecline(from, decline, turn);
                break;
            case AckFrame ack:
                _subtrees.OnAck(from, ack, turn);
                break;
            case OfferFrame offer:
                _tree.OnOffer(from, offer, turn);
                break;
            case HaveFrame have when turn.Neighbours.IsLeaf && _memory.Find(have.Id) is null:
                Receiver.OnAnnounced(from, have.Id, turn);
                break;
            // A former supernode, now a leaf, declines to forward the message.
            case HaveFrame { Served: 0 } have when from.Mode == ContactMode.Leaf:
                Uplink.OnSendFailed(from, have.Id, turn.Now);
                _subtrees.OnDelegateIsLeaf(from, have.Id, turn);
                break;

            // From anybody else, the same answer to a payload means that its validator needs time. OnHave does this for delegates.
            case HaveFrame { Served: 0 } have when Uplink.TryAwaitVerdict(from, have.Id, _settings.Tree.MaxTimeout):
                break;
            case HaveFrame have:
                _subtrees.OnHave(from, have, turn);
                break;
            case WantFrame want when from.Mode == ContactMode.Leaf:
                (_leaves ??= new LeafService(_settings.Repair, _memory, Congestion, _signatures, _counters)).OnWant(from, want.Id, turn);
                break;
            case WantFrame want:
                _subtrees.OnWant(from, want, turn);
                break;
            case ServeFrame serve when Forwarder.CannotServeSubtrees(turn.Neighbours):
                turn.Send(from, new HaveFrame(serve.Id, Served: 0));
                break;
            case ServeFrame serve:
                _tree.OnServe(from, serve, turn);
                break;
            case DoneFrame done:
                _subtrees.OnDone(from, done, turn);
                break;
        }

        // The frame may have made room in the windows for this peer's own messages.
        if (!Offline.IsEmpty)
            Publisher.PublishOfflineBacklog(turn);

        Publisher.PublishChunks(turn);
        return true;
    }

    /// <summary>Handles a broadcast frame that could not be sent because the contact is unreachable.</summary>
    void IPeerFeature.OnSendFailed(Contact contact, Frame frame, Turn turn)
    {
        if (frame is BroadcastFrame lost)
        {
            _counters.PayloadsLost += lost.Envelope.Count;
            Uplink.OnSendFailed(contact, lost.Header.Id, turn.Now);
        }

        _subtrees.OnSendFailed(contact, frame, turn);
        _tree.Counts.OnSendFailed(contact, frame, turn);
        Publisher.PublishChunks(turn);
    }

    void IPeerFeature.OnSignal(PeerSignal signal, Turn turn)
    {
        Offline.OnSignal(signal);
        if (signal is SupernodeAnswered answered)
            Timeouts.RecordRoundTrip(answered.Supernode, answered.RoundTrip, turn.Neighbours.Table, turn.Now);
        else if (signal is SendQueuesSampled sample)
            Congestion.OnQueuesSampled(sample, turn);
        else if (signal is ContactAdded added)
            _tree.Counts.RollCall.OnContactAdded(added.Contact, turn);
        else if (signal is RolePublished { Snapshot: { Role: PeerRole.Leaf, Supernodes.Count: > 0 } })
            Uplink.OnSupernodeFound();
        else if (signal is PeerWoke)
            Uplink.OnWoke(turn.Now);
    }

    void IPeerFeature.Advance(Turn turn)
    {
        Congestion.Advance(turn);
        _subtrees.Advance(turn);
        if (Uplink.IsInUse(turn.Neighbours))
            Uplink.Advance(turn);
        else
            Publisher.PublishUplinkBacklog(turn);

        _tree.Counts.Advance(turn);
        Receiver.Advance(turn);
        _large.Advance(turn);
        _memory.Losses?.Advance(turn);
        Silence.Advance(turn);
        Offline.Advance(turn.Now);
        Publisher.PublishOfflineBacklog(turn);
        Publisher.PublishChunks(turn);
    }

    /// <summary>Creates the filter through which the broadcasts of other peers pass from now on.</summary>
    /// <param name="onPassed">Is called after a message that was held back has been delivered.</param>
    internal BroadcastFilter StartFilter(Action<Turn> onPassed)
    {
        var offenders = new Offenders(_settings.Validation, _signatures, _counters);
        var declines = new Declines();
        var withheld = new WithheldChunks(_memory, new ChunkFeed(_memory, Congestion, _counters));
        var declined = new DeclinedMessages(_memory, _forwarder, declines, offenders, PartialMessages, withheld, _counters);
        Receiver.Filter = new BroadcastFilter(
            _settings.Validation, _settings.Repair.MaxBytes, _memory, offenders, declines, declined, withheld, Pass, _counters);
        _memory.HeldBack = Receiver.Filter.Queue;
        return Receiver.Filter;

        void Pass(ValidationTask task, Turn turn)
        {
            Receiver.OnPassed(task, turn);
            onPassed(turn);
        }
    }

    /// <summary>Records the content id of this peer's own broadcast, so that those of others with the same are not delivered.</summary>
    internal void MarkContentSeen(MessageId contentId, Instant now) => _memory.TryAddContentId(contentId, now);

    /// <inheritdoc cref="LeafUplink.OnSupernodeLeft"/>
    internal void OnSupernodeLeft(Contact supernode, Turn turn) => Uplink.OnSupernodeLeft(supernode, turn);

    /// <summary>
    /// Moves older messages into the <see cref="MessageArchive"/>, unless this peer is a leaf that may still have to resend messages to its
    /// supernode.
    /// </summary>
    internal void Archive()
    {
        if (Uplink.Count == 0)
            _memory.Archive();
    }

    /// <summary>Notifies the routing table of the neighbours whose score has fallen too low; see <see cref="NeighbourScores"/>.</summary>
    internal void ReportDistrusted(Turn turn)
    {
        while (Scores.TryTakeDistrusted(out var distrusted))
        {
            if (turn.Neighbours.Find(distrusted) is { } contact)
                turn.Signal(new ContactDistrusted(contact));
        }
    }
}
