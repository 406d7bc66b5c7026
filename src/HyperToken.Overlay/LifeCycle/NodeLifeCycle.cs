namespace HyperToken.Overlay.LifeCycle;

/// <summary>
/// The life cycle of a node that keeps state for others: joining, catching up, ready, draining, drained. The parts of the node report
/// their <see cref="Holding"/>s and <see cref="Condition"/>s. Readiness, the end of a drain and the operator's view all follow from those.
/// Every wait ends when copying stands still, and then says so. docs/explanation/life-cycle.md explains the rules. Instances are not
/// thread-safe.
/// </summary>
internal sealed class NodeLifeCycle
{
    /// <summary>How long a wait lasts without progress. It exceeds the time in which a holder that has crashed is replaced.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>For this long, a node that has fallen silent is expected back, from a stall, a partition or a restart.</summary>
    public static readonly TimeSpan PartitionTimeout = TimeSpan.FromMinutes(5);

    /// <summary>A longer pause between two calls of <see cref="NoteRunning"/> is a stall of this process.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(3);

    private static readonly Condition NotJoined =
        new(ConditionSource.Membership, "This node has not joined its cluster.", BlocksReadiness: true);

    private readonly Dictionary<ConditionSource, Condition> _reported = new() { [NotJoined.Source] = NotJoined };
    private readonly SortedList<KeptKind, Part> _parts = [];
    private readonly SortedList<string, DiskWatch> _disks = new(StringComparer.Ordinal);
    private bool _hasBeenReady;
    private Instant _successorsDueAt;
    private Instant _ranAt = Instant.Never;

    /// <summary>Whether the node has reached its network. Until then it cannot know its share.</summary>
    public bool HasJoined { get; private set; }

    /// <summary>Whether the parts have to hand their state over, and to take no more.</summary>
    public bool IsDraining { get; private set; }

    /// <summary>The other members of the node's cluster.</summary>
    public IReadOnlyList<Partner> Members { get; set; } = [];

    /// <summary>Gets a warning when the node stops waiting for a share that it does not hold.</summary>
    public Action<string>? GaveUp { private get; init; }

    /// <summary>Sentences that say why a node that passes its readiness probes may lack some of its share.</summary>
    public IEnumerable<string> Doubts => _parts.Values.Select(part => part.Holding.Doubt ?? part.GiveUpWarning).OfType<string>();

    public IEnumerable<Holding> Holdings => _parts.Values.Select(part => part.Holding);

    /// <summary>Returns how long a wait for a holding lasts without progress.</summary>
    public static TimeSpan PatienceFor(Holding holding) => holding.SilentNode is null ? Patience : PartitionTimeout;

    public void Watch(DiskWatch disk) => _disks[disk.Content] = disk;

    /// <summary>
    /// Call it about once a second while the node waits, before any other method. If this process has stalled, the others have had no
    /// chance to answer it, so that time does not count against them.
    /// </summary>
    public void NoteRunning(Instant now)
    {
        DiscountStall(now);
        _ranAt = now;
    }

    /// <summary>Call it before any other method if the caller is not regular, as a probe is not.</summary>
    public void DiscountStall(Instant now)
    {
        if (now <= _ranAt + LongestPause)
            return;

        var stall = now - _ranAt;
        foreach (var part in _parts.Values)
            part.ProgressAt += stall;
        if (_successorsDueAt > _ranAt)
            _successorsDueAt += stall;

        _ranAt = Instant.Never;
    }

    /// <summary>Records whether the node is a member of its cluster. A node without a cluster always is.</summary>
    public void SetJoined(bool hasJoined, Instant now) => Set(ConditionSource.Membership, hasJoined ? null : NotJoined, now);

    /// <summary>Replaces the condition that a part has reported. Null means that nothing is wrong with it.</summary>
    public void Set(ConditionSource source, Condition? condition, Instant now)
    {
        if (condition is null)
            _reported.Remove(source);
        else
            _reported[source] = condition;

        var hasJoined = Find(ConditionSource.Membership) is null && Find(ConditionSource.Bootstrap) is not { BlocksReadiness: true };
        if (hasJoined == HasJoined)
            return;

        HasJoined = hasJoined;
        RenewPatience(now);
        foreach (var part in _parts.Values)
            part.HasCaughtUp = false;
    }

