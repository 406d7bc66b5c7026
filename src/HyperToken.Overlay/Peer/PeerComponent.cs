using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Joining;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Records;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// The centre of a peer. It receives every frame, and answers it or passes it to the right component. It contains broadcasts,
/// repair, routed messages and membership. The routing table, the lookups and the supernode role are separate components.
/// </summary>
public sealed partial class PeerComponent
{
    private readonly PeerSettings _settings;
    private readonly PeerNeighbours _neighbours;
    private readonly BroadcastRouter _broadcasts;
    private readonly RepairExchange _repair;
    private readonly DirectRouter _routes;
    private readonly Membership _membership;
    private readonly LookupStarter _lookups;
    private readonly SeenContacts _seenContacts;
    private readonly ActiveStrategy _strategy;
    private readonly RecordExchange _records;
    private readonly OwnMessages _messages;
    private readonly ToldContacts? _told;
    private readonly MessageSigner? _signer;
    private readonly SignatureChecks? _signatures;

    // The next deadline of everything but membership and seen contacts, or null if it may have changed. In a quiet network most frames
    // are pings and lookups, which do not change it.
    private Instant? _messagesDue;

    // Allocated on first use: in most simulations nobody sends to a single peer.
    private ChunkSender? _sender;

    // Allocated on first use, too: most networks know no claims.
    private ClaimExchange? _claims;

    /// <summary>Creates a peer that knows nobody.</summary>
    /// <param name="self">The peer's own contact record.</param>
    /// <param name="settings">Limits and intervals.</param>
    /// <param name="incarnation">A number that is higher on every start of this peer.</param>
    /// <param name="random">The peer's source of randomness.</param>
    /// <param name="seen">The ids of routed messages that an earlier run of this peer has received, or null.</param>
    /// <param name="scratch">Working memory, which may be shared. By default the peer has its own.</param>
    /// <param name="memory">What an earlier run of this peer remembers of broadcasts, or null.</param>
    /// <param name="keys">
    /// The key for signing records and messages. Without one, neither is signed, and only peers of the same process store the records.
    /// </param>
    /// <remarks>If <paramref name="self"/> is signed, the peer is on a network and accepts only signed contacts from others.</remarks>
    public PeerComponent(
        Contact self,
        PeerSettings settings,
        ulong incarnation,
        RandomSource random,
        SeenCache? seen = null,
        PeerScratch? scratch = null,
        MessageMemory? memory = null,
        KeyPair? keys = null)
    {
        ArgumentNullException.ThrowIfNull(self);
        ArgumentNullException.ThrowIfNull(settings);
        _settings = settings;
        _messages = new OwnMessages(self.Id, incarnation, settings.Broadcast.MaxPayloadBytes);
        seen ??= new SeenCache(settings.Broadcast.SeenWindow, settings.Broadcast.SeenCapacity);
        _neighbours = new PeerNeighbours(NeighbourSnapshot.Empty(self.Id, settings.Kademlia.K));
        memory ??= new MessageMemory(settings.Broadcast.Repair);
        memory.Counters = Counters;
        scratch ??= new PeerScratch();
        _told = self.IsSigned ? new ToldContacts(Counters) : null;
        _signer = self.IsSigned && self.Plans.HasFlag(PlanSet.Signatures) && keys is not null ? new MessageSigner(keys) : null;
        _signatures = _told is null || settings.Signatures == SignaturePolicy.Off ? null : new SignatureChecks(_told, settings.Signatures, Counters);
        memory.Signatures = _signatures;
        _broadcasts = new BroadcastRouter(settings.Broadcast, memory, random, Counters, scratch, settings.Supernode) { Signer = _signer, DelaysAcks = settings.DelaysAcks };
        _repair = new RepairExchange(settings.Broadcast, memory, _broadcasts.Partial, random, Counters, scratch);
        _lookups = new LookupStarter(settings, Counters);
        _records = new RecordExchange(self.Id, settings, incarnation, keys, random, _lookups, Counters) { Told = _told, Plans = self.Plans };
        _routes = new DirectRouter(self.Id, settings, seen, Counters) { Signer = _signer, Signatures = _signatures };
        _membership = new Membership(self.Id, settings, random, _lookups);
        _seenContacts = new SeenContacts(settings.SeenFlushInterval);
        _strategy = new ActiveStrategy(settings, Counters, _lookups, _records, _routes);
        Self = _strategy.StartsAsLeaf ? self.In(ContactMode.Leaf) : self;
        _neighbours.Role = _strategy.StartsAsLeaf ? RoleSnapshot.Unattached : null;
    }

    /// <summary>The peer's own contact record.</summary>
    public Contact Self { get; private set; }

