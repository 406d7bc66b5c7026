using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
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
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class PeerComponent
{
    private readonly PeerSettings _settings;
    private readonly PeerNeighbours _neighbours;
    private readonly MessageMemory _memory;
    private readonly Membership _membership;
    private readonly LookupStarter _lookups;
    private readonly SeenContacts _seenContacts;
    private readonly ActiveStrategy _strategy;
    private readonly OwnMessages _messages;
    private readonly ContactVerifier? _verifier;
    private readonly MessageSigner? _signer;
    private readonly SignatureChecks? _signatures;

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
        _messages = new OwnMessages(self.Id, incarnation, settings.Broadcast);
        seen ??= new SeenCache(settings.Broadcast.SeenWindow, settings.Broadcast.SeenCapacity);
        _neighbours = new PeerNeighbours(NeighbourSnapshot.Empty(self.Id, settings.Kademlia.K)) { Region = self.Region };
        _memory = memory ??= new MessageMemory(settings.Broadcast.Repair);
        memory.Counters = Counters;
        scratch ??= new PeerScratch();
        _verifier = self.IsSigned ? new ContactVerifier(Counters) : null;
        _signer = self.IsSigned && self.Plans.HasFlag(PlanSet.Signatures) && keys is not null ? new MessageSigner(keys) : null;
        _signatures = _verifier is null || settings.Signatures == SignaturePolicy.Off ? null : new SignatureChecks(_verifier, settings.Signatures, Counters);
        _signatures?.Cluster = memory.Cluster ?? (settings.IsInClosedCluster && _signer is not null ? new ClosedCluster(_signer) : null);
        memory.Signatures = _signatures;
        _broadcasts = new BroadcastRouter(settings.Broadcast, memory, random, Counters, scratch, settings.Supernode)
        {
            Signer = _signer,
            DelaysAcks = settings.DelaysAcks,
            OnConflict = OnConflict,
        };
        _repair = new RepairExchange(settings.Broadcast, memory, _broadcasts.Partial, random, Counters, scratch);
        _lookups = new LookupStarter(settings, Counters);
        _records = new RecordExchange(self.Id, settings, incarnation, keys, random, _lookups, Counters, OnLeafLocated) { Verifier = _verifier, Plans = self.Plans };
        _routes = new DirectRouter(self.Id, settings, seen, Counters) { Signer = _signer, Signatures = _signatures };
        _features = [_broadcasts, _repair, _routes, _records];
        _membership = new Membership(self.Id, settings, random, _lookups);
        _seenContacts = new SeenContacts(settings.SeenFlushInterval) { Conditions = _lookups.Conditions };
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
                (_claims.TimeOrigin, _featuresDue) = (value, null);
        }
    } = DateTimeOffset.UnixEpoch;

    /// <inheritdoc cref="BroadcastRouter.OwnUnacknowledged"/>
    public int OwnUnacknowledged => _broadcasts.OwnUnacknowledged + (_signer?.Waiting ?? 0);

    /// <summary>Whether others have this peer's broadcasts, and those that it has taken over from its leaves.</summary>
    internal bool IsAllAcknowledged => OwnUnacknowledged == 0 && _broadcasts.TakenOver == 0;

    /// <inheritdoc cref="BroadcastRouter.IsWindowFull"/>
    public bool IsWindowFull => _broadcasts.IsWindowFull;

    /// <inheritdoc cref="BroadcastRouter.IsSending"/>
    public bool IsSending(in MessageId id) => _broadcasts.IsSending(id);

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline =>
        Instant.EarliestOf(_membership.NextDeadline(_neighbours), _seenContacts.NextDeadline, FeaturesDue);

    /// <summary>Processes a signal that <see cref="PeerWiring"/> addresses to the peer.</summary>
    public void Handle(PeerSignal signal, Instant now, IPeerOutput output)
    {
        var turn = QuietTurn(now, output);
        UpdateView(signal, turn);
        _membership.Handle(signal, turn);
        if (ConcernsFeatures(signal))
            SignalFeatures(signal, turn);
    }

    /// <summary>Counts an answer to a lookup that has already ended.</summary>
    public void CountUnmatchedReply() => Counters.UnmatchedReplies++;

    /// <summary>Does everything that is due.</summary>
    public void Advance(Instant now, IPeerOutput output)
    {
        var turn = QuietTurn(now, output);
        _seenContacts.Advance(turn);
        _membership.Advance(turn);
        AdvanceFeatures(turn);
    }

    /// <summary>
    /// Empties the send buffer of a peer that is alone: its first neighbour should not get what was said before its time.
    /// </summary>
    internal void BeforeLinkOpens(Instant now, IPeerOutput output)
    {
        if (IsAlone)
            SendAllPacks(now, output);
    }

    /// <inheritdoc cref="ClosedCluster.OnLinkUp"/>
    internal void OnLinkUp(Contact neighbour, LinkTrust trust, LinkAbilities abilities, Instant now, IPeerOutput output) =>
        _signatures?.Cluster?.OnLinkUp(Self, neighbour, trust, abilities, QuietTurn(now, output));

    /// <inheritdoc cref="ClosedCluster.OnLogStarted"/>
    internal void OnLogStarted(Instant now, IPeerOutput output) => _signatures?.Cluster?.OnLogStarted(Self, QuietTurn(now, output));

    /// <summary>Begins a turn that may move the features' deadlines.</summary>
    private Turn BeginTurn(Instant now, IPeerOutput output)
    {
        _featuresDue = null;
        return QuietTurn(now, output);
    }

    /// <summary>Begins a turn that may not reach any feature. Its output holds back this peer's messages until they are signed.</summary>
    private Turn QuietTurn(Instant now, IPeerOutput output) => new(_neighbours, now, _signer?.Through(output) ?? output);

    /// <summary>Updates this component's view of the table, the links, failures, the role and the strategy.</summary>
    private void UpdateView(PeerSignal signal, Turn turn)
    {
        switch (signal)
        {
            case SnapshotPublished snapshot:
                _neighbours.Table = snapshot.Neighbours;
                break;
            case LinkOpened opened:
                BeforeLinkOpens(turn.Now, turn.Output);
                _neighbours.Opened(opened.Contact);
                _verifier?.Met(opened.Contact);
                _strategy.Mesh?.StopWaitingFor(opened.Contact.Id);
                break;
            case LinkClosed closed:
                _neighbours.Closed(closed.Contact.Id);
                _strategy.Mesh?.StopWaitingFor(closed.Contact.Id);
                break;
            case SendFailed failed:
                _strategy.Mesh?.StopWaitingFor(failed.Contact.Id);
                break;
            case LookupCompleted lookup:
                _lookups.Conditions.Completed(lookup.Result);
                break;
            case RolePublished role:
                _neighbours.Role = role.Snapshot;
                break;
            case SelfChanged changed:
                Self = changed.Self;
                break;
            case StrategyChosen chosen when _strategy.IsAutomatic:
                _strategy.Change(chosen.Strategy, chosen.NetworkSize, turn);
                break;
        }
    }
}
