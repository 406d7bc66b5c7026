using System.Diagnostics;
using HyperToken.Overlay;
using HyperToken.Overlay.Supernode;
using HyperToken.Simulation.Channels;
using HyperToken.Simulation.Claims;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Measures;
using HyperToken.Simulation.Network;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Peers;
using HyperToken.Simulation.Results;
using HyperToken.Simulation.Validation;
using HyperToken.Simulation.Warm;

namespace HyperToken.Simulation.Runs;

/// <summary>Runs the phases of a simulation in order.</summary>
internal sealed class SimulationRun
{
    private static readonly TimeSpan BuildTimeout = TimeSpan.FromHours(6);
    private static readonly TimeSpan RoleTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan TaskTimeout = TimeSpan.FromMinutes(10);

    /// <summary>The time in which the last peer behind NAT becomes a leaf, and the leaves spread.</summary>
    private static readonly TimeSpan TimeToBecomeLeaves = TimeSpan.FromSeconds(60);

    /// <summary>The time in which the last peer opens the links that its trees need.</summary>
    private static readonly TimeSpan TimeToOpenTreeLinks = TimeSpan.FromSeconds(3);

    private readonly SimulationOptions _options;
    private readonly SimulationWorld _world;
    private readonly RandomSource _random;
    private readonly ProgressMeter _progress;
    private readonly CancellationToken _stop;
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly ChurnSchedule? _churn;
    private readonly Lazy<Func<SimulationOptions, SimulationWorld>> _copier;
    private Instant[]? _crashTimes;
    private ClaimPhase? _claims;
    private ChannelPhase? _channels;
    private TimeSpan _buildTime, _buildTimeOfOriginal;

    public SimulationRun(SimulationOptions options, IProgress<SimulationProgress>? progress, CancellationToken stop)
        : this(() => new SimulationWorld(options), progress, stop)
    {
    }

    private SimulationRun(Func<SimulationWorld> makeWorld, IProgress<SimulationProgress>? progress, CancellationToken stop)
    {
        _world = makeWorld();
        _options = _world.Options;
        _random = new RandomSource(_options.Seed ^ StatelessRandom.Salt("run"));
        _progress = new ProgressMeter(_world, _clock, progress);
        _stop = stop;
        _churn = ChurnSchedule.Of(_options);
        _copier = new(_world.Copier);
    }

    /// <summary>The simulated network, for tests and the fault search.</summary>
    public SimulationWorld World => _world;

    /// <summary>The number of events in the broadcast phase, and the bytes that the whole process allocated during it.</summary>
    public (long Events, long AllocatedBytes) BroadcastCost { get; private set; }

    public Instant FirstBroadcastAt { get; private set; } = Instant.Never;

    /// <summary>The latest end of the broadcast phase, which is also the end of the churn.</summary>
    public Instant LatestEnd { get; private set; } = Instant.Never;

    public SimulationResult Run()
    {
        Build();
        return Measure();
    }

    /// <summary>Returns a run that continues from a copy of this run's network. Call this directly after the build.</summary>
    public SimulationRun CopyFor(SimulationOptions options, IProgress<SimulationProgress>? progress, CancellationToken stop) =>
        new(() => _copier.Value(options), progress, stop) { _buildTimeOfOriginal = _buildTime };

    /// <summary>Runs the phases that follow <see cref="Build"/>.</summary>
    public SimulationResult Measure()
    {
        JoinChannels();
        if (_options.Silence is { } silence)
            PassSilence(silence);
        if (_options is { EffectiveCrashShare: > 0, CrashBefore: true, Silence: not null })
            CrashNow(ChooseVictims());
        if (_options.Stale > 0)
            CrashNow(ChooseVictims(_world.Alive, _options.Stale));
        LookUp();
        if (_options.Sends > 0 && !_stop.IsCancellationRequested)
            Probe(_options.Sends, counts: 0);
        if (_options is { EffectiveCrashShare: > 0, CrashBefore: true, Silence: null })
            CrashNow(ChooseVictims());
        Settle();
        Claim();
        Broadcast();
        return ResultBuilder.Build(_world, _buildTimeOfOriginal + _clock.Elapsed, isPartial: _stop.IsCancellationRequested);
    }

