using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// A complete peer that runs in the caller's thread. Every <see cref="PeerSignal"/> reaches its components before a call returns. The
/// simulator and the tests use it, while a live peer runs the same components in actors.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LocalPeer
{
    private readonly PeerSettings _settings;
    private readonly RandomSource _random;
    private readonly RoutingTableComponent _table;
    private SupernodeComponent? _role;
    private LookupSet _lookups = new();
    private readonly SignalPump _pump;
    private Instant? _deadline;

    /// <summary>Creates a peer without contacts.</summary>
    /// <param name="self">The peer's own contact record.</param>
    /// <param name="settings">Limits and intervals.</param>
    /// <param name="incarnation">A number that is higher on every start of this peer.</param>
    /// <param name="random">The peer's source of randomness.</param>
    /// <param name="now">The current time.</param>
    /// <param name="host">Receives frames, deliveries, and signals for the links and the application.</param>
    /// <param name="keys">The key for signing records. Without one, records are not signed.</param>
    public LocalPeer(
        Contact self, PeerSettings settings, ulong incarnation, RandomSource random, Instant now, IPeerOutput host, KeyPair? keys = null)
        : this(self, settings, incarnation, random, now, host, table: null, keys: keys)
    {
    }

    /// <summary>Creates a peer that may know contacts, share its working memory, or have the broadcasts of an earlier run.</summary>
    internal LocalPeer(
        Contact self,
        PeerSettings settings,
        ulong incarnation,
        RandomSource random,
        Instant now,
        IPeerOutput host,
        NeighbourSnapshot? table,
        PeerScratch? scratch = null,
        MessageMemory? memory = null,
        KeyPair? keys = null)
    {
        scratch ??= new PeerScratch();
        ArgumentNullException.ThrowIfNull(self);
        ArgumentNullException.ThrowIfNull(settings);
        _settings = settings;
        Peer = new PeerComponent(self, settings, incarnation, random, scratch: scratch, memory: memory, keys: keys);
        _table = new RoutingTableComponent(self.Id, settings.Kademlia, now, table, Peer.Self.Mode)
        {
            OwnAddress = self.Address,
            AreLinksCostly = settings.MaxCostlyLinks > 0,
        };
        _random = random;
        if (table is not null)
            Peer.Neighbours.Table = table;

        _pump = new SignalPump(this, host, scratch.Signals);
    }

    /// <summary>The peer's central component. To change its state, use the wrappers here, which dispatch its signals.</summary>
    internal PeerComponent Peer { get; }

    /// <summary>The peer's supernode role, or null if it has none.</summary>
    public SupernodeComponent? Role => _role;

    /// <summary>The number of running lookups.</summary>
    public int RunningLookups => _lookups.Count;

    /// <summary>The number of contacts that were evicted after failing and are still pinged from time to time.</summary>
    public int DormantCount => _table.DormantCount;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => _deadline ??= EarliestDeadline();

    /// <inheritdoc cref="HostCommand.Join"/>
    public void Join(IReadOnlyList<Contact> seeds, Instant now) => Handle(new HostCommand.Join(seeds), now);

    /// <inheritdoc cref="HostCommand.SwitchStrategy"/>
    /// <exception cref="InvalidOperationException">The peer has no address, so it always stays a leaf.</exception>
    public void SwitchStrategy(RoutingStrategy wanted, Instant now) => Handle(new HostCommand.SwitchStrategy(wanted), now);

    /// <inheritdoc cref="HostCommand.Maintain"/>
    public void Maintain(Instant now) => Handle(new HostCommand.Maintain(), now);

    /// <inheritdoc cref="PeerComponent.FindNode"/>
    public uint FindNode(PeerId target, Instant now)
    {
        _pump.Hold();
        var number = Peer.FindNode(target, _pump);
        _pump.Release(now);
        return number;
    }

    /// <inheritdoc cref="PeerComponent.Locate"/>
    public uint Locate(PeerId leaf, Instant now)
    {
        _pump.Hold();
        var number = Peer.Locate(leaf, now, _pump);
        _pump.Release(now);
        return number;
    }

    /// <summary>Asks the peers closest to a claim's key to keep the claim. A <see cref="ClaimCompleted"/> signal follows.</summary>
    /// <returns>The request's number.</returns>
    public uint MakeClaim(Claim claim, Instant now)
    {
        ArgumentNullException.ThrowIfNull(claim);
        _pump.Hold();
        var number = Peer.AskKeepers(claim.Key, claim, ClaimCaller.Application, now, _pump);
        _pump.Release(now);
        return number;
    }

    /// <summary>Asks the peers closest to a key for the claims of that key. A <see cref="ClaimCompleted"/> signal follows.</summary>
    /// <returns>The request's number.</returns>
    public uint FindClaims(PeerId key, Instant now)
    {
        _pump.Hold();
        var number = Peer.AskKeepers(key, claim: null, ClaimCaller.Application, now, _pump);
        _pump.Release(now);
        return number;
    }

    /// <summary>Gets or puts one of the application's records. A <see cref="ClaimCompleted"/> signal follows.</summary>
    /// <returns>The request's number.</returns>
    internal uint AskKeepers(NamedRecordCall call, Instant now)
    {
        _pump.Hold();
        var number = Peer.AskKeepers(call, now, _pump);
        _pump.Release(now);
        return number;
    }

    /// <inheritdoc cref="PeerComponent.Send"/>
    public MessageId Send(PeerId target, string type, ReadOnlyMemory<byte> payload, Instant now) =>
        Send(target, type, payload, clientId: null, now);

    /// <inheritdoc cref="PeerComponent.Send"/>
    internal MessageId Send(PeerId target, string type, ReadOnlyMemory<byte> payload, string? clientId, Instant now)
    {
        _pump.Hold();
        var id = Peer.Send(target, type, payload, now, _pump, clientId);
        _pump.Release(now);
        return id;
    }

    /// <summary>Broadcasts a message to all peers.</summary>
    /// <exception cref="ArgumentException">The type or the payload is too long.</exception>
    public MessageId Broadcast(string type, ReadOnlyMemory<byte> payload, Instant now) => SendAlone(type, payload, reachLimit: null, now);

    /// <summary>
    /// Broadcasts a message and counts the peers it reaches. A <see cref="ReachKnown"/> signal follows within the limit, even if the count
    /// is incomplete.
    /// </summary>
    /// <exception cref="ArgumentException">The type or the payload is too long.</exception>
    public MessageId BroadcastAcknowledged(string type, ReadOnlyMemory<byte> payload, TimeSpan limit, Instant now) =>
        SendAlone(type, payload, limit, now);

    /// <inheritdoc cref="PeerComponent.Receive"/>
    public FrameVerdict Receive(Contact from, Frame frame, Instant now)
    {
        _pump.Hold();
        var verdict = Peer.Receive(from, frame, now, _pump);
        _pump.Release(now);
        return verdict;
    }

    /// <summary>
    /// Processes a signal from the links. A host may call this from within <see cref="IPeerOutput.Send"/>. The signal then takes effect
    /// after the current call.
    /// </summary>
    public void Handle(PeerSignal signal, Instant now)
    {
        _pump.Signal(signal);
        if (!_pump.IsHeld)
            _pump.Release(now);
    }

    /// <summary>Does everything that is due.</summary>
    public void Advance(Instant now)
    {
        _pump.Hold();
        if (Peer.NextDeadline <= now)
            Peer.Advance(now, _pump);
        if (_table.NextDeadline <= now)
            _table.Advance(now, _pump);

        if (_role is not null && _role.NextDeadline <= now)
            _role.Advance(now, _pump);
        if (_lookups.NextDeadline <= now)
            _lookups.Advance(now, _pump);

        _pump.Release(now);
    }

    /// <summary>Broadcasts a message as a live peer does: in a pack with others, if too many messages are in flight.</summary>
    internal EnvelopeBody BroadcastPacked(string type, ReadOnlyMemory<byte> payload, Instant now)
    {
        _pump.Hold();
        var message = Peer.Outbox.Add(type, payload, clientId: null, Peer.BeginTurn(now, _pump));
        _pump.Release(now);
        return message;
    }

    /// <summary>Lets the host call one of the peer's features, and then dispatches the signals.</summary>
    internal void Run(Action<Turn> call, Instant now)
    {
        _pump.Hold();
        call(Peer.BeginTurn(now, _pump));
        _pump.Release(now);
    }

    internal void Handle(HostCommand command, Instant now)
    {
        _pump.Hold();
        Peer.Handle(command, now, _pump);
        _pump.Release(now);
    }

    private MessageId SendAlone(string type, ReadOnlyMemory<byte> payload, TimeSpan? reachLimit, Instant now)
    {
        _pump.Hold();
        var id = Peer.Outbox.SendAlone(type, payload, Peer.BeginTurn(now, _pump), reachLimit);
        _pump.Release(now);
        return id;
    }

    private Instant EarliestDeadline() =>
        Instant.EarliestOf(
            Peer.NextDeadline, Peer.PackDueAt, _table.NextDeadline, _role?.NextDeadline ?? Instant.Never, _lookups.NextDeadline);

    private void Dispatch(PeerSignal signal, PeerPart to, Instant now)
    {
        if ((to & PeerPart.Peer) != 0)
            Peer.Handle(signal, now, _pump);
        if ((to & PeerPart.Table) != 0)
            _table.Handle(signal, now, _pump);
        if ((to & PeerPart.Lookups) != 0)
            DispatchToLookups(signal, now);
        if (signal is RoleStarted)
            _role ??= CreateRole();
        if ((to & PeerPart.Role) != 0)
            _role?.Handle(signal, now, _pump);
    }

    /// <summary>A role that starts late has missed the signals about the table and the links.</summary>
    private SupernodeComponent CreateRole()
    {
        var role = new SupernodeComponent(Peer.Self, _settings, _random);
        role.Neighbours.Table = Peer.Neighbours.Table;
        foreach (var contact in Peer.Neighbours.Linked)
            role.Neighbours.OnLinkOpened(contact);

        return role;
    }

    private void DispatchToLookups(PeerSignal signal, Instant now)
    {
        switch (signal)
        {
            case LookupRequested request:
                _lookups.Start(new LookupComponent(Peer.Self.Id, request, _settings.Kademlia), now, _pump);
                break;
            case QueryAnswered response:
                if (!_lookups.TryHandle(response, now, _pump))
                    Peer.Counters.UnmatchedReplies++;
                break;
            default:
                _lookups.Handle(signal, now, _pump);
                break;
        }
    }

    /// <summary>Queues signals while a component runs, so that no component is re-entered, and dispatches them in order.</summary>
    private sealed class SignalPump : IPeerOutput
    {
        private const PeerPart Outside = PeerPart.Links | PeerPart.Application | PeerPart.Claims;
        private readonly LocalPeer _peer;
        private readonly IPeerOutput _host;
        private readonly Queue<PeerSignal> _signals;

        public SignalPump(LocalPeer peer, IPeerOutput host, Queue<PeerSignal> signals)
        {
            _signals = signals;
            _peer = peer;
            _host = host;
        }

        public void Send(Contact to, Frame frame) => _host.Send(to, frame);

        public void Signal(PeerSignal signal) => _signals.Enqueue(signal);

        public void Deliver(EnvelopeBody body, int hops) => _host.Deliver(body, hops);

        /// <summary>Whether a component is running, so that new signals have to wait.</summary>
        public bool IsHeld { get; private set; }

        /// <summary>Begins a call into a component. It also clears the cached deadline, which the call may change.</summary>
        public void Hold()
        {
            IsHeld = true;
            _peer._deadline = null;
        }

        /// <summary>Dispatches the queued signals and sends the packs that are due, with or without an earlier hold.</summary>
        public void Release(Instant now)
        {
            Run(now);
            while (_peer.Peer.PackDueAt <= now)
            {
                _peer.Peer.Outbox.SendPack(_peer.Peer.BeginTurn(now, this));
                Run(now);
            }

            IsHeld = false;
        }

        private void Run(Instant now)
        {
            Hold();
            while (_signals.TryDequeue(out var signal))
            {
                var addressees = PeerWiring.AddresseesOf(signal);
                _peer.Dispatch(signal, addressees, now);
                if ((addressees & Outside) != 0)
                    _host.Signal(signal);
            }
        }
    }
}
