using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Supernode;

/// <summary>
/// The role of a peer in a network of supernodes and leaves (docs/supernodes.md). It manages the supernodes of a leaf, the
/// leaves of a supernode, and the change from one role to the other.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class SupernodeComponent
{
    private readonly SupernodeSettings _settings;
    private readonly AutoSettings _auto;
    private readonly RandomSource _random;
    private readonly OwnRole _own;
    private readonly PeerNeighbours _neighbours;
    private readonly SupernodeDirectory _directory = new();
    private readonly LeafDuties _leaf;
    private readonly SupernodeDuties _supernode;
    private readonly ReliabilityMeter _reliability = new();
    private BandwidthMeter? _bandwidth;
    private Instant _startedAt;
    private Instant _nextHeartbeat = Instant.Never;
    private Instant _nextEvaluation = Instant.Never;
    private Instant _linksStayUntil;
    private RoutingStrategy _strategy;
    private AutomaticStrategy? _automatic;

    /// <summary>Creates a leaf that knows nobody.</summary>
    /// <param name="self">The peer's own contact record. Its mode is changed to that of a leaf.</param>
    /// <param name="settings">Limits and intervals.</param>
    /// <param name="random">The peer's source of randomness.</param>
    public SupernodeComponent(Contact self, PeerSettings settings, RandomSource random)
    {
        ArgumentNullException.ThrowIfNull(self);
        ArgumentNullException.ThrowIfNull(settings);
        _settings = settings.Supernode;
        _auto = settings.Auto;
        _random = random;
        _own = new OwnRole(self.Mode == ContactMode.Leaf ? self : self.In(ContactMode.Leaf));
        _neighbours = new PeerNeighbours(NeighbourSnapshot.Empty(self.Id, settings.Kademlia.K)) { Region = self.Region };
        _leaf = new LeafDuties(_settings, _own, _neighbours, _directory, random);
        _supernode = new SupernodeDuties(_settings, _own, _neighbours, _directory, random);
    }

    /// <summary>The peer's own contact record.</summary>
    public Contact Self => _own.Self;

    /// <summary>The peer's role.</summary>
    public PeerRole Role => _own.Role;

    /// <summary>The peer's own score at the last evaluation, 0 to 1.</summary>
    public float Score => _own.Score;

    /// <summary>The estimated number of peers in the network, or 0 if it is unknown.</summary>
    public int EstimatedSize => Role == PeerRole.Supernode ? (int)_supernode.Census().Peers : _leaf.Supernodes.NetworkSize;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => Instant.Min(
        Instant.Min(_nextHeartbeat, _nextEvaluation),
        Instant.Min(_leaf.NextDeadline, _automatic?.NextDeadline ?? Instant.Never));

    /// <summary>The contacts and links that this component knows.</summary>
    internal PeerNeighbours Neighbours => _neighbours;

    /// <summary>Processes a signal that <see cref="PeerWiring"/> addresses to the role.</summary>
    public void Handle(PeerSignal signal, Instant now, IPeerOutput output)
    {
        ArgumentNullException.ThrowIfNull(output);
        var turn = new Turn(_neighbours, now, output);
        switch (signal)
        {
            case RoleFrameReceived received:
                OnFrame(received.From, received.Frame, turn);
                break;
            case SnapshotPublished published:
                _neighbours.Table = published.Neighbours;
                break;
            case LinkOpened opened:
                _neighbours.Opened(opened.Contact);
                break;
            case LinkClosed closed:
                _neighbours.Closed(closed.Contact.Id);
                if (closed.Lost)
                    Lost(closed.Contact, turn);
                break;
            case ContactSuspected suspected:
                _leaf.Supernodes.Suspected(suspected.Contact.Id, turn);
                break;
            case ContactDistrusted distrusted:
                _directory.Distrust(distrusted.Contact.Id, now);
                if (_leaf.Supernodes.Contains(distrusted.Contact.Id))
                    Lost(distrusted.Contact, turn);
                break;
            case SendFailed failed:
                Lost(failed.Contact, turn);
                break;
            case SendQueuesSampled sample:
                (_bandwidth ??= new BandwidthMeter()).Add(sample);
                break;
            case RoleStarted started:
                Start(started, turn);
                break;
            case JoinCompleted:
                _automatic?.Begin(now);
                break;
            case StrategyWanted wanted:
                Follow(wanted.Strategy, now);
                break;
            case StrategyChanged changed:
                Changed(changed, output);
                break;
            case MeshEntered when _own.Phase == RolePhase.Entering:
                _supernode.Begin(turn);
                _leaf.End(_supernode.Announcement(), turn);
                break;
        }

        Publish(output);
        _leaf.ReportJoin(_supernode.Leaves, turn);
    }

    /// <summary>Does everything that is due.</summary>
    public void Advance(Instant now, IPeerOutput output)
    {
        ArgumentNullException.ThrowIfNull(output);
        var turn = new Turn(_neighbours, now, output);
        foreach (var silent in _leaf.Supernodes.Advance(turn))
        {
            _reliability.Failed(now);
            Lost(silent, turn);
        }

        _leaf.Advance(turn);
        if (_automatic is { } automatic && automatic.NextDeadline <= now && automatic.Sample(SizeOfNetwork, HasStablePeers, now) is { } chosen)
            output.Signal(new StrategyChosen(chosen.Strategy, chosen.NetworkSize));

        if (_nextEvaluation <= now)
        {
            _nextEvaluation = now + Jittered(_settings.EvaluationInterval);
            Evaluate(turn);
        }

        if (_nextHeartbeat <= now)
        {
            ScheduleHeartbeat(now);
            SendHeartbeats(turn);
        }

        Publish(output);
        _leaf.ReportJoin(_supernode.Leaves, turn);
    }

    /// <summary>Computes the peer's own score from its measurements.</summary>
    private void Measure(Instant now)
    {
        var capacity = _bandwidth?.CapacityAt(now) ?? double.PositiveInfinity;
        var bandwidth = Math.Min(capacity, _settings.Bandwidth);
        _own.HasSlowLine = capacity < _settings.Minima.MinBandwidth;
        var stats = new NodeStats(now - _startedAt, bandwidth, _reliability.FailureRate(now), _neighbours.Linked.Count);
        _own.Score = (float)SupernodeScore.Of(stats, _settings.Minima);
        _own.IsEligible = Self.IsDialable && Score >= _settings.MinScore && SupernodeScore.MeetsMinima(stats, _settings.Minima);
        _leaf.Supernodes.Self = (Score, _own.IsEligible);
    }

    private void Evaluate(Turn turn)
    {
        Measure(turn.Now);
        if (_own.Phase != RolePhase.Supernode || !HasRoles)
            return;

        if (_supernode.Evaluate(turn))
        {
            _own.Enter(RolePhase.SteppingDown, turn.Output);
            _leaf.SeekSupernodes(turn);
        }

        if (turn.Now >= _linksStayUntil)
            _supernode.CloseIdleLinks(turn);
    }

    private void ScheduleHeartbeat(Instant now)
    {
        _nextHeartbeat = now + Jittered(_settings.HeartbeatInterval);
        _directory.FreshSince = _nextHeartbeat + (-SupernodeDirectory.FreshHeartbeats * _settings.HeartbeatInterval);
    }

    private void SendHeartbeats(Turn turn)
    {
        if (Role == PeerRole.Supernode)
            _supernode.Heartbeat(turn);
        if (_own.Phase != RolePhase.Supernode)
            _leaf.SeekSupernodes(turn);
        if (Role != PeerRole.Leaf)
            return;

        _leaf.LeaveMesh(turn);
        if (turn.Now >= _linksStayUntil)
            _leaf.CloseStrayLinks(turn.Output);
    }

    private void OnFrame(Contact from, Frame frame, Turn turn)
    {
        if (from.Id == Self.Id || !RoleFrames.IsPlausible(frame))
            return;

        // The contact's role may have changed since the link was opened.
        if (_neighbours.HasLink(from.Id) && _neighbours.Find(from.Id)?.Mode != from.Mode)
            _neighbours.Opened(from);

        switch (frame)
        {
            case RegisterFrame register when _own.Phase == RolePhase.Supernode:
                _supernode.Register(from, register, HasRoles, turn);
                break;
            case RegisterFrame register:
                _leaf.Refer(from, register, EstimatedSize, turn);
                break;
            case RegisteredFrame registered:
                _reliability.Succeeded(turn.Now);
                _leaf.OnRegistered(from, registered, turn);
                if (_own.Phase == RolePhase.SteppingDown && _leaf.Supernodes.HasPrimary)
                {
                    _supernode.StepDown(turn.Output);
                    _leaf.BeginLeaving(turn.Now);
                }

                break;
            case DetachFrame:
                _own.HasNews |= _supernode.Leaves.Remove(from.Id);
                break;
            case GoodbyeFrame:
                Lost(from, turn);
                break;
            case AnnounceFrame announce:
                _leaf.OnAnnounce(from, announce, turn);
                break;
            case InviteFrame invite when HasRoles:
                _leaf.OnInvite(from, invite, turn);
                break;
            case CandidateFrame:
                turn.Send(from, new ConfirmFrame(_own.Phase == RolePhase.Supernode && _supernode.Census().Shortage(_settings) > 0));
                break;
            case ConfirmFrame confirm:
                _leaf.OnConfirm(from, confirm, turn.Output);
                break;
        }
    }

    /// <summary>Forgets a contact that is gone.</summary>
    private void Lost(Contact contact, Turn turn)
    {
        _own.HasNews |= _supernode.Leaves.Remove(contact.Id);
        _leaf.Lost(contact, turn);
    }

    /// <summary>
    /// Whether the strategy has roles. Otherwise every peer is a server in all routing tables, and still accepts leaves from peers
    /// that have not changed their strategy yet.
    /// </summary>
    private bool HasRoles => StrategyPlans.HasRoles(_strategy);

    private bool HasStablePeers => Role == PeerRole.Supernode ? _supernode.HasStablePeers : _leaf.Supernodes.HasPrimary;

    private SizeSample SizeOfNetwork => Role == PeerRole.Supernode
        ? _supernode.SizeOfNetwork(isMesh: _strategy == RoutingStrategy.Naive)
        : new SizeSample(_leaf.Supernodes.NetworkSize, IsExact: false);

    private void Follow(RoutingStrategy wanted, Instant now)
    {
        _automatic = null;
        if (wanted != RoutingStrategy.Auto)
            return;

        _automatic = new AutomaticStrategy(_auto, _strategy);
        _automatic.Begin(now);
    }

    private void Changed(StrategyChanged changed, IPeerOutput output)
    {
        _strategy = changed.To;
        _linksStayUntil = changed.LinksStayUntil;
        if (HasRoles)
            return;

        if (_own.Phase == RolePhase.SteppingDown)
            _own.Enter(RolePhase.Supernode, output);
        else if (_own.Phase is RolePhase.Leaf or RolePhase.Applying)
            _leaf.EnterMesh(output);
    }

    private void Publish(IPeerOutput output)
    {
        if (!_own.HasNews)
            return;

        _own.HasNews = false;
        output.Signal(new RolePublished(new RoleSnapshot(
            Role,
            _leaf.Supernodes.ToContacts(),
            [.. _supernode.Leaves.All.Where(leaf => leaf.IsPrimary).Select(leaf => leaf.Contact)],
            [.. _supernode.Leaves.All.Where(leaf => !leaf.IsPrimary).Select(leaf => leaf.Contact)])));
    }

    /// <summary>Adds up to a quarter to an interval, so that peers that started together do not stay synchronised.</summary>
    private TimeSpan Jittered(TimeSpan interval) => interval + (_random.Next(256) * (interval / 1024));
}