    /// <summary>Returns the condition that a part has reported with <see cref="Set"/>, or null.</summary>
    public Condition? Find(ConditionSource source) => _reported.GetValueOrDefault(source);

    /// <summary>Begins or undoes a drain. Beginning again gives a drain that has failed a new try.</summary>
    public void SetDraining(bool isDraining, Instant now)
    {
        IsDraining = isDraining;
        RenewPatience(now);
    }

    /// <summary>Keeps a drain from failing for lack of successors, while the host dials the nodes that it has lost.</summary>
    public void ExpectSuccessors(TimeSpan within, Instant now) => _successorsDueAt = now + within;

    public void Update(Holding holding, Instant now)
    {
        if (!_parts.TryGetValue(holding.Kind, out var part))
        {
            part = new Part(holding, now);
            _parts.Add(holding.Kind, part);
        }

        part.Update(holding, now);
        EndCatchingUpIfDue(part, now);
    }

    /// <summary>Forgets a kind whose part has ended. Returns what the operator has to know about its state, if anything.</summary>
    public StopNotice? End(Holding last) =>
        StopNotice.Of(last.WithoutHistory(), hadSuccessors: _parts.Remove(last.Kind, out var part) && part.HasHadSuccessors);

    /// <summary>Lists all that is wrong with the node, in the order of <see cref="ConditionSource"/>.</summary>
    public Condition[] Conditions(Instant now)
    {
        List<Condition> all = [.. _reported.Values, .. _disks.Values.SelectMany(disk => disk.StateAt(now).Conditions())];
        if (!_hasBeenReady && HasJoined && CatchingUp(now) is not [] and var awaited)
            all.Add(new Condition(ConditionSource.Share, $"It is catching up: {LifeCycleText.OfCopying(awaited)}.", BlocksReadiness: true));

        all.AddRange(Doubts.Select(doubt => new Condition(ConditionSource.Share, doubt, BlocksReadiness: false)));
        return [.. all.OrderBy(condition => condition.Source)];
    }

    /// <summary>Answers a readiness probe. Once the node has passed one, a share that it lacks no longer fails them.</summary>
    public Readiness Probe(Instant now)
    {
        var conditions = Conditions(now);
        if (Array.Find(conditions, condition => condition.BlocksReadiness) is { } obstacle)
            return new Readiness(obstacle, Warning: null);

        _hasBeenReady = true;
        string[] doubts = [.. conditions.Where(condition => condition.Source == ConditionSource.Share).Select(doubt => doubt.Text)];
        return new Readiness(Obstacle: null, doubts is [] ? null : string.Join(' ', doubts));
    }

    /// <summary>Returns how far the drain is that a stop waits for.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="kinds">The kinds, or none for all.</param>
    public DrainState DrainStateOf(Instant now, params KeptKind[] kinds) => StateOf(
        [.. Holdings.Where(holding => kinds is [] || kinds.Contains(holding.Kind)).Select(holding => holding.WithoutHistory())], now);

    public LifeCycleReport Report(Instant now)
    {
        var drain = IsDraining ? StateOf([.. Holdings], now) : null;
        var stage = drain is not null ? (drain.Outcome == DrainOutcome.Done ? LifeStage.Drained : LifeStage.Draining)
            : _hasBeenReady ? LifeStage.Ready
            : !HasJoined ? LifeStage.Joining
            : CatchingUp(now) is [] ? LifeStage.Ready
            : LifeStage.CatchingUp;
        DiskState[] disks = [.. _disks.Values.Select(disk => disk.StateAt(now))];
        var isFailing = stage == LifeStage.Ready && Array.Exists(disks, disk => disk.IsFailing);
        return new LifeCycleReport(isFailing ? LifeStage.Failing : stage, [.. Holdings])
        {
            Disks = disks,
            Members = Members,
            Doubts = [.. Doubts],
            Conditions = Conditions(now),
            Failure = drain?.Outcome == DrainOutcome.Failed ? drain.Detail : null,
        };
    }

    private void RenewPatience(Instant now)
    {
        foreach (var part in _parts.Values)
            part.ProgressAt = now;
    }

    private Holding[] CatchingUp(Instant now)
    {
        foreach (var part in _parts.Values)
            EndCatchingUpIfDue(part, now);

        return [.. _parts.Values.Where(part => !part.HasCaughtUp).Select(part => part.Holding)];
    }