    /// <summary>The peer's counters.</summary>
    public PeerCounters Counters { get; } = new();

    /// <summary>The current strategy, or <see cref="RoutingStrategy.Auto"/> until the first one was chosen.</summary>
    public RoutingStrategy Strategy => _strategy.Current;

    /// <summary>Whether the strategy follows the size of the network.</summary>
    public bool IsAutomatic => _strategy.IsAutomatic;

    /// <summary>The contacts and links that this component knows.</summary>
    public PeerNeighbours Neighbours => _neighbours;

    /// <summary>The number of routed messages under way through this peer.</summary>
    public int RoutesUnderWay => _routes.Count;

    /// <summary>The number of broadcast regions that this peer has to serve and that nobody has acknowledged yet.</summary>
    public int RegionsUnderWay => _broadcasts.OpenRegions;

    /// <summary>The number of missed broadcasts that this peer has requested.</summary>
    public int FetchesUnderWay => _repair.Open;

    /// <summary>The number of broadcasts kept for repair.</summary>
    public int MessagesKept => _repair.Kept;

    /// <summary>The number of records kept for other peers.</summary>
    public int RecordsKept => _records.Kept;

    /// <summary>The number of running searches for leaves.</summary>
    public int LocatesUnderWay => _records.Searches;

    /// <summary>The number of keys for which this peer keeps claims.</summary>
    public int ClaimKeysKept => _claims?.Kept ?? 0;

    /// <summary>The claims that this peer keeps.</summary>
    public IReadOnlyList<Claim> KeptClaims => _claims?.KeptClaims ?? [];

    /// <summary>The date at which the peer's time was zero. Claims end at a date, and peers do not read a clock.</summary>
    public DateTimeOffset TimeOrigin
    {
        get;
        set
        {
            field = value;
            if (_claims is not null)
                Claims.TimeOrigin = value;
        }
    } = DateTimeOffset.UnixEpoch;

    /// <inheritdoc cref="BroadcastRouter.OwnUnacknowledged"/>
    public int OwnUnacknowledged => _broadcasts.OwnUnacknowledged + (_signer?.Waiting ?? 0);

    /// <inheritdoc cref="BroadcastRouter.IsWindowFull"/>
    public bool IsWindowFull => _broadcasts.IsWindowFull;

    /// <inheritdoc cref="BroadcastRouter.IsSending"/>
    public bool IsSending(in MessageId id) => _broadcasts.IsSending(id);

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline =>
        Instant.EarliestOf(_membership.NextDeadline(_neighbours), _seenContacts.NextDeadline, _messagesDue ??= EarliestOfMessages());

    /// <summary>Processes a frame that arrived over a link.</summary>
    /// <param name="from">The peer at the other end of the link.</param>
    /// <param name="frame">The frame.</param>
    /// <param name="now">The current time.</param>
    /// <param name="output">Receives the resulting frames and signals.</param>
    /// <returns>
    /// The result. The host must close the link if it is <see cref="FrameVerdict.Malformed"/> or
    /// <see cref="FrameVerdict.Forged"/>.
    /// </returns>
    public FrameVerdict Receive(Contact from, Frame frame, Instant now, IPeerOutput output) => Receive(from, frame, isLinkTrusted: false, now, output);

    /// <summary>Processes a frame. A trusted link vouches for its sender as well as a signature does.</summary>
    internal FrameVerdict Receive(Contact from, Frame frame, bool isLinkTrusted, Instant now, IPeerOutput output)
    {
        ArgumentNullException.ThrowIfNull(from);
        ArgumentNullException.ThrowIfNull(output);
        if (frame is not (PingFrame or PongFrame or FindNodeFrame or FindNodeReplyFrame))
            _messagesDue = null;

        var believed = _told is null ? frame : _told.Check(from, frame, now);
        if (believed is null)
            return FrameVerdict.Forged;

        var verdict = Dispatch(from, believed, isLinkTrusted, now, SignedOnly(output));
        if (verdict == FrameVerdict.Malformed)
            return verdict;

        if (_signatures?.TakeDoubted(now) is { } origin)
            FetchRecord(origin, from, output);

        Counters.FramesReceived++;
        _broadcasts.Heard(from);
        _seenContacts.Received(from, frame, isServer: Self.Mode == ContactMode.Server, _neighbours, now, output);
        return verdict;
    }

