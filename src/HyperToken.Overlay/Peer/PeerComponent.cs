using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Offline;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Joining;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// The centre of a peer: broadcasts, repair, direct messages, claims and membership. Its inputs are frames, signals, commands and time.
/// The calls beside them return a number, which a later signal repeats. The routing table, the lookups and the supernode role are separate
/// components.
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
    private readonly MessageSigner? _signer;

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
        var authentication = MessageAuthentication.Of(self, keys, settings, _memory.Cluster, Counters);
        _memory.Cluster = authentication.Signatures?.Cluster;
        _signer = authentication.Signer;
        _lookups = new LookupStarter(settings, Counters);
        _features = new PeerFeatures(
            self, settings, incarnation, keys, authentication, _neighbours, _lookups, _memory, seen, random, scratch);
        _membership = new Membership(self.Id, settings, random, _lookups);
        if (_features.Strategy.StartsAsLeaf)
        {
            _features.Self = self.With(ContactMode.Leaf);
            _neighbours.Role = RoleSnapshot.Unattached;
        }

        _dispatcher = new PeerDispatcher(settings, authentication, _neighbours, _features, _membership, _lookups);
    }

    /// <summary>The peer's own contact record.</summary>
    public Contact Self => _features.Self;

    /// <summary>The peer's counters.</summary>
    public PeerCounters Counters { get; } = new();

    /// <summary>The contacts and links that this component knows.</summary>
    public PeerNeighbours Neighbours => _neighbours;

    /// <summary>The parts, for a host that reports on them.</summary>
    public PeerFeatures Features => _features;

    /// <summary>The way out for the peer's own broadcasts. Its calls take a turn from <see cref="BeginTurn"/>.</summary>
    public BroadcastOutbox Outbox => _features.Outbox;

    /// <summary>The date that corresponds to the peer's time zero. Claims expire at a date, and the peer never reads a clock.</summary>
    public DateTimeOffset TimeOrigin
    {
        get => _features.TimeOrigin;
        set => _features.TimeOrigin = value;
    }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => _dispatcher.NextDeadline;

    /// <summary>The time from which the host should call <see cref="BroadcastOutbox.SendPack"/>, if its links have capacity.</summary>
    public Instant PackDueAt => Outbox.PackDueAt;

    /// <inheritdoc cref="PeerFeatures.BeginTurn"/>
    public Turn BeginTurn(Instant now, IPeerOutput output) => _features.BeginTurn(now, output);

    /// <summary>Processes a frame that arrived over a link.</summary>
    /// <param name="from">The peer at the other end of the link.</param>
    /// <param name="frame">The frame.</param>
    /// <param name="now">The current time.</param>
    /// <param name="output">Receives the resulting frames and signals.</param>
    /// <param name="trust">What the link proves about the sender.</param>
    /// <returns>
    /// The result. The host must close the link if it is <see cref="FrameVerdict.Malformed"/> or <see cref="FrameVerdict.Forged"/>.
    /// </returns>
    public FrameVerdict Receive(Contact from, Frame frame, Instant now, IPeerOutput output, LinkTrust trust = LinkTrust.None) =>
        _dispatcher.Receive(from, frame, trust, now, output);

    /// <summary>Processes a signal that <see cref="PeerWiring"/> addresses to the peer.</summary>
    public void Handle(PeerSignal signal, Instant now, IPeerOutput output) => _dispatcher.Handle(signal, now, output);

    /// <summary>Carries out a command of the host.</summary>
    public void Handle(HostCommand command, Instant now, IPeerOutput output)
    {
        switch (command)
        {
            case HostCommand.Join join:
                Join(join.Seeds, BeginTurn(now, output));
                break;
            case HostCommand.Leave:
                Leave(now, output);
                break;
            // A leaf has no routing table to maintain.
            case HostCommand.Maintain when _neighbours.IsLeaf:
                output.Signal(new MaintenanceCompleted(Pinged: 0, Failed: 0, Lookups: 0, Queries: 0));
                break;
            case HostCommand.Maintain:
                _membership.Maintain(output);
                break;
            case HostCommand.SwitchStrategy when Self.ListeningAddress == Contact.NoAddress:
                throw new InvalidOperationException(
                    "This peer has no address that others can dial, so it stays a leaf and follows the strategy of its supernodes.");
            case HostCommand.SwitchStrategy change:
                _features.Strategy.Follow(change.Wanted, _membership.Seeds, BeginTurn(now, output));
                break;
            case HostCommand.StayServer:
                _features.Reachability?.MayBecomeLeaf = false;
                break;
            case HostCommand.UseValidator:
                _features.UseValidator();
                break;
            case HostCommand.UseBans use:
                _dispatcher.UseBans(use.Bans, BeginTurn(now, output));
                break;
            case HostCommand.HostClaims claims:
                _features.HostClaims(claims.Hosting);
                break;
            case HostCommand.CatchUpOnClaims:
                _features.Claims.CatchUp(BeginTurn(now, output));
                break;
            case HostCommand.SetDraining drain:
                _features.Claims.SetDraining(drain.IsDraining, BeginTurn(now, output));
                break;
            case HostCommand.UseClaimStore use:
                _features.Claims.UseStore(use.Work, use.Then, BeginTurn(now, output));
                break;
            case HostCommand.ExpectLink:
                _dispatcher.BeforeLinkOpens(now, output);
                break;
            case HostCommand.TrustLink link:
                _memory.Cluster?.OnLinkUp(Self, link.Remote, link.Trust, link.Abilities, _features.BeginTurnKeepingDeadline(now, output));
                break;
            case HostCommand.RequireSignatures:
                _memory.Cluster?.OnArchiveStarted(Self, _features.BeginTurnKeepingDeadline(now, output));
                break;
            case HostCommand.SendOfferedMessages:
                _features.Broadcasts.SendOfferedMessages(BeginTurn(now, output));
                _features.ChannelsIfStarted?.SendOfferedMessages(BeginTurn(now, output));
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(command));
        }
    }

    /// <summary>Does everything that is due.</summary>
    public void Advance(Instant now, IPeerOutput output) => _dispatcher.Advance(now, output);

    /// <summary>Sends a message to one peer. A <see cref="SendCompleted"/> signal follows.</summary>
    /// <returns>The message's id.</returns>
    /// <exception cref="ArgumentException">The type or the payload is too long.</exception>
    public MessageId Send(
        in PeerId target, string type, ReadOnlyMemory<byte> payload, Instant now, IPeerOutput output, string? clientId = null)
    {
        var body = Outbox.Messages.Compose(type, payload, target, now, clientId);
        var turn = BeginTurn(now, output);

        // Earlier broadcasts should arrive first, although their routes may differ.
        Outbox.SendAllPacks(turn);
        _features.DirectSender.Send(body, turn);
        return body.Id;
    }

    /// <summary>Looks up the peers closest to an id. A <see cref="LookupCompleted"/> signal follows.</summary>
    /// <returns>The lookup's number.</returns>
    public uint FindNode(in PeerId target, IPeerOutput output) =>
        _lookups.Start(LookupPurpose.Application, target, _settings.Kademlia.K, _neighbours, output);

    /// <summary>Searches for the supernodes that a leaf is attached to. A <see cref="LocateCompleted"/> signal follows.</summary>
    /// <returns>The search's number.</returns>
    public uint Locate(in PeerId leaf, Instant now, IPeerOutput output) => _features.Records.Locate(leaf, BeginTurn(now, output));

    /// <inheritdoc cref="ClaimCalls.Start(in PeerId, Claim?, ClaimCaller, Turn)"/>
    public uint AskKeepers(in PeerId key, Claim? claim, ClaimCaller caller, Instant now, IPeerOutput output) =>
        _features.Claims.Calls.Start(key, claim, caller, BeginTurn(now, output));

    /// <inheritdoc cref="ClaimCalls.Start(NamedRecordCall, Turn)"/>
    public uint AskKeepers(NamedRecordCall call, Instant now, IPeerOutput output) =>
        _features.Claims.Calls.Start(call, BeginTurn(now, output));

    /// <summary>Whether the host may open a link to a contact; see <see cref="Reachability.DialFilter"/>.</summary>
    public bool MayDial(Contact contact) => _features.DialFilter?.Admits(contact) != false;

    private void Join(IReadOnlyList<Contact> seeds, Turn turn)
    {
        _features.Repair.OnStarted(turn.Now);
        _features.DialFilter?.BootstrapPeers = seeds;
        _membership.CompareSeeds(seeds, turn);

        // With the automatic strategy, a peer starts as a server (a peer that is in routing tables) and may have become a leaf since.
        var isServer = !_features.Strategy.StartsAsLeaf && !_neighbours.IsLeaf;
        if (_features.Strategy.HasRole)
            turn.Signal(new RoleStarted(seeds, _features.Strategy.Current, isServer));
        if (isServer && seeds.Count > 0)
            _features.Broadcasts.Offline.OnSignal(new NetworkExpected(IsExpected: true));
        _features.AbsentKeepers.ExpectsOthers |= _neighbours.Table.Count == 0 && seeds.Any(seed => seed.Id != Self.Id);
        if (isServer)
            _membership.Join(seeds, turn);
    }

    private void Leave(Instant now, IPeerOutput output)
    {
        Outbox.SendAllPacks(BeginTurn(now, output));
        _signer?.SignAll(now, output);
        foreach (var contact in _neighbours.Linked)
            output.Send(contact, GoodbyeFrame.Instance);
    }
}