    public void Build()
    {
        if (_options.EffectiveBuild == NetworkBuild.Warm)
            WarmBuild.Run(_world, _progress, _stop);
        else
            BuildByProtocol();

        if (_options.DialCost)
            Idle(TimeToOpenTreeLinks);

        _buildTime = _clock.Elapsed;
    }

    /// <summary>Lets time pass in which no peer publishes or asks for anything.</summary>
    public void Idle(TimeSpan time) => RunTasks(SimulationPhase.Settling, time, () => 0, total: 1);

    /// <summary>Lets the members of channels join, unless they have.</summary>
    public void JoinChannels()
    {
        if (_options.Channels is null || _channels is not null)
            return;

        _channels = new ChannelPhase(_world, Idle);
        _channels.Join();
    }

    private void PassSilence(TimeSpan silence)
    {
        if (_channels is null)
            Idle(silence);
        else
            _channels.MeasureUpkeep(silence);
    }

    private void BuildByProtocol()
    {
        ProtocolBuild.Schedule(_world);
        RunTasks(
            SimulationPhase.Building,
            BuildTimeout,
            () => _world.Peers.Count(peer => peer.IsUp && peer.PendingOperations == 0),
            _options.Peers);
        if (_options.Nat > 0)
            Idle(TimeToBecomeLeaves);
        if (Topologies.HasRoles(_options.Topology))
            SettleRoles();
        if (_options.Holes > 0 && !_stop.IsCancellationRequested)
            PunchHoles();
    }

    /// <summary>
    /// Waits until no peer has changed its role for some time, and leaves have had time to publish the records that name their supernodes.
    /// </summary>
    private void SettleRoles()
    {
        var stablePeriod = 5 * _world.Settings.Supernode.EvaluationInterval;
        var leavesPublishRecords = _options.Topology == Topology.Hybrid;
        RunTasks(SimulationPhase.Settling, RoleTimeout, () => _world.Peers.Count(peer => peer.IsUp && IsStable(peer)), _options.Peers);

        bool IsStable(SimulatedPeer peer) =>
            _world.Loop.Now - peer.RoleChangedAt >= stablePeriod
            && (!leavesPublishRecords || _world.Loop.Now - peer.UpSince >= stablePeriod);
    }

    private void PunchHoles()
    {
        var now = _world.Loop.Now;
        RoutingTableHoles.Schedule(_world);
        _world.Loop.RunUntil(() => _world.Loop.Now > now);
    }

    private void LookUp()
    {
        if (_options.Lookups > 0 && !_stop.IsCancellationRequested)
            LookUp(_options.Lookups);
    }

    /// <summary>Runs random lookups among the given peers, or among all live ones, and checks their results.</summary>
    public void LookUp(int lookups, IEnumerable<SimulatedPeer>? among = null)
    {
        _world.Lookups = new LookupPhase(_world, among);
        _world.Lookups.Schedule(_world, lookups);
        RunTasks(SimulationPhase.LookingUp, TaskTimeout, () => (int)_world.Lookups.Completed(), lookups);
    }

    /// <summary>Sends direct messages and acknowledged broadcasts from random live peers, and waits for their outcomes.</summary>
    public void Probe(int sends, int counts)
    {
        var probes = _world.Probes = new Probes(_world);
        var total = probes.ScheduleSends(sends) + counts;
        probes.ScheduleCounts(counts);
        if (total > 0)
            RunTasks(SimulationPhase.LookingUp, BuildTimeout, () => probes.Ended, total);
    }

    private void Settle()
    {
        for (var round = 0; round < _options.Settle && !_stop.IsCancellationRequested; round++)
            Maintain();
    }