    /// <summary>Processes a signal that <see cref="PeerWiring"/> addresses to the peer.</summary>
    public void Handle(PeerSignal signal, Instant now, IPeerOutput output)
    {
        output = SignedOnly(output);
        if (signal is not SnapshotPublished)
            _messagesDue = null;

        switch (signal)
        {
            case SnapshotPublished snapshot:
                _neighbours.Table = snapshot.Neighbours;
                _membership.Handle(signal, _neighbours, now, output);
                break;
            case ContactAdded or ContactEvicted:
                _claims?.NeighboursChanged(now);
                _membership.Handle(signal, _neighbours, now, output);
                break;
            case LinkOpened opened:
                // The first neighbour should not get what was said before its time.
                if (IsAlone)
                    SendPack(now, output);

                _neighbours.Opened(opened.Contact);
                _told?.Met(opened.Contact);
                _strategy.Mesh?.Settled(opened.Contact.Id);
                _claims?.Connected(opened.Contact, now);
                break;
            case LinkClosed closed:
                _neighbours.Closed(closed.Contact.Id);
                _strategy.Mesh?.Settled(closed.Contact.Id);
                break;
            case RolePublished role:
                _neighbours.Role = role.Snapshot;
                _records.Attached(role.Snapshot, now);
                _claims?.NeighboursChanged(now);
                break;
            case SelfChanged changed:
                Self = changed.Self;
                break;
            case MeshWanted wanted:
                _membership.EnterMesh(wanted.Seeds, _neighbours, now, output);
                break;
            case MeshUnwanted:
                _membership.LeaveMesh();
                break;
            case StrategyChosen chosen when _strategy.IsAutomatic:
                _strategy.Change(chosen.Strategy, chosen.NetworkSize, _neighbours, now, output);
                break;
            case SendFailed failed:
                Failed(failed, now, output);
                break;
            case SupernodeAnswered answered:
                _broadcasts.Measured(answered.Supernode, answered.RoundTrip, _neighbours, now);
                break;
            case ContactReturned returned:
                _repair.Returned(returned.Contact, now);
                _claims?.NeighboursChanged(now);
                break;
            case JoinCompleted:
                _repair.Joined(_neighbours, now);
                break;
            case LookupCompleted { Purpose: LookupPurpose.Locate } lookup:
                _records.Completed(lookup, now, output);
                break;
            case LookupCompleted { Purpose: LookupPurpose.Claim } lookup:
                Claims.Completed(lookup, _neighbours, now, output);
                break;
            case ConflictHeard heard:
                Claims.Heard(heard.Message, _neighbours, now, output);
                break;
            case ConflictUntold untold:
                if (untold.Payload.Length <= _settings.Broadcast.MaxPayloadBytes)
                    Broadcast(ClaimConflict.MessageType, untold.Payload, now, output);
                else
                    Counters.ClaimConflictsUntold++;
                break;
            case LeafLocated located:
                _routes.Located(located.Result, _neighbours, now, output);
                _sender?.Located(located.Result, _neighbours, now, output);
                break;
            case ChunkCompleted chunk:
                _sender?.Completed(chunk, _neighbours, now, output);
                break;
            default:
                _membership.Handle(signal, _neighbours, now, output);
                break;
        }
    }

    /// <summary>Counts an answer to a lookup that has already ended.</summary>
    public void CountUnmatchedReply() => Counters.UnmatchedReplies++;

    /// <summary>Does everything that is due.</summary>
    public void Advance(Instant now, IPeerOutput output)
    {
        _seenContacts.Advance(now, output);
        _membership.Advance(_neighbours, now, output);
        if (_messagesDue > now)
            return;

        _messagesDue = null;
        _signer?.Advance(now, output);
        output = SignedOnly(output);
        _broadcasts.Advance(_neighbours, now, output);
        _repair.Advance(_neighbours, now, output);
        _routes.Advance(_neighbours, now, output);
        _sender?.Advance(_neighbours, now, output);
        _records.Advance(_neighbours, now, output);
        _claims?.Advance(_neighbours, now, output);
        _broadcasts.TellDistrusted(_neighbours, output);
    }

    private ClaimExchange Claims
    {
        get
        {
            _messagesDue = null;
            return _claims ??= new ClaimExchange(Self.Id, _settings.Claims, _lookups, Counters) { TimeOrigin = TimeOrigin };
        }
    }

    private Instant EarliestOfMessages() => Instant.EarliestOf(
        _repair.NextDeadline,
        _broadcasts.NextDeadline,
        _routes.NextDeadline,
        _records.NextDeadline,
        _sender?.NextDeadline ?? Instant.Never,
        _claims?.NextDeadline ?? Instant.Never,
        _signer?.NextDeadline ?? Instant.Never);

    /// <summary>Returns an output that holds back messages of this peer until they are signed.</summary>
    private IPeerOutput SignedOnly(IPeerOutput output) => _signer?.Through(output) ?? output;

