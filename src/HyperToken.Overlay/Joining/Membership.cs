using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Joining;

/// <summary>
/// Joins a peer to its network and keeps its routing table filled. Joining fills the table from any contacts that respond, and is retried
/// until one does. Afterwards the table is refreshed regularly, and more often under churn. The application can request a maintenance
/// round, which pings every contact first. Only one of these activities runs at a time. Requests made meanwhile are queued, and each gets
/// its own report.
/// </summary>
internal sealed class Membership
{
    /// <summary>The number of failed attempts after which the application is notified. The peer keeps trying.</summary>
    private const int AttemptsToReport = 3;

    private readonly PeerId _self;
    private readonly PeerSettings _settings;
    private readonly RandomSource _random;
    private readonly LookupStarter _lookups;
    private readonly RefreshPace _pace;
    private IReadOnlyList<Contact> _bootstrapPeers = [];
    private TableFill? _fill;

    // Allocated on first use: most simulated peers have one bootstrap peer, and never meet another network.
    private SeedComparison? _comparison;
    private NetworkMerge? _merge;
    private IReadOnlyList<Contact> _comparedSeeds = [];
    private Activity _activity;
    private ProbesFinished? _probed;
    private Instant _refreshDue = Instant.Never;

    /// <summary>The earliest time for the next join attempt or refresh.</summary>
    private Instant _nextTry = Instant.Never;
    private int _attempts;
    private bool _hasLostContacts;
    private bool _isJoinDue;
    private bool _isJoinReported = true;
    private bool _isEnteringMesh;
    private bool _isRoundDue;
    private bool _isMergeDue;

    public Membership(PeerId self, PeerSettings settings, RandomSource random, LookupStarter lookups)
    {
        _self = self;
        _settings = settings;
        _random = random;
        _lookups = lookups;
        _pace = new RefreshPace(backsOff: settings.ConfiguredMaintenanceInterval is null);
    }

    /// <summary>What is running. A maintenance round has two steps: <c>Probing</c> pings, then <c>Round</c> fills the table.</summary>
    private enum Activity
    {
        None,
        Joining,
        Refresh,
        Merging,
        Probing,
        Round,
    }

    /// <summary>The bootstrap peers through which this peer joins its network.</summary>
    public IReadOnlyList<Contact> Seeds => _bootstrapPeers;