    private void EndCatchingUpIfDue(Part part, Instant now)
    {
        if (part.HasCaughtUp || !HasJoined || !(part.Holding.IsSettled || part.IsStalled(now)))
            return;

        part.HasCaughtUp = true;
        if (part.Holding.IsSettled || IsDraining)
            return;

        part.GiveUpWarning = $"It has stopped waiting for its share, because {LifeCycleText.OfStall(part.Holding)}. "
            + "Stop no node until 'hypertoken status' allows it.";
        GaveUp?.Invoke(part.GiveUpWarning);
    }

    private DrainState StateOf(Holding[] holdings, Instant now)
    {
        var states = Array.ConvertAll(holdings, holding => StateOf(holding, now));
        if (Array.Exists(states, state => state.Outcome == DrainOutcome.Running))
            return new DrainState(DrainOutcome.Running, LifeCycleText.OfCopying(holdings));

        var failures = Array.FindAll(states, state => state.Outcome == DrainOutcome.Failed);
        return failures is [] ? DrainState.Done : new(DrainOutcome.Failed, string.Join("; ", failures.Select(each => each.Detail)));
    }

    private DrainState StateOf(Holding holding, Instant now)
    {
        var isKnown = holding is { IsDraining: true, IsCounting: false };
        if (isKnown && holding is { Missing: > 0, Successors: Successors.None })
        {
            return now < _successorsDueAt
                ? Running()
                : Failed(holding.Obstacle ?? $"no other node stays that could take {LifeCycleText.Count(holding.Missing, holding.Kind)}");
        }

        if (isKnown && holding is { Missing: 0, PagesToMove: 0 })
        {
            return holding is { Path: not null, Successors: Successors.InMemory }
                ? Failed($"the nodes that stay would keep its {LifeCycleText.Plural(holding.Kind)} only in memory")
                : DrainState.Done;
        }

        return _parts[holding.Kind].IsStalled(now) ? Failed(LifeCycleText.OfStall(holding)) : Running();

        static DrainState Running() => new(DrainOutcome.Running, Detail: "");

        static DrainState Failed(string why) => new(DrainOutcome.Failed, why);
    }

    /// <summary>One kind of state, and what its reports have shown over time.</summary>
    private sealed class Part(Holding first, Instant since)
    {
        public Holding Holding { get; private set; } = first;

        public Instant ProgressAt { get; set; } = since;

        public bool HasCaughtUp { get; set; }

        public bool HasHadSuccessors { get; private set; }

        /// <summary>Set if catching up has ended at the time-out, until the missing copies are made after all.</summary>
        public string? GiveUpWarning { get; set; }

        public bool IsStalled(Instant now) => now >= ProgressAt + PatienceFor(Holding);

        public void Update(Holding next, Instant now)
        {
            var hasFoundSuccessors = Holding is { IsDraining: true, Successors: Successors.None } && next.Successors != Successors.None;
            var hasSilenceEnded = Holding.SilentNode is not null && next.SilentNode is null;

            // A wait begins anew when there is something to wait for again, as after the crash of a successor.
            if (Holding.IsSettled || next.IsDraining != Holding.IsDraining || next.Missing < Holding.Missing
                || next.PagesToMove < Holding.PagesToMove || next.Progress > Holding.Progress || hasFoundSuccessors || hasSilenceEnded)
                ProgressAt = now;
            if (next.IsSettled)
                GiveUpWarning = null;

            HasHadSuccessors |= next.Successors != Successors.None;
            Holding = next;
        }
    }
}

/// <summary>How far a drain is.</summary>
/// <param name="Outcome">Whether it has ended, and how.</param>
/// <param name="Detail">A clause that says what is left while it runs, or why it has failed.</param>
internal sealed record DrainState(DrainOutcome Outcome, string Detail)
{
    public static readonly DrainState Done = new(DrainOutcome.Done, Detail: "");
}

internal enum DrainOutcome
{
    Running,

    /// <summary>The nodes that stay have everything, so this node's disk may be deleted.</summary>
    Done,

    /// <summary>Waiting longer would not help. The parts keep trying, so it may still succeed.</summary>
    Failed,
}