    /// <summary>Runs one maintenance round on every live peer.</summary>
    public void Maintain()
    {
        var alive = _world.Alive.ToArray();
        foreach (var peer in alive)
            _world.Commands.Add(
                peer.Index, _world.Loop.Now + TimeSpan.FromMicroseconds(_random.Next(1_000_000)), PeerCommand.Maintain.Instance);

        // Peers start within the first second. Until then, a peer without pending operations may simply not have started.
        var begun = _world.Loop.Now + TimeSpan.FromSeconds(1);
        RunTasks(
            SimulationPhase.Settling,
            TaskTimeout,
            () => _world.Loop.Now <= begun ? 0 : alive.Count(peer => peer.PendingOperations == 0),
            alive.Length);
    }

    private void Claim()
    {
        if (_options.Claims == 0 || _stop.IsCancellationRequested)
            return;

        _claims = new ClaimPhase(_world, _progress, _stop);
        _claims.Run(ScheduleChurn);
    }

    /// <summary>Searches for all claims again from random live peers.</summary>
    public void FindClaims() => _claims?.FindClaims();

    /// <summary>Schedules the churn of all live peers.</summary>
    private void ScheduleChurn(Instant start, Instant end)
    {
        if (_churn is not null)
            ScheduleChurn(_churn, _world.Alive.Select(peer => peer.Index).ToArray(), start, end);
    }

    private void Broadcast()
    {
        if (_options.Broadcasts == 0 || _stop.IsCancellationRequested)
            return;

        var start = _world.Loop.Now;
        var times = new BroadcastTimes(_options);
        var latestEnd = start + times.LatestEnd;
        FirstBroadcastAt = start;
        LatestEnd = latestEnd;
        if (!_options.JoinApart)
            _world.Links.Partition?.ScheduleRelativeTo(start);
        if (_world.Links.Sleep is { } sleep)
            ScheduleSleep(sleep, start);
        if (_options is { EffectiveCrashShare: > 0, CrashBefore: false })
            ScheduleCrashes(start);

        if (_options.Validators > 0 || _options.Junk is not null)
            StartValidators(start);

        var upAtStart = _world.Alive.Select(peer => peer.Index).ToArray();
        if (_churn is not null)
            ScheduleChurn(_churn, upAtStart, start, latestEnd);

        // A peer that will crash publishes nothing, because its message could be lost with it.
        var origins = Array.FindAll(upAtStart, index => SurvivesCrashes(index) && !_world.Peers[index].IsHostile);
        var isOver = _channels?.ScheduleBroadcasts(origins, start) ?? ScheduleBroadcasts(origins, start, times);
        var events = _world.Events;
        var allocated = GC.GetTotalAllocatedBytes();
        _world.Loop.RunUntil(() =>
        {
            _progress.Report(SimulationPhase.Broadcasting, Math.Min(1, (_world.Loop.Now - start) / (latestEnd - start)));
            return _stop.IsCancellationRequested || _world.Loop.Now >= latestEnd || isOver();
        });
        BroadcastCost = (_world.Events - events, GC.GetTotalAllocatedBytes() - allocated);
    }

    /// <summary>Returns a function that says whether the broadcasts are over.</summary>
    private Func<bool> ScheduleBroadcasts(int[] origins, Instant start, BroadcastTimes times)
    {
        _world.Deliveries = new DeliveryLog(_options.Peers, _options.AllBroadcasts);
        new BroadcastSchedule(_world, _churn, _random, start).Add(origins);
        return new EndOfBroadcasts(_world, start + times.EarliestEnd, start + times.LatestEnd).IsReached;
    }

    private void StartValidators(Instant start)
    {
        _world.Validators = new SimulatedValidators(_options, _world.Contacts, start);
        _world.Validation = new ValidationLog(_options.Peers);
        foreach (var peer in _world.Alive)
            peer.StartValidator();
    }

