using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Offline;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Joining;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// The centre of a peer, and the entry point for its frames and for the application's requests. It contains broadcasts, repair, routed
/// (direct) messages and membership. The routing table, the lookups and the supernode role are separate components.
/// </summary>
internal sealed class PeerComponent
{
    private readonly PeerDispatcher _dispatcher;
    private readonly PeerFeatures _features;
    private readonly PeerNeighbours _neighbours;
    private readonly MessageMemory _memory;
    private readonly PeerSettings _settings;
    private readonly Membership _membership;
    private readonly LookupStarter _lookups;
    private readonly MessageAuthentication _authentication;

    /// <summary>Creates a peer without contacts.</summary>
    /// <param name="self">The peer's own contact record.</param>
    /// <param name="settings">Limits and intervals.</param>
    /// <param name="incarnation">A number that is higher on every start of this peer.</param>
    /// <param name="random">The peer's source of randomness.</param>
    /// <param name="seen">The ids of routed messages that an earlier run of this peer has received, or null.</param>
    /// <param name="scratch">Working memory, which may be shared. By default the peer has its own.</param>
    /// <param name="memory">The broadcasts retained by an earlier run of this peer, or null.</param>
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
        self = self.WithheldAddress is null ? self : self.With(ContactMode.Server);
        seen ??= new SeenCache(settings.Broadcast.SeenWindow, settings.Broadcast.SeenCapacity);
        scratch ??= new PeerScratch();
        _settings = settings;
        _neighbours = new PeerNeighbours(NeighbourSnapshot.Empty(self.Id, settings.Kademlia.K)) { Region = self.Region };
        _memory = memory ?? new MessageMemory(settings.Broadcast.Repair);
        _memory.Counters = Counters;
        _authentication = MessageAuthentication.Of(self, keys, settings, _memory.Cluster, Counters);
        _memory.Cluster = _authentication.Signatures?.Cluster;
        _lookups = new LookupStarter(settings, Counters);
        _features = new PeerFeatures(
            self, settings, incarnation, keys, _authentication, _neighbours, _lookups, _memory, seen, random, scratch);
        _membership = new Membership(self.Id, settings, random, _lookups);
        if (_features.Strategy.StartsAsLeaf)
        {
            self = self.With(ContactMode.Leaf);
            _neighbours.Role = RoleSnapshot.Unattached;
        }