    /// <summary>Returns the time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline(PeerNeighbours neighbours) => Instant.Min(
        _isJoinDue || IsAlone(neighbours) || _refreshDue < _nextTry ? _nextTry : _refreshDue,
        _merge?.NextDeadline ?? Instant.Never);

    /// <summary>Merges the networks of the application's bootstrap peers, if they differ. A leaf does that too.</summary>
    public void CompareSeeds(IReadOnlyList<Contact> bootstrapPeers, Turn turn)
    {
        var earlier = _comparedSeeds;
        _comparedSeeds = bootstrapPeers;
        if (bootstrapPeers.Count + earlier.Count > 1 || turn.Neighbours is { Table.Count: > 0 } or { Role.Primary: not null })
            (_comparison ??= new SeedComparison(_self, _random, _lookups)).OnJoin(bootstrapPeers, earlier, turn);
    }

    /// <summary>Handles an <see cref="Introduction"/>.</summary>
    public void OnIntroduced(Contact stranger, Instant now) =>
        (_merge ??= new NetworkMerge(_settings.Kademlia.K, _random, _lookups)).OnIntroduced(stranger, now);

    public void Join(IReadOnlyList<Contact> bootstrapPeers, Turn turn)
    {
        _bootstrapPeers = bootstrapPeers;
        _attempts = 0;
        _isJoinDue = bootstrapPeers.Count > 0;
        _isJoinReported = !_isJoinDue;
        _nextTry = turn.Now + _settings.RejoinInterval;
        _refreshDue = turn.Now + Jittered(_settings.MaintenanceInterval);
        if (!_isJoinDue)
            ReportJoined(lookups: 0, queries: 0, turn);
        else if (_activity == Activity.None)
            Begin(Activity.Joining, turn);
    }

    /// <summary>
    /// Fills the table because the peer has turned from a leaf into a supernode. A <see cref="MeshEntered"/> signal follows.
    /// </summary>
    public void EnterMesh(IReadOnlyList<Contact> bootstrapPeers, Turn turn)
    {
        _isEnteringMesh = true;
        Join(bootstrapPeers, turn);
    }

    /// <summary>Stops maintaining the table because the peer has turned from a supernode into a leaf.</summary>
    public void LeaveMesh()
    {
        _bootstrapPeers = [];
        _isEnteringMesh = false;
        _isJoinDue = false;
        _isMergeDue = false;
        _isJoinReported = true;
        _nextTry = _refreshDue = Instant.Never;
    }

    /// <summary>Runs a maintenance round: pings every contact, then fills the parts of the table that have too few contacts.</summary>
    public void Maintain(IPeerOutput output)
    {
        if (_activity == Activity.None)
            BeginRound(output);
        else
            _isRoundDue = true;
    }

    public void Handle(PeerSignal signal, Turn turn)
    {
        switch (signal)
        {
            case SnapshotPublished when IsAlone(turn.Neighbours) && _nextTry < turn.Now:
                _nextTry = turn.Now;
                break;
            case MeshWanted wanted:
                EnterMesh(wanted.Seeds, turn);
                break;
            case MeshUnwanted:
                LeaveMesh();
                break;
            // A peer that cannot be dialled may become a leaf before it has filled its table.
            case RolePublished { Snapshot: { Primary: not null } role } when !_isJoinReported && !_isEnteringMesh:
                _isJoinReported = true;
                turn.Signal(new JoinCompleted(role.Supernodes.Count, Lookups: 0, Queries: 0));
                break;
            case ProbesFinished probed when _activity == Activity.Probing:
                _probed = probed;
                Begin(Activity.Round, turn);
                break;
            case LookupCompleted completed when _fill is { } fill && _lookups.TryEndTableFill(completed.Number):
                fill.OnLookupCompleted(completed.Result);
                if (fill.HasPending)
                    Continue(turn);
                else
                    turn.Signal(new SettleTable(SettlePurpose.Maintenance));
                break;
            case LookupCompleted completed:
                _comparison?.OnLookupCompleted(completed, turn);
                if (_merge?.OnLookupCompleted(completed, turn) == true)
                    FillAfterMerge(turn);
                break;
            case TableSettled { Purpose: SettlePurpose.Maintenance }:
                Continue(turn);
                break;
            case TableRestarted:
                // The restart may have lost the request that the current activity is waiting for.
                if (_activity == Activity.Probing)
                    turn.Signal(ProbeAll.Instance);
                else if (_fill is { HasPending: false })
                    turn.Signal(new SettleTable(SettlePurpose.Maintenance));
                break;
            // An added contact counts too: it may be the first peer of another network that nobody has introduced.
            case ContactAdded or ContactEvicted:
                _pace.OnChange();
                _hasLostContacts |= signal is ContactEvicted;
                break;
            case ContactOverSubnetLimit:
                _lookups.Counters.ContactsCrowded++;
                break;
            case NeighboursWanted:
                _lookups.Start(LookupPurpose.Maintenance, _self, _settings.Kademlia.K, turn.Neighbours, turn.Output);
                break;
            case BucketStale stale:
                var target = Distance.InBucket(stale.Bucket, subPrefix: 0, subPrefixBits: 0, _random).From(_self);
                _lookups.Start(LookupPurpose.Maintenance, target, _settings.Kademlia.RefreshWidth, turn.Neighbours, turn.Output);
                break;
        }
    }

    public void Advance(Turn turn)
    {
        _merge?.Advance(turn);
        if (turn.Now < _nextTry)
            return;

        _nextTry = turn.Now + _settings.RejoinInterval;
        if (_activity != Activity.None)
            return;

        if (_isJoinDue || IsAlone(turn.Neighbours))
        {
            Begin(Activity.Joining, turn);
        }
        else if (_refreshDue <= turn.Now)
        {
            _refreshDue = turn.Now + Jittered(_settings.MaintenanceInterval);
            PingBootstrapPeers(turn);
            if (_pace.EndInterval(turn.Neighbours.Table.Count))
                Begin(Activity.Refresh, turn);
        }
    }

    private bool IsAlone(PeerNeighbours neighbours) => neighbours.Table.Count == 0 && _bootstrapPeers.Count > 0;

    /// <summary>
    /// Pings bootstrap peers that are not in the table. A peer keeps doing so after it has joined, because these pings reconnect
    /// the halves of a network after a partition.
    /// </summary>
    private void PingBootstrapPeers(Turn turn)
    {
        foreach (var bootstrapPeer in _bootstrapPeers)
        {
            if (!turn.Neighbours.Table.Contains(bootstrapPeer.Id))
                turn.Send(bootstrapPeer, PingFrame.Untracked);
        }
    }

    /// <summary>Adds up to a quarter to an interval, so that peers that started together do not stay synchronised.</summary>
    private TimeSpan Jittered(TimeSpan interval) => interval + (_random.Next(256) * (interval / 1024));

    private void Begin(Activity activity, Turn turn)
    {
        _activity = activity;
        _fill = new TableFill(_self, _settings.Kademlia, _random) { HasFailures = _hasLostContacts };
        _hasLostContacts = false;
        Continue(turn);
    }

    /// <summary>Fills the farther buckets as a join does, so that the other network's peers there learn of this one too.</summary>
    private void FillAfterMerge(Turn turn)
    {
        _isMergeDue = _activity != Activity.None;
        if (!_isMergeDue)
            Begin(Activity.Merging, turn);
    }

    private void BeginRound(IPeerOutput output)
    {
        _activity = Activity.Probing;
        _isRoundDue = false;
        output.Signal(ProbeAll.Instance);
    }

    private void Continue(Turn turn)
    {
        if (_fill is not { } fill)
            return;

        // A regular refresh is not urgent, so it looks up one sparse part of a bucket at a time.
        var parallelism = _activity == Activity.Refresh ? 1 : _settings.RefreshParallelism;
        while (fill.Next(turn.Neighbours.Table, parallelism) is { } next)
        {
            if (next.Bucket >= 0)
                turn.Signal(new BucketTouched(next.Bucket));

            // A negative bucket means the lookup of this peer's own id. A peer with few contacts sends it to its bootstrap peers too.
            var extra = next.Bucket < 0 && turn.Neighbours.Table.Count < _settings.Kademlia.K ? _bootstrapPeers : [];
            var isRoutine = next.Bucket < 0 && _activity == Activity.Refresh && extra.Count == 0;
            _lookups.StartTableFill(next.Target, next.Width, turn.Neighbours.Table, extra, turn.Output, isRoutine);
        }

        if (fill.IsDone)
            Finish(fill, turn);
    }

    private void Finish(TableFill fill, Turn turn)
    {
        var activity = _activity;
        _activity = Activity.None;
        _fill = null;
        if (fill.HasFailures)
            _pace.OnFailures();

        if (activity == Activity.Joining)
            OnJoinAttemptEnded(fill, turn);
        else if (activity == Activity.Round)
            turn.Signal(new MaintenanceCompleted(_probed?.Pinged ?? 0, _probed?.Failed ?? 0, fill.Lookups, fill.Queries));

        // A failed attempt to join is repeated after a pause, not immediately.
        if (_isJoinDue && activity != Activity.Joining)
            Begin(Activity.Joining, turn);
        else if (_isRoundDue)
            BeginRound(turn.Output);
        else if (_isMergeDue)
            FillAfterMerge(turn);
    }

    private void OnJoinAttemptEnded(TableFill fill, Turn turn)
    {
        // If most contacts were silent, the network or this machine is overloaded, and a later attempt will do better. After a few
        // attempts, any response is enough.
        _attempts++;
        _isJoinDue = !fill.IsReliable && !(fill.WasAnswered && _attempts >= AttemptsToReport);
        if (_isJoinDue && _nextTry < turn.Now)
            _nextTry = turn.Now + _settings.RejoinInterval;

        if (_isJoinReported || (_isJoinDue && _attempts < AttemptsToReport))
            return;

        _isJoinReported = true;
        ReportJoined(fill.Lookups, fill.Queries, turn);
    }

    private void ReportJoined(int lookups, int queries, Turn turn)
    {
        turn.Signal(_isEnteringMesh ? MeshEntered.Instance : new JoinCompleted(turn.Neighbours.Table.Count, lookups, queries));
        _isEnteringMesh = false;
    }
}
