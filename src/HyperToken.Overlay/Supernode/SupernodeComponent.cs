using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;

namespace HyperToken.Overlay.Supernode;

/// <summary>
/// The role of a peer in a network of supernodes and leaves (docs/explanation/supernodes.md). It manages the supernodes of a leaf, the
/// leaves of a supernode, and the change from one role to the other.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SupernodeComponent
{
    /// <summary>The number of supernodes from the routing table that a peer tries when it is restored as a leaf.</summary>
    private const int MaxFallbacks = 3;

    private readonly SupernodeSettings _settings;
    private readonly AutoSettings _auto;
    private readonly RandomSource _random;
    private readonly OwnRole _own;
    private readonly PeerNeighbours _neighbours;
    private readonly SupernodeDirectory _directory = new();
    private readonly HiddenPeers _hidden;
    private readonly LeafDuties _leaf;
    private readonly SupernodeDuties _supernode;
    private readonly ScoreMeter _meter;
    private readonly RoleDispatcher _dispatcher;
    private Instant _nextHeartbeat = Instant.Never;
    private Instant _nextEvaluation = Instant.Never;

    // After a change of strategy or a search for claims, unused links are not closed before this time.
    private Instant _linksStayUntil;

    // A peer that steps down accepts no leaves, so it gives that up if no supernode has accepted it by this time.
    private Instant _stepsDownUntil;
    private RoutingStrategy _strategy;
    private AutomaticStrategy? _automatic;

    /// <summary>Creates a leaf without contacts.</summary>
    /// <param name="self">The peer's own contact record. Its mode is changed to that of a leaf.</param>
    /// <param name="settings">Limits and intervals.</param>
    /// <param name="random">The peer's source of randomness.</param>
    internal SupernodeComponent(Contact self, PeerSettings settings, RandomSource random)
    {
        ArgumentNullException.ThrowIfNull(self);
        ArgumentNullException.ThrowIfNull(settings);
        _settings = settings.Supernode;
        _auto = settings.Auto;
        _random = random;
        _own = new OwnRole(self.Mode == ContactMode.Leaf ? self : self.With(ContactMode.Leaf));
        _neighbours = new PeerNeighbours(NeighbourSnapshot.Empty(self.Id, settings.Kademlia.K)) { Region = self.Region };
        _hidden = new HiddenPeers(_own);
        _leaf = new LeafDuties(_settings, _own, _neighbours, _directory, _hidden, random);
        _supernode = new SupernodeDuties(_settings, _own, _neighbours, _directory, _hidden, random);
        _meter = new ScoreMeter(_settings);
        _dispatcher = new RoleDispatcher(_own, _leaf, _supernode, _meter.Reliability);
    }

    /// <summary>The peer's own contact record.</summary>
    public Contact Self => _own.Self;

    /// <summary>The peer's role.</summary>
    public PeerRole Role => _own.Role;

    /// <summary>The peer's own score at the last evaluation, 0 to 1.</summary>
    public float Score => _own.Score;

    /// <summary>The estimated number of peers in the network, or 0 if it is unknown.</summary>
    public int EstimatedSize => _dispatcher.EstimatedSize;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    internal Instant NextDeadline => Instant.Min(
        Instant.Min(_nextHeartbeat, _nextEvaluation),
        Instant.Min(_leaf.NextDeadline, _automatic?.NextDeadline ?? Instant.Never));

    /// <summary>The contacts and links that this component knows.</summary>
    internal PeerNeighbours Neighbours => _neighbours;

    /// <summary>
    /// Whether the strategy has supernodes and leaves. Otherwise every peer acts as a supernode, and still accepts leaves from peers that
    /// have not changed their strategy yet.
    /// </summary>
    private bool HasRoles => StrategyPlans.HasRoles(_strategy);

    /// <summary>Processes a signal that <see cref="PeerWiring"/> addresses to the role.</summary>
    internal void Handle(PeerSignal signal, Instant now, IPeerOutput output)
    {
        ArgumentNullException.ThrowIfNull(output);
        var turn = new Turn(_neighbours, now, output);
        switch (signal)
        {
            case RoleFrameReceived received:
                _dispatcher.OnFrame(received.From, received.Frame, HasRoles, turn);
                break;
            case SnapshotPublished published:
                _neighbours.Table = published.Neighbours;
                break;
            case LinkOpened opened:
                _neighbours.OnLinkOpened(opened.Contact);
                _hidden.OnLinkOpened(opened);
                break;
            case LinkClosed closed:
                _neighbours.OnLinkClosed(closed.Contact.Id);
                _hidden.OnLinkClosed(closed.Contact.Id);
                if (closed.Lost)
                    _dispatcher.OnContactLost(closed.Contact, turn);
                break;
            case ContactSuspected suspected:
                _leaf.Supernodes.OnSuspected(suspected.Contact.Id, turn);
                break;
            case ContactDistrusted distrusted:
                _directory.Distrust(distrusted.Contact.Id, now);
                if (_leaf.Supernodes.Contains(distrusted.Contact.Id))
                    _dispatcher.OnContactLost(distrusted.Contact, turn);
                break;
            case SendFailed failed:
                _dispatcher.OnContactLost(failed.Contact, turn);
                break;
            case SendQueuesSampled sample:
                _meter.Add(sample);
                break;
            case RoleStarted started:
                Start(started, turn);
                break;
            case JoinCompleted:
                _automatic?.Begin(now);
                break;
            case StrategyWanted wanted:
                ResetAutomaticStrategy(wanted.Strategy, now);
                break;
            case StrategyChanged changed:
                _strategy = changed.To;
                _linksStayUntil = Instant.Max(_linksStayUntil, changed.LinksStayUntil);
                break;
            case LinksInUse inUse:
                _linksStayUntil = Instant.Max(_linksStayUntil, inUse.Until);
                break;
            case AddressFound found when found.Outdates(Self):
                _own.MoveTo(found.Address, output);
                break;
            case Loss.LossChanged loss:
                _leaf.Supernodes.IsLossy = loss.IsLossy;
                break;
            case ReachabilityInDoubt:
                _leaf.Supernodes.MayBeUndialable = true;
                break;
            case ReachabilityMeasured measured:
                _own.IsUndialable = measured.Reachability == OwnReachability.Leaf;
                _hidden.HasFailedDialBacks = measured.Reachability != OwnReachability.Dialable;
                _leaf.Supernodes.MayBeUndialable = _hidden.HasFailedDialBacks;
                if (_own.IsUndialable)
                    _directory.AddUnlessKnown(measured.Witnesses.Where(witness => witness.Mode == ContactMode.Server), now);
                break;
            case MeshEntered when _own.Phase == RolePhase.Entering:
                _supernode.Begin(turn);
                _leaf.End(_supernode.Announcement(), turn);
                break;
        }

        EndTurn(turn);
    }

    /// <summary>Does everything that is due.</summary>
    internal void Advance(Instant now, IPeerOutput output)
    {
        ArgumentNullException.ThrowIfNull(output);
        var turn = new Turn(_neighbours, now, output);
        foreach (var silent in _leaf.Supernodes.Advance(turn))
        {
            _meter.Reliability.Failed(now);
            _dispatcher.OnContactLost(silent, turn);
        }

        _leaf.Advance(turn);
        if (_automatic is { } automatic
            && automatic.NextDeadline <= now
            && automatic.Sample(_dispatcher.SizeOfNetwork(_strategy), _dispatcher.HasStablePeers, now) is { } chosen)
            output.Signal(new StrategyChosen(chosen.Strategy, chosen.NetworkSize));

        if (_nextEvaluation <= now)
        {
            _nextEvaluation = now + Jittered(_settings.EvaluationInterval);
            Evaluate(turn);
        }

        if (_nextHeartbeat <= now)
        {
            ScheduleHeartbeat(now);
            RunHeartbeatDuties(turn);
        }

        EndTurn(turn);
    }

    /// <summary>
    /// Restores the role after a crash of this component. A supernode continues with the leaves of its last snapshot, and the ones that
    /// have left meanwhile are removed as usual. A leaf returns to the supernodes it had. A candidate (a leaf that was being promoted)
    /// becomes a leaf again and gives up its routing table.
    /// </summary>
    /// <param name="last">The last published role and attachments.</param>
    /// <param name="table">The last published routing table.</param>
    /// <param name="strategy">The peer's current strategy.</param>
    /// <param name="isAutomatic">Whether the strategy follows the size of the network.</param>
    /// <param name="seeds">The bootstrap peers through which the peer has joined.</param>
    /// <param name="now">The current time.</param>
    /// <param name="output">Receives the resulting frames and signals.</param>
    internal void Restore(
        RoleSnapshot last,
        NeighbourSnapshot table,
        RoutingStrategy strategy,
        bool isAutomatic,
        IReadOnlyList<Contact> seeds,
        Instant now,
        IPeerOutput output)
    {
        ArgumentNullException.ThrowIfNull(last);
        ArgumentNullException.ThrowIfNull(table);
        ArgumentNullException.ThrowIfNull(output);
        var turn = new Turn(_neighbours, now, output);
        _neighbours.Table = table;
        if (!_own.IsUndialable && (last.Role == PeerRole.Supernode || _settings.IsPermanent || !StrategyPlans.HasRoles(strategy)))
            ResumeAsSupernode(last, strategy, seeds, turn);
        else
            BeginAsLeaf(last, strategy, seeds, turn);

        if (isAutomatic)
            ResetAutomaticStrategy(RoutingStrategy.Auto, now);

        Publish(output);
    }

    private void ResumeAsSupernode(RoleSnapshot last, RoutingStrategy strategy, IReadOnlyList<Contact> seeds, Turn turn)
    {
        if (last.Role == PeerRole.Supernode)
            _own.RestoreSupernodePhase();

        _supernode.Restore(last, turn.Now);
        Start(new RoleStarted(seeds, strategy, IsServer: true), turn);
    }

    private void BeginAsLeaf(RoleSnapshot last, RoutingStrategy strategy, IReadOnlyList<Contact> seeds, Turn turn)
    {
        var others = _neighbours.Table.Closest(Self.Id, MaxFallbacks);
        turn.Signal(new SelfChanged(Self));
        if (last.Role != PeerRole.Leaf)
            turn.Signal(new RoleChanged(PeerRole.Leaf));

        _leaf.BeginLeavingMesh(turn.Now);
        Contact[] known =
            [.. last.Supernodes.Concat(others).Concat(seeds).Where(contact => contact.Id != Self.Id).DistinctBy(contact => contact.Id)];
        Start(new RoleStarted(known, strategy, IsServer: false), turn);
    }

    private void Start(RoleStarted started, Turn turn)
    {
        _directory.BootstrapPeers = [.. started.Seeds.Where(seed => seed.Id != Self.Id)];
        var isFirstStart = _nextHeartbeat == Instant.Never;
        if (!isFirstStart && !started.IsServer)
        {
            JoinAgain(turn);
            return;
        }

        if (isFirstStart)
            _meter.StartedAt = turn.Now;

        _strategy = started.Strategy;
        if (started.Strategy == RoutingStrategy.Auto)
            _automatic = new AutomaticStrategy(_auto, RoutingStrategy.Naive);
        if (started.IsServer)
        {
            _leaf.OnJoinedAsSupernode();
            if (Role != PeerRole.Supernode)
                _own.Enter(RolePhase.Supernode, turn.Output);
            _own.SetMode(ContactMode.Server, turn.Output);
        }

        _nextEvaluation = turn.Now + Jittered(_settings.EvaluationInterval);
        _own.HasChanged = true;
        UpdateScore(turn.Now);
        RunHeartbeatDuties(turn);
        ScheduleHeartbeat(turn.Now);
    }

    /// <summary>Joins again through other bootstrap peers. The peer keeps its role and looks for the contacts it needs there.</summary>
    private void JoinAgain(Turn turn)
    {
        if (Role == PeerRole.Supernode)
        {
            turn.Signal(new MeshWanted(_directory.BootstrapPeers));
            turn.Signal(new JoinCompleted(_neighbours.Table.Count, Lookups: 0, Queries: 0));
        }
        else
        {
            _leaf.JoinAgain(turn);
        }
    }

    private void UpdateScore(Instant now)
    {
        _meter.Update(_own, _neighbours.Linked.Count, now);
        _leaf.Supernodes.OwnRating = (Score, _own.IsEligible);
    }

    private void Evaluate(Turn turn)
    {
        UpdateScore(turn.Now);
        if (_own.Phase != RolePhase.Supernode || !HasRoles)
            return;

        var shouldStepDown = _supernode.Evaluate(turn);
        if (shouldStepDown)
            BeginSteppingDown(turn);

        if (turn.Now >= _linksStayUntil)
            _supernode.CloseIdleLinks(turn);
    }

    private void ScheduleHeartbeat(Instant now)
    {
        _nextHeartbeat = now + Jittered(_settings.HeartbeatInterval);
        _directory.FreshSince = _nextHeartbeat - (SupernodeDirectory.FreshHeartbeats * _settings.HeartbeatInterval);
    }

    private void RunHeartbeatDuties(Turn turn)
    {
        if (_own.Phase == RolePhase.SteppingDown && turn.Now >= _stepsDownUntil)
            StaySupernode(turn.Output);
        if (Role == PeerRole.Supernode)
            _supernode.Heartbeat(turn);
        if (_own.Phase != RolePhase.Supernode)
            _leaf.SeekSupernodes(turn);
        else if (HasRoles)
            _supernode.InviteIfNearlyFull(turn);
        if (Role != PeerRole.Leaf)
            return;

        _leaf.LeaveMeshIfDue(turn);
        if (turn.Now >= _linksStayUntil)
            _leaf.CloseStrayLinks(turn.Output);
    }

    private void ResetAutomaticStrategy(RoutingStrategy wanted, Instant now)
    {
        _automatic = null;
        if (wanted != RoutingStrategy.Auto)
            return;

        _automatic = new AutomaticStrategy(_auto, _strategy);
        _automatic.Begin(now);
    }

    private void EndTurn(Turn turn)
    {
        var hasStarted = _nextHeartbeat != Instant.Never;
        if (hasStarted && _own.IsUndialable)
            BecomeLeaf(turn);
        else if (hasStarted && !HasRoles)
            BecomeServer(turn.Output);
        else
            _own.SetAddress(isWithheld: false, turn.Output);

        Publish(turn.Output);
        _leaf.ReportJoin(_supernode.Leaves, turn);
    }

    /// <summary>Takes the next step for a peer that cannot be dialled. It stays a server until a supernode has accepted it.</summary>
    private void BecomeLeaf(Turn turn)
    {
        if (_own.Phase == RolePhase.Supernode)
            BeginSteppingDown(turn);
        else if (_own.Phase == RolePhase.Leaf)
            _own.SetAddress(isWithheld: true, turn.Output);
    }

    private void BeginSteppingDown(Turn turn)
    {
        _stepsDownUntil = turn.Now + _settings.ElectionDelay;
        _own.Enter(RolePhase.SteppingDown, turn.Output);
        _leaf.SeekSupernodes(turn);
    }

    /// <summary>The next check or evaluation may try again.</summary>
    private void StaySupernode(IPeerOutput output)
    {
        _own.IsUndialable = false;
        _own.Enter(RolePhase.Supernode, output);
        _own.HasChanged = true;
        _leaf.Supernodes.DetachAll(output);
    }

    private void BecomeServer(IPeerOutput output)
    {
        if (_own.Phase == RolePhase.SteppingDown)
            StaySupernode(output);
        else if (_own.Phase is RolePhase.Leaf or RolePhase.Applying)
            _leaf.EnterMesh(output);
    }

    private void Publish(IPeerOutput output)
    {
        if (!_own.HasChanged)
            return;

        _own.HasChanged = false;
        var leaves = _supernode.Leaves;
        Contact[] primaries = [.. leaves.All.Where(leaf => leaf.IsPrimary).Select(leaf => leaf.Contact)];
        Contact[] standbys = [.. leaves.All.Where(leaf => !leaf.IsPrimary).Select(leaf => leaf.Contact)];
        output.Signal(new RolePublished(new RoleSnapshot(Role, _leaf.Supernodes.ToContacts(), primaries, standbys)
        {
            FormerPrimaryLeaves = [.. leaves.FormerPrimaries],
        }));
    }

    /// <summary>Adds up to 25 % of jitter to an interval, so that peers that started together do not stay synchronised.</summary>
    private TimeSpan Jittered(TimeSpan interval) => interval + (_random.Next(256) * (interval / 1024));
}
