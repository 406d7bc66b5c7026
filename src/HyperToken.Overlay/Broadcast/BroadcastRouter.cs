using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Leaves;
using HyperToken.Overlay.Broadcast.Packs;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// Publishes, receives and forwards broadcasts. The hop header of each frame names its plan, and every peer follows that plan
/// whatever its own strategy. So peers with different strategies work together.
/// </summary>
public sealed partial class BroadcastRouter
{
    private static readonly NaivePlan Naive = new();
    private readonly BroadcastSettings _settings;
    private readonly MessageMemory _memory;
    private readonly RandomSource _random;
    private readonly PeerCounters _counters;
    private readonly IBroadcastPlan _epidemic;
    private readonly TreeBroadcasts _tree;
    private readonly LeafService _leaves;
    private readonly LeafUplink _uplink;
    private readonly Announcements _announcements;
    private readonly LargeMessages _large;
    private readonly PeerScratch _scratch;
    private readonly PublishWindow _window = new();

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
        _scratch = scratch ?? new PeerScratch();
        _settings = settings;
        _memory = memory;
        _random = random;
        _counters = counters;
        _epidemic = new EpidemicPlan(settings.FanOut);
        _large = new LargeMessages(settings, memory, random, counters);
        _tree = new TreeBroadcasts(
            settings.Tree, supernode?.MeshFanOut ?? settings.Tree.FanOut, memory, random, counters, _scratch.Regions, _window, _large.Own);
        _leaves = new LeafService(settings.Repair, memory, counters);
        _uplink = new LeafUplink(_tree.Timeouts, counters, _window, _large.Own);
        _announcements = new Announcements(supernode?.AnnouncementWait ?? default, counters);
    }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline =>
        Instant.Min(Instant.Min(_tree.NextDeadline, _uplink.NextDeadline), Instant.Min(_announcements.NextDeadline, _large.NextDeadline));

    /// <summary>Tree plan: the number of regions, over all messages, that nobody has acknowledged yet.</summary>
    public int OpenRegions => _tree.OpenRegions + _uplink.Count;

    /// <inheritdoc cref="PeerSettings.DelaysAcks"/>
    internal bool DelaysAcks
    {
        get => _tree.Acks is not null;
        init => _tree.Acks = value ? new AckPolicy() : null;
    }

    /// <summary>The large messages of others of which some chunks are missing.</summary>
    internal PartialMessages Partial => _large.Partial;

    /// <summary>Processes a broadcast frame: detects duplicates, delivers new messages and forwards them.</summary>
    public ReceiveOutcome Receive(Contact from, BroadcastFrame frame, PeerNeighbours neighbours, Instant now, IPeerOutput output)
    {
        ArgumentNullException.ThrowIfNull(frame);
        return ReceivePayload(from, frame, isLinkTrusted: false, new TreeTurn(neighbours, now, output));
    }

    /// <summary>Processes a broadcast frame. A trusted link vouches for its sender as well as a signature does.</summary>
    internal ReceiveOutcome ReceivePayload(Contact from, BroadcastFrame frame, bool isLinkTrusted, in TreeTurn turn)
    {
        var (header, envelope) = frame;

        // A pack has the id of its last message, which may have come alone before.
        var known = _memory.Find(header.Id);
        if (known is not null && (!envelope.IsPack || known.Count > 1))
            return AnswerDuplicate(from, header, known, envelope.IsPack ? known.Count : 1, turn);

        if (!envelope.TryOpenAll(out var messages)
            || envelope.Id != header.Id
            || messages[0] is { Target: not null } or { Sequence: >= EnvelopeBody.FirstDirectSequence })
            return Refuse(count: 1, isSendersFault: SignatureChecks.IsToBlame(from));

        // Check before remembering: a forged message would block the real one.
        var isUnchecked = isLinkTrusted && _memory.Signatures?.MayPostpone(from, messages[0]) == true;
        if (!isUnchecked && _memory.Signatures?.Check(from, envelope, messages) is { } verdict and not SignatureVerdict.Accepted)
            return RefuseUnproven(from, envelope, messages, verdict, turn);

        var isTooLong = IsAnyTooLong(messages);
        if (messages.Length > 1 && (isTooLong || known is not null || _memory.HasPartOf(envelope)))
            return ReceiveUnpacked(from, frame, isLinkTrusted, turn);
        if (isTooLong)
            return RefuseTooLong(from, frame, messages[0], turn);

        // The sender may have received the forged chunks first, and this peer the real ones, or the other way round.
        if (messages[0].Chunk is not null && !_large.Accepts(messages[0]))
            return Refuse(count: 1, isSendersFault: false);

        return Accept(from, frame, messages, isUnchecked, turn);
    }

    /// <summary>Processes a control frame of the tree plan.</summary>
    public void Receive(Contact from, Frame frame, PeerNeighbours neighbours, Instant now, IPeerOutput output)
    {
        var turn = new TreeTurn(neighbours, now, output);
        switch (frame)
        {
            case AckFrame ack when _uplink.Acknowledged(from, ack, neighbours, now, output):
            case DoneFrame served when _uplink.Served(served, now, output):
                break;
            case AckFrame ack:
                _tree.Receive(from, ack, turn);
                break;
            case OfferFrame offer:
                _tree.Receive(from, offer, turn);
                break;
            case HaveFrame have when neighbours.IsLeaf && _memory.Find(have.Id) is null:
                _announcements.Heard(from, have.Id, now);
                break;
            case HaveFrame { Served: 0 } have when from.Mode == ContactMode.Leaf:
                _uplink.Failed(from, have.Id, now);
                _tree.ServesNobody(from, have.Id, turn);
                break;
            case HaveFrame have:
                _tree.Receive(from, have, turn);
                break;
            case WantFrame want when from.Mode == ContactMode.Leaf:
                _leaves.Wanted(from, want.Id, now, output);
                break;
            case WantFrame want:
                _tree.Receive(from, want, turn);
                break;
            case ServeFrame serve when ServesNobody(neighbours):
                output.Send(from, new HaveFrame(serve.Id, Served: 0));
                break;
            case ServeFrame serve:
                _tree.Receive(from, serve, turn);
                break;
            case DoneFrame done:
                _tree.Receive(from, done, turn);
                break;
        }

        PublishChunks(turn);
    }

    /// <summary>Handles a broadcast frame that could not be sent because the contact is unreachable.</summary>
    public void Failed(Contact contact, Frame frame, PeerNeighbours neighbours, Instant now, IPeerOutput output)
    {
        if (frame is BroadcastFrame lost)
        {
            _counters.PayloadsLost += lost.Envelope.Count;
            _uplink.Failed(contact, lost.Header.Id, now);
        }

        var turn = new TreeTurn(neighbours, now, output);
        _tree.Failed(contact, frame, turn);
        PublishChunks(turn);
    }

    /// <summary>Records that a contact is alive, because it has sent something.</summary>
    public void Heard(Contact contact) => _tree.Heard(contact);

    /// <summary>Records how long a supernode of this leaf took to answer.</summary>
    public void Measured(Contact supernode, TimeSpan roundTrip, PeerNeighbours neighbours)
    {
        ArgumentNullException.ThrowIfNull(neighbours);
        Measured(supernode, roundTrip, neighbours, Instant.Zero);
    }

    /// <summary>The same with the current time, by which the peer notices that the way has become longer.</summary>
    internal void Measured(Contact supernode, TimeSpan roundTrip, PeerNeighbours neighbours, Instant now) =>
        _tree.Timeouts.Measured(supernode, roundTrip, neighbours.Table, now);

    /// <summary>Has no effect any more.</summary>
    public void Probed()
    {
    }

    /// <summary>Does everything that is due.</summary>
    public void Advance(PeerNeighbours neighbours, Instant now, IPeerOutput output)
    {
        var turn = new TreeTurn(neighbours, now, output);
        _tree.Advance(turn);
        if (neighbours.IsLeaf)
            _uplink.Advance(neighbours, now, output);
        else
            PublishHandIns(turn);

        _announcements.Advance(now, output);
        _large.Advance(turn);
        PublishChunks(turn);
    }

    /// <summary>Tells the routing table which neighbours have lost this peer's trust.</summary>
    internal void TellDistrusted(PeerNeighbours neighbours, IPeerOutput output)
    {
        while (_tree.Scores.TryTakeFallen(out var fallen))
        {
            if (neighbours.Find(fallen) is { } contact)
                output.Signal(new ContactDistrusted(contact));
        }
    }

    /// <summary>Keeps, delivers and forwards the messages of a valid envelope, if they are new.</summary>
    private ReceiveOutcome Accept(Contact from, BroadcastFrame frame, EnvelopeBody[] messages, bool isUnchecked, in TreeTurn turn)
    {
        var (header, first) = (frame.Header, messages[0]);
        var verdict = _memory.TryHold(frame.Envelope, messages, turn.Now, out var held, AgeToldBy(header));
        if (verdict is MemoryVerdict.New or MemoryVerdict.Known)
            _announcements.Came(from, header.Id, turn.Now);
        if (verdict == MemoryVerdict.Known)
            return AnswerDuplicate(from, header, held, messages.Length, turn);

        _counters.PayloadsReceived += messages.Length;
        if (held is null)
        {
            _counters.CountRefused(verdict, messages.Length);
            return ReceiveOutcome.Refused;
        }

        held.Hops = header.Hops;
        if (isUnchecked)
            held.Form = MessageForm.Unchecked;

        foreach (var message in messages)
            Deliver(message, header, turn);

        ToLeaves(held, first.Origin, from.Id, turn);
        if (header.Plan != BroadcastPlan.Repair)
        {
            Forward(held, header, first, from, turn);
            return ReceiveOutcome.Delivered;
        }

        _counters.Repaired += messages.Length;
        if (first.Chunk is null && _settings.Plan is null or BroadcastPlan.Tree or BroadcastPlan.Supernode && !turn.Neighbours.IsLeaf)
            _tree.Repaired(held, turn);

        return ReceiveOutcome.Repaired;
    }

    /// <summary>Handles the messages of a pack one by one, because this peer takes only some of them.</summary>
    private ReceiveOutcome ReceiveUnpacked(Contact from, BroadcastFrame pack, bool isLinkTrusted, in TreeTurn turn)
    {
        var outcome = ReceiveOutcome.Duplicate;
        var silent = turn with { Output = new WithoutAcks(turn.Output) };
        foreach (var single in Pack.Unpack(pack))
        {
            var next = ReceivePayload(from, single, isLinkTrusted, single.Header.Id == pack.Header.Id ? turn : silent);
            if (outcome != ReceiveOutcome.Malformed && next is not (ReceiveOutcome.Duplicate or ReceiveOutcome.Refused))
                outcome = next;
        }

        return outcome;
    }

    private ReceiveOutcome AnswerDuplicate(Contact from, in HopHeader header, HeldMessage? kept, int count, in TreeTurn turn)
    {
        _counters.PayloadsReceived += count;
        _counters.Duplicates += count;
        if (!IsServed(from, header, turn))
            return ReceiveOutcome.Duplicate;

        if (kept is null)
            _tree.AcknowledgeOnly(from, header, turn);
        else
            _tree.ReceivedAgain(kept, from, header, turn);

        return ReceiveOutcome.Duplicate;
    }

    private ReceiveOutcome RefuseUnproven(Contact from, Envelope envelope, EnvelopeBody[] messages, SignatureVerdict verdict, in TreeTurn turn)
    {
        if (verdict == SignatureVerdict.Forged)
            _tree.Scores.Forged(from.Id, turn.Now);
        else if (messages[0].Proof is null)
            _memory.Asked.Excuse(envelope.Stream, envelope.Range);

        return Refuse(messages.Length, isSendersFault: verdict == SignatureVerdict.Forged);
    }

    /// <summary>Only the origin is to blame: a peer that passes the message on has a higher limit, and cannot know this peer's.</summary>
    private ReceiveOutcome RefuseTooLong(Contact from, BroadcastFrame frame, EnvelopeBody message, in TreeTurn turn)
    {
        _memory.Skip(frame.Envelope.Stream, message, turn.Now);
        if (IsServed(from, frame.Header, turn))
            _tree.AcknowledgeOnly(from, frame.Header, turn);

        return Refuse(count: 1, isSendersFault: message.Origin == from.Id && SignatureChecks.IsToBlame(from));
    }

    private ReceiveOutcome Refuse(int count, bool isSendersFault)
    {
        _counters.PayloadsReceived += count;
        _counters.Refused++;
        return isSendersFault ? ReceiveOutcome.Malformed : ReceiveOutcome.Refused;
    }

    private bool IsAnyTooLong(EnvelopeBody[] messages)
    {
        foreach (var message in messages)
        {
            if ((message.Chunk?.Length ?? message.Payload.Length) > _settings.MaxPayloadBytes)
                return true;
        }

        return false;
    }

    private static bool IsAlongTree(BroadcastPlan plan) => plan is BroadcastPlan.Tree or BroadcastPlan.Supernode;

    /// <summary>Hands a message to the application. A large one follows when its last chunk has arrived.</summary>
    private void Deliver(EnvelopeBody body, in HopHeader header, in TreeTurn turn)
    {
        if ((body.Chunk is null ? body : _large.Add(body, header.Plan == BroadcastPlan.Repair, turn)) is not { } whole)
            return;

        _counters.Delivered++;
        if (whole is { Type: ClaimConflict.MessageType, ClientId: null })
            turn.Output.Signal(new ConflictHeard(whole));

        turn.Output.Deliver(whole, header.Hops);
    }

    private static TimeSpan AgeToldBy(in HopHeader header) =>
        TimeSpan.FromSeconds((long)(header.Plan == BroadcastPlan.Repair ? header.TimeToLive : header.Age));

    /// <summary>A leaf with an empty table. Peers that still send it regions to serve remember it as a supernode.</summary>
    private static bool ServesNobody(PeerNeighbours neighbours) => neighbours.IsLeaf && neighbours.Table.Count == 0;

    /// <summary>
    /// Whether the receiver of a payload acknowledges it and serves its buckets. A payload sent to a leaf goes no further, and
    /// its sender takes care of retries. A former supernode answers that it serves nobody, so that the sender can choose
    /// another peer at once.
    /// </summary>
    private static bool IsServed(Contact from, in HopHeader header, in TreeTurn turn)
    {
        if (!IsAlongTree(header.Plan) || (turn.Neighbours.IsLeaf && header.Height == 0))
            return false;
        if (!ServesNobody(turn.Neighbours))
            return true;

        turn.Output.Send(from, new HaveFrame(header.Id, Served: 0));
        return false;
    }

    /// <summary>Sends a new message to the leaves of this supernode.</summary>
    private int ToLeaves(HeldMessage held, in PeerId origin, in PeerId from, in TreeTurn turn)
    {
        if (turn.Neighbours.Role is not { } role || (role.PrimaryLeaves.Count == 0 && role.StandbyLeaves.Count == 0) || !_memory.MayPassOn(held))
            return 0;

        var sentTo = LeafService.Serve(held, role, origin, from, turn.Now, turn.Output);
        held.Leaves = (ushort)Math.Min(ushort.MaxValue, sentTo);
        _counters.PayloadsSent += sentTo * held.Count;
        return sentTo;
    }

    private void Forward(HeldMessage held, in HopHeader header, EnvelopeBody body, Contact from, in TreeTurn turn)
    {
        if (IsServed(from, header, turn))
            Serve(held, body, from, header, turn);
        else if (IsAlongTree(header.Plan))
            return;
        else if (header.TimeToLive == 0)
            _counters.Expired += held.Count;
        else if (_memory.MayPassOn(held))
            Gossip(held, header.Next(), body.Origin, from, turn);
    }

    /// <summary>
    /// Serves this peer's part of the network. A leaf sends all chunks of a large message to the same supernode, which hands each
    /// to another peer. Otherwise it would have to send the whole message many times.
    /// </summary>
    private void Serve(HeldMessage held, EnvelopeBody body, Contact from, in HopHeader header, in TreeTurn turn)
    {
        if (body.Chunk is { } chunk && from.Mode == ContactMode.Leaf && !header.WantsReach
            && new FirstPeers(turn.Neighbours.Table, _tree.Timeouts, held.Needs, chunk.Count, _random).Next() is { } first)
            _tree.ReceivedFromLeaf(held, from, header, first, turn);
        else
            _tree.Received(held, body.Origin, from, header, turn);
    }

    /// <summary>Sends a message by one of the plans without acknowledgements.</summary>
    private int Gossip(HeldMessage held, in HopHeader header, in PeerId origin, Contact? from, in TreeTurn turn)
    {
        if (PlanOf(header.Plan) is not { } plan)
        {
            _counters.UnknownPlan++;
            return 0;
        }

        var chosen = _scratch.Chosen;
        plan.Choose(turn.Neighbours, origin, from, _random, chosen);
        // The header is the same for all receivers, so they share one frame.
        var frame = new BroadcastFrame(header, held.Envelope);
        foreach (var contact in chosen)
            turn.Output.Send(contact, frame);

        var sentTo = chosen.Count;
        chosen.Clear();
        _counters.PayloadsSent += sentTo * held.Count;
        return sentTo;
    }

    private IBroadcastPlan? PlanOf(BroadcastPlan plan) => plan switch
    {
        BroadcastPlan.Naive => Naive,
        BroadcastPlan.Epidemic => _epidemic,
        _ => null,
    };

    /// <summary>The sender of a pack expects one acknowledgement, and one for each message could overflow the link.</summary>
    private sealed class WithoutAcks(IPeerOutput output) : IPeerOutput
    {
        public void Send(Contact to, Frame frame)
        {
            if (frame is not AckFrame)
                output.Send(to, frame);
        }

        public void Signal(PeerSignal signal) => output.Signal(signal);

        public void Deliver(EnvelopeBody body, int hops) => output.Deliver(body, hops);
    }
}

/// <summary>The result of receiving a broadcast frame.</summary>
public enum ReceiveOutcome
{
    /// <summary>The message was new. It was delivered and forwarded.</summary>
    Delivered = 0,

    /// <summary>The message was received before, or published by this peer.</summary>
    Duplicate,

    /// <summary>The envelope is unreadable or does not match the id in the header, which is the sender's fault.</summary>
    Malformed,

    /// <summary>The message was new and came by repair. It was delivered but not forwarded.</summary>
    Repaired,

    /// <summary>
    /// The message was not delivered, because it may have been delivered before and this can no longer be checked. This is
    /// nobody's fault.
    /// </summary>
    Refused,
}