        _dispatcher = new PeerDispatcher(self, settings, _authentication, _neighbours, _features, _membership, _lookups);
    }

    /// <summary>The peer's own contact record.</summary>
    public Contact Self => _dispatcher.Self;

    /// <summary>The peer's counters.</summary>
    public PeerCounters Counters { get; } = new();

    /// <summary>The current strategy, or <see cref="RoutingStrategy.Auto"/> until the first one was chosen.</summary>
    public RoutingStrategy Strategy => _features.Strategy.Current;

    /// <summary>Whether the strategy follows the size of the network.</summary>
    public bool IsAutomatic => _features.Strategy.IsAutomatic;

    /// <summary>The contacts and links that this component knows.</summary>
    public PeerNeighbours Neighbours => _neighbours;

    /// <summary>The number of routed messages in flight through this peer.</summary>
    public int RoutesUnderWay => _features.DirectRouter.Count;

    /// <summary>
    /// The number of broadcast subtrees that no delegate of this peer has acknowledged yet. "Region" means a subtree here, not a geographic
    /// region.
    /// </summary>
    public int RegionsUnderWay => _features.Broadcasts.OpenRegions;

    /// <summary>The number of missed broadcasts that this peer has requested.</summary>
    public int FetchesUnderWay => _features.Repair.PendingCount;

    /// <summary>The number of broadcasts kept for repair.</summary>
    public int MessagesKept => _features.Repair.KeptMessageCount;

    /// <summary>The number of locate records, which name a leaf's supernodes, kept for other peers.</summary>
    public int RecordsKept => _features.Records.RecordCount;

    /// <summary>The number of running searches for leaves.</summary>
    public int LocatesUnderWay => _features.Records.Searches;

    /// <summary>The number of keys for which this peer keeps claims.</summary>
    public int ClaimKeysKept => (int)(_features.ClaimsIfStarted?.Store.Keys ?? 0);

    /// <summary>The date that corresponds to the peer's time zero. Claims expire at a date, and the peer never reads a clock.</summary>
    public DateTimeOffset TimeOrigin
    {
        get => _features.TimeOrigin;
        set => _features.TimeOrigin = value;
    }

    /// <inheritdoc cref="BroadcastRouter.OwnUnacknowledged"/>
    public int OwnUnacknowledged => _features.Broadcasts.OwnUnacknowledged + (_authentication.Signer?.Waiting ?? 0);

    /// <inheritdoc cref="BroadcastRouter.IsWindowFull"/>
    public bool IsWindowFull => _features.Broadcasts.IsWindowFull;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => _dispatcher.NextDeadline;

    /// <summary>Whether all broadcasts of this peer, and those that it has accepted from its leaves, are acknowledged.</summary>
    internal bool IsAllAcknowledged => OwnUnacknowledged == 0 && _features.Broadcasts is { PendingFromLeaves: 0, Offline.IsEmpty: true };

    /// <summary>Whether direct messages of this peer wait their turn.</summary>
    internal bool HasWaitingSends => _features.DirectRouter.OwnWaiting > 0;

    /// <summary>Whether a further broadcast would reach nobody, and could not be kept.</summary>
    internal bool IsOfflineBacklogFull => _features.Broadcasts.Offline.IsFull && _neighbours.Role is not { PrimaryLeaves.Count: > 0 };

    /// <summary>The host uses it to create and number the messages that it passes to <see cref="Buffer"/>.</summary>
    internal MessageFactory MessageFactory => _features.MessageFactory;

    /// <inheritdoc cref="BroadcastPublisher.UnsentCount"/>
    internal int UnsentCount => _memory.SendBuffer?.Count ?? 0;

    /// <inheritdoc cref="BroadcastRouter.Scores"/>
    internal NeighbourScores Scores => _features.Broadcasts.Scores;

    /// <summary>The peer's claims, or null before their first use.</summary>
    internal ClaimExchange? Claims => _features.ClaimsIfStarted;

    /// <summary>The number of messages that wait for the validator.</summary>
    internal int HeldBackCount => (_features.Broadcasts.Receiver.Filter?.Count ?? 0) + (_features.DirectRouter.Filter?.Count ?? 0);

    /// <summary>The peer's own messages that no other peer has acknowledged.</summary>
    internal UnconfirmedMessages Unconfirmed => _features.Broadcasts.Congestion.Unconfirmed;

    /// <inheritdoc cref="Congestion.LightAllowance"/>
    internal long LightAllowance => _features.Broadcasts.Congestion.LightAllowance;

    /// <inheritdoc cref="Congestion.OwnPeak"/>
    internal TimeSpan LineDelay => _features.Broadcasts.Congestion.OwnPeak;

    /// <inheritdoc cref="BroadcastPublisher.MeasureUnsent"/>
    internal SendProgress MeasureUnsent() => _features.Broadcasts.Publisher.MeasureUnsent();

    /// <inheritdoc cref="BroadcastPublisher.PackDueAt"/>
    internal Instant PackDueAt => UnsentCount == 0 ? Instant.Never : _features.Outbox.PackDueAt;

    /// <inheritdoc cref="BroadcastOutbox.LastRecipientCount"/>
    internal int LastRecipientCount => _features.Outbox.LastRecipientCount;

    /// <inheritdoc cref="BroadcastRouter.IsSending"/>
    public bool IsSending(in MessageId id) => _features.Broadcasts.IsSending(id);

    /// <summary>Processes a frame that arrived over a link.</summary>
    /// <param name="from">The peer at the other end of the link.</param>
    /// <param name="frame">The frame.</param>
    /// <param name="now">The current time.</param>
    /// <param name="output">Receives the resulting frames and signals.</param>
    /// <returns>
    /// The result. The host must close the link if it is <see cref="FrameVerdict.Malformed"/> or
    /// <see cref="FrameVerdict.Forged"/>.
    /// </returns>
    public FrameVerdict Receive(Contact from, Frame frame, Instant now, IPeerOutput output) =>
        _dispatcher.Receive(from, frame, LinkTrust.None, now, output);

    /// <summary>Processes a signal that <see cref="PeerWiring"/> addresses to the peer.</summary>
    public void Handle(PeerSignal signal, Instant now, IPeerOutput output) => _dispatcher.Handle(signal, now, output);

    /// <summary>Counts a response to a lookup that has already ended.</summary>
    public void CountUnmatchedReply() => Counters.UnmatchedReplies++;

    /// <summary>Does everything that is due.</summary>
    public void Advance(Instant now, IPeerOutput output) => _dispatcher.Advance(now, output);

    /// <summary>
    /// Joins a network through bootstrap peers. Without any, the peer is the first of its network. A
    /// <see cref="JoinCompleted"/> signal follows.
    /// </summary>
    public void Join(IReadOnlyList<Contact> seeds, Instant now, IPeerOutput output)
    {
        var turn = _features.BeginTurn(now, output);
        _features.Repair.OnStarted(now);
        _features.DialFilter?.BootstrapPeers = seeds;
        _membership.CompareSeeds(seeds, turn);

        // With the automatic strategy, a peer starts as a server (a peer that is in routing tables) and may have become a leaf since.
        var isServer = !_features.Strategy.StartsAsLeaf && !_neighbours.IsLeaf;
        if (_features.Strategy.HasRole)
            output.Signal(new RoleStarted(seeds, _features.Strategy.Current, isServer));
        if (isServer && seeds.Count > 0)
            _features.Broadcasts.Offline.OnSignal(new NetworkExpected(IsExpected: true));
        _features.AbsentKeepers.ExpectsOthers |= _neighbours.Table.Count == 0 && seeds.Any(seed => seed.Id != Self.Id);
        if (isServer)
            _membership.Join(seeds, turn);
    }

    /// <summary>Sends all buffered messages, and notifies all linked peers that this peer is leaving.</summary>
    public void Leave(Instant now, IPeerOutput output)
    {
        ArgumentNullException.ThrowIfNull(output);
        SendAllPacks(now, output);
        _authentication.Signer?.SignAll(now, output);
        foreach (var contact in _neighbours.Linked)
            output.Send(contact, GoodbyeFrame.Instance);
    }

    /// <summary>Pings all contacts and refreshes the routing table. A <see cref="MaintenanceCompleted"/> signal follows.</summary>
    public void Maintain(IPeerOutput output)
    {
        // A leaf has no routing table to maintain.
        if (_neighbours.IsLeaf)
            output.Signal(new MaintenanceCompleted(Pinged: 0, Failed: 0, Lookups: 0, Queries: 0));
        else
            _membership.Maintain(output);
    }

    /// <summary>Broadcasts a message to all peers.</summary>
    /// <param name="type">The application's name for this type of message, at most 256 characters.</param>
    /// <param name="payload">The content.</param>
    /// <param name="now">The current time.</param>
    /// <param name="output">Receives the resulting frames and signals.</param>
    /// <param name="clientId">The relay's client that sent the message, or null.</param>
    /// <returns>The message's id, and the number of contacts it was sent to.</returns>
    /// <exception cref="ArgumentException">The type or the payload is too long.</exception>
    public (MessageId Id, int SentTo) Broadcast(
        string type, ReadOnlyMemory<byte> payload, Instant now, IPeerOutput output, string? clientId = null)
    {
        var body = MessageFactory.Compose(type, payload, target: null, now, clientId);
        return _features.Outbox.Publish(body, _features.BeginTurn(now, output));
    }

    /// <summary>
    /// Broadcasts a message and counts the peers it reaches. It always uses the tree plan. A <see cref="ReachKnown"/> signal
    /// follows.
    /// </summary>
    /// <param name="type">The application's name for this type of message, at most 256 characters.</param>
    /// <param name="payload">The content.</param>
    /// <param name="limit">The time after which the count is reported even if it is incomplete.</param>
    /// <param name="now">The current time.</param>
    /// <param name="output">Receives the resulting frames and signals.</param>
    /// <returns>The message's id, and the number of contacts it was sent to.</returns>
    /// <exception cref="ArgumentException">The type or the payload is too long.</exception>
    public (MessageId Id, int SentTo) BroadcastAcknowledged(
        string type, ReadOnlyMemory<byte> payload, TimeSpan limit, Instant now, IPeerOutput output)
    {
        var body = MessageFactory.Compose(type, payload, target: null, now);
        return _features.Outbox.Publish(body, BroadcastPlan.Tree, limit, _features.BeginTurn(now, output));
    }

    /// <summary>Sends a message to one peer. A <see cref="SendCompleted"/> signal follows.</summary>
    /// <returns>The message's id.</returns>
    /// <exception cref="ArgumentException">The type or the payload is too long.</exception>
    public MessageId Send(
        in PeerId target, string type, ReadOnlyMemory<byte> payload, Instant now, IPeerOutput output, string? clientId = null)
    {
        var body = MessageFactory.Compose(type, payload, target, now, clientId);
        var turn = _features.BeginTurn(now, output);

        // Earlier broadcasts should arrive first, although their routes may differ.
        _features.Outbox.SendAllPacks(turn);
        _features.DirectSender.Send(body, turn);
        return body.Id;
    }

    /// <summary>
    /// Changes the strategy, or lets it follow the size of the network. Broadcasts in flight continue with the plan they name, and links
    /// stay open for <see cref="RepairSettings.Window"/>, so nothing is lost or delivered twice. If the strategy changes, a
    /// <see cref="StrategyChanged"/> signal follows.
    /// </summary>
    /// <exception cref="InvalidOperationException">The peer has no address, so it always stays a leaf.</exception>
    public void SwitchStrategy(RoutingStrategy wanted, Instant now, IPeerOutput output)
    {
        if (Self.ListeningAddress == Contact.NoAddress)
        {
            throw new InvalidOperationException(
                "This peer has no address that others can dial, so it stays a leaf and follows the strategy of its supernodes.");
        }

        _features.Strategy.Follow(wanted, _membership.Seeds, _features.BeginTurn(now, output));
    }

    /// <summary>Looks up the peers closest to an id. A <see cref="LookupCompleted"/> signal follows.</summary>
    /// <returns>The lookup's number.</returns>
    public uint FindNode(in PeerId target, IPeerOutput output) =>
        _lookups.Start(LookupPurpose.Application, target, _settings.Kademlia.K, _neighbours, output);

    /// <summary>Searches for the supernodes that a leaf is attached to. A <see cref="LocateCompleted"/> signal follows.</summary>
    /// <returns>The search's number.</returns>
    public uint Locate(in PeerId leaf, Instant now, IPeerOutput output) => _features.Records.Locate(leaf, _features.BeginTurn(now, output));

    /// <summary>Asks the peers closest to a claim's key to keep the claim. A <see cref="ClaimCompleted"/> signal follows.</summary>
    /// <returns>The request's number.</returns>
    public uint MakeClaim(Claim claim, Instant now, IPeerOutput output)
    {
        ArgumentNullException.ThrowIfNull(claim);
        return AskKeepers(claim.Key, claim, ClaimCaller.Application, now, output);
    }

    /// <summary>Asks the peers closest to a key for the claims of that key. A <see cref="ClaimCompleted"/> signal follows.</summary>
    /// <returns>The request's number.</returns>
    public uint FindClaims(in PeerId key, Instant now, IPeerOutput output) => AskKeepers(key, null, ClaimCaller.Application, now, output);

    /// <inheritdoc cref="ClaimCalls.Start"/>
    internal uint AskKeepers(in PeerId key, Claim? claim, ClaimCaller caller, Instant now, IPeerOutput output) =>
        _features.Claims.Calls.Start(key, claim, caller, _features.BeginTurn(now, output));

    /// <summary>Call this before the peer gets any input.</summary>
    internal void HostClaims(ClaimHosting hosting) => _features.HostClaims(hosting);

    /// <inheritdoc cref="ClaimExchange.UseStore"/>
    internal void UseClaimStore<TResult>(Func<ClaimStore, TResult> work, Action<TResult?> then, Instant now, IPeerOutput output)
        where TResult : class =>
        _features.Claims.UseStore(work, then, _features.BeginTurn(now, output));

    /// <summary>Holds the application's messages back from now on, until the host has answered <see cref="ValidationWanted"/>.</summary>
    internal void UseValidator() => _features.UseValidator();

    /// <summary>Drops the broadcasts of these peers from now on, in place of those that were banned before.</summary>
    internal void UseBans(BanList bans) => _features.Filter.Offenders.Bans = bans;

    /// <summary>Keeps the peer from becoming a leaf if nobody can dial it, because it keeps state for others.</summary>
    internal void StayServer() => _features.Reachability?.MayBecomeLeaf = false;

    /// <summary>Whether the host may open a link to a contact; see <see cref="Reachability.DialFilter"/>.</summary>
    internal bool MayDial(Contact contact) => _features.DialFilter?.Admits(contact) != false;

    /// <inheritdoc cref="ClaimCatchUp"/>
    internal void CatchUpOnClaims(Instant now, IPeerOutput output) => _features.Claims.CatchUp(_features.BeginTurn(now, output));

    /// <inheritdoc cref="ClaimExchange.SetDraining"/>
    internal void SetDraining(bool isDraining, Instant now, IPeerOutput output) =>
        _features.Claims.SetDraining(isDraining, _features.BeginTurn(now, output));

    /// <inheritdoc cref="ClaimExchange.Measure"/>
    internal Holding MeasureClaims() => _features.ClaimsIfStarted?.Measure(Neighbours) ?? new Holding(KeptKind.Claims);

    /// <summary>Processes a frame from a link that may authenticate its sender.</summary>
    internal FrameVerdict Receive(Contact from, Frame frame, LinkTrust trust, Instant now, IPeerOutput output) =>
        _dispatcher.Receive(from, frame, trust, now, output);

    /// <inheritdoc cref="BroadcastPublisher.CapacityWithin"/>
    internal PublishCapacity CapacityToPublish(PublishSettings limits) => _features.Broadcasts.Publisher.CapacityWithin(limits);

    /// <summary>
    /// Broadcasts a message through the send buffer, unless the message is too long for it. The payload must not change afterwards. From
    /// <see cref="PackDueAt"/> on, the host calls <see cref="SendPack"/> when its links have capacity.
    /// </summary>
    /// <returns>The message with its number.</returns>
    /// <exception cref="ArgumentException">The type or the payload is too long.</exception>
    internal EnvelopeBody BroadcastPacked(string type, ReadOnlyMemory<byte> payload, string? clientId, Instant now, IPeerOutput output)
    {
        var message = MessageFactory.Compose(type, payload, target: null, now, clientId);
        if (MessageFactory.MayBuffer(type, payload))
            Buffer(message);
        else
            _features.Outbox.Publish(message, _features.BeginTurn(now, output));

        return message;
    }

    /// <summary>Buffers a message that the host has already numbered, possibly before this component restarted.</summary>
    internal void Buffer(EnvelopeBody message) => _features.Broadcasts.Publisher.Buffer(message);

    /// <summary>Sends the next pack. The send buffer must not be empty.</summary>
    internal void SendPack(Instant now, IPeerOutput output) => _features.Outbox.SendPack(_features.BeginTurn(now, output));

    /// <summary>Publishes all messages in the send buffer, regardless of flow control.</summary>
    internal void SendAllPacks(Instant now, IPeerOutput output) => _features.Outbox.SendAllPacks(_features.BeginTurn(now, output));

    /// <inheritdoc cref="BroadcastRouter.SendOfferedMessages"/>
    internal void SendOfferedMessages(Instant now, IPeerOutput output) =>
        _features.Broadcasts.SendOfferedMessages(_features.BeginTurn(now, output));

    /// <inheritdoc cref="PeerDispatcher.BeforeLinkOpens"/>
    internal void BeforeLinkOpens(Instant now, IPeerOutput output) => _dispatcher.BeforeLinkOpens(now, output);

    /// <inheritdoc cref="ClosedCluster.OnLinkUp"/>
    internal void OnLinkUp(Contact neighbour, LinkTrust trust, LinkAbilities abilities, Instant now, IPeerOutput output) =>
        _authentication.Signatures?.Cluster?.OnLinkUp(Self, neighbour, trust, abilities, _features.BeginTurnKeepingDeadline(now, output));

    /// <inheritdoc cref="ClosedCluster.OnLogStarted"/>
    internal void OnLogStarted(Instant now, IPeerOutput output) =>
        _authentication.Signatures?.Cluster?.OnLogStarted(Self, _features.BeginTurnKeepingDeadline(now, output));
}