    private FrameVerdict Dispatch(Contact from, Frame frame, bool isLinkTrusted, Instant now, IPeerOutput output)
    {
        switch (frame)
        {
            case BroadcastFrame broadcast:
                return Received(_broadcasts.ReceivePayload(from, broadcast, isLinkTrusted, new TreeTurn(_neighbours, now, output)), now, output);
            case AckFrame or OfferFrame or HaveFrame or WantFrame or ServeFrame or DoneFrame:
                _broadcasts.Receive(from, frame, _neighbours, now, output);
                break;
            case DigestFrame digest:
                _repair.Receive(from, digest, now, output);
                break;
            case FetchFrame fetch:
                _repair.Receive(from, fetch, now, output);
                break;
            case RouteFrame route:
                return _routes.Receive(from, route, _neighbours, now, output) ? FrameVerdict.Accepted : FrameVerdict.Malformed;
            case RouteResultFrame result:
                _routes.Receive(from, result, _neighbours, now, output);
                break;
            case StoreFrame or StoreReplyFrame or FindRecordFrame or FindRecordReplyFrame:
                return _records.Receive(from, frame, _neighbours, now, output) ? FrameVerdict.Accepted : FrameVerdict.Malformed;
            case KeepClaimFrame or FindClaimsFrame or KeptClaimsFrame or ClaimDigestFrame:
                return Claims.Receive(from, frame, _neighbours, now, output) ? FrameVerdict.Accepted : FrameVerdict.Malformed;
            case PingFrame ping:
                output.Send(from, new PongFrame(ping.Request));
                break;
            case PongFrame pong:
                output.Signal(new PingAnswered(from, pong.Request));
                break;
            case FindNodeFrame { Request: FindNodeFrame.RecordRequest } find when _told?.Find(find.Target) is { } record:
                output.Send(from, new FindNodeReplyFrame(find.Request, [record]));
                break;
            case FindNodeFrame find:
                if (_strategy.Mesh is null)
                    output.Signal(new QueryReceived(from, find.Request, find.Target, find.Count));
                else
                    output.Send(from, MeshLinks.AnswerTo(from, find, _neighbours));
                break;
            case FindNodeReplyFrame reply:
                output.Signal(new QueryAnswered(from, reply.Request, reply.Contacts));
                _strategy.Mesh?.Want(reply.Contacts, _neighbours, output);
                break;
            case RegisterFrame when !from.IsDialable && _strategy.TakeRole():
                output.Signal(new RoleStarted(_membership.Seeds, _strategy.Current, IsServer: true));
                output.Signal(new RoleFrameReceived(from, frame));
                break;
            case RegisterFrame or RegisteredFrame or DetachFrame or AnnounceFrame or InviteFrame or CandidateFrame or ConfirmFrame when _strategy.HasRole:
                output.Signal(new RoleFrameReceived(from, frame));
                break;
            case GoodbyeFrame:
                output.Signal(new ContactFailed(from, Refused: true));
                break;
        }

        return FrameVerdict.Accepted;
    }

    /// <summary>Asks a neighbour and the peers around an id for its record. <see cref="ToldContacts"/> keeps the newest that they answer with.</summary>
    private void FetchRecord(in PeerId id, Contact neighbour, IPeerOutput output)
    {
        output.Send(neighbour, new FindNodeFrame(FindNodeFrame.RecordRequest, id, Count: 1));
        _lookups.Start(LookupPurpose.Maintenance, id, _settings.Kademlia.RefreshWidth, _neighbours, output);
    }

    /// <summary>Treats a repaired broadcast like a new one, because other peers may still lack it too.</summary>
    private FrameVerdict Received(ReceiveOutcome outcome, Instant now, IPeerOutput output)
    {
        _broadcasts.TellDistrusted(_neighbours, output);
        switch (outcome)
        {
            case ReceiveOutcome.Delivered or ReceiveOutcome.Repaired:
                _repair.Held(now, output);
                return FrameVerdict.NewPayload;
            case ReceiveOutcome.Duplicate or ReceiveOutcome.Refused:
                return FrameVerdict.DuplicatePayload;
            default:
                return FrameVerdict.Malformed;
        }
    }

    private void Failed(SendFailed failed, Instant now, IPeerOutput output)
    {
        _strategy.Mesh?.Settled(failed.Contact.Id);
        if (failed.Frame is RouteFrame route)
            _routes.Failed(failed.Contact, route, _neighbours, now, output);
        else if (failed.Frame is StoreFrame or FindRecordFrame)
            _records.Failed(failed.Contact, failed.Frame, now, output);
        else if (failed.Frame is KeepClaimFrame or FindClaimsFrame or KeptClaimsFrame or ClaimDigestFrame)
            _claims?.Failed(failed.Contact, failed.Frame, now, output);
        else if (failed.Frame is not null)
            _broadcasts.Failed(failed.Contact, failed.Frame, _neighbours, now, output);
    }
}