    private void ScheduleSleep(SleepSchedule sleep, Instant start)
    {
        sleep.ScheduleRelativeTo(start);
        foreach (var peer in _world.Alive.Where(peer => sleep.Includes(peer.Index)))
        {
            _world.Commands.Add(peer.Index, sleep.StartsAt, new PeerCommand.Sleep());
            _world.Commands.Add(peer.Index, sleep.EndsAt, new PeerCommand.Wake());
        }
    }

    private bool SurvivesCrashes(int peer) => _crashTimes is null || _crashTimes[peer] == Instant.Never;

    private void ScheduleCrashes(Instant start)
    {
        _crashTimes = new Instant[_options.Peers];
        Array.Fill(_crashTimes, Instant.Never);
        var window = _options.CrashWindow.To - _options.CrashWindow.From;
        foreach (var index in ChooseVictims())
        {
            _crashTimes[index] = start + _options.CrashWindow.From + (window / 1_000_000 * _random.Next(1_000_001));
            _world.SetCrashTime(index, _crashTimes[index]);
            _world.Commands.Add(index, _crashTimes[index], PeerCommand.Crash.Instance);
        }
    }

    /// <summary>Schedules the churn. Peers that crash permanently do not return.</summary>
    private void ScheduleChurn(ChurnSchedule churn, int[] upAtStart, Instant start, Instant end)
    {
        var dialable = Array.FindAll(upAtStart, index => _world.Firewalls?.IsBehindNat(index) != true);
        foreach (var index in upAtStart)
        {
            var gone = _crashTimes is null ? end : Instant.Min(end, _crashTimes[index]);
            var returns = 0;
            foreach (var absence in churn.AbsencesOf(index, start, gone))
            {
                _world.Commands.Add(index, absence.Leaves, PeerCommand.Crash.Instance);
                if (absence.Returns < gone)
                    _world.Commands.Add(
                        index, absence.Returns, new PeerCommand.Join(churn.BootstrapPeersOf(index, ++returns, dialable, _world.Contacts)));
            }
        }
    }

    private void CrashNow(int[] victims)
    {
        foreach (var index in victims)
        {
            _world.SetCrashTime(index, _world.Loop.Now);
            _world.Peers[index].TryProcess(
                new SimulatedEvent(_world.Loop.Now, index, SimulatedEvent.Simulator, 0, PeerCommand.Crash.Instance));
        }
    }

    /// <summary>Selects the peers that crash.</summary>
    private int[] ChooseVictims() => _options switch
    {
        { CrashRegion: true } => [.. _world.Alive.Select(peer => peer.Index).Where(index => _world.Links.Regions!.Of(index) == 0)],
        { CrashSupernodes: > 0 and var share } =>
            ChooseVictims(_world.Alive.Where(peer => peer.Local!.Role!.Role == PeerRole.Supernode), share),
        _ => ChooseVictims(_world.Alive, _options.Crash),
    };

    private int[] ChooseVictims(IEnumerable<SimulatedPeer> among, double share)
    {
        var drawn = among.Select(peer => peer.Index).ToArray();
        _random.Shuffle(drawn.AsSpan());

        // At least one peer survives. If the simulation was stopped during the build, there may be no peers at all.
        return drawn[..Math.Clamp((int)(share * drawn.Length), 0, Math.Max(0, drawn.Length - 1))];
    }

    /// <summary>Runs until all tasks are done. The time limit ends simulations of networks that cannot recover.</summary>
    private void RunTasks(SimulationPhase phase, TimeSpan limit, Func<int> done, int total)
    {
        var end = _world.Loop.Now + limit;
        var nextCheck = _world.Loop.Now;
        _world.Loop.RunUntil(() =>
        {
            if (_stop.IsCancellationRequested || _world.Loop.Now >= end)
                return true;
            if (_world.Loop.Now < nextCheck)
                return false;

            // Counting visits every peer, so do it only every 100 virtual milliseconds.
            nextCheck = _world.Loop.Now + TimeSpan.FromMilliseconds(100);
            var count = done();
            _progress.Report(phase, (double)count / total);
            return count >= total;
        });
    }
}
