namespace HyperToken.Messaging.Handlers;

/// <summary>Decides which job starts next: the oldest whose retry delay is over, and whose key is free.</summary>
internal sealed class JobQueue
{
    /// <summary>Retries become ready only up to this number, because each needs its message in memory, and very many may be due.</summary>
    public const int MaxDueRetries = Log.DeliveryWindow.MaxOpen;

    public const int MaxDueBytes = 4 << 20;

    /// <summary>Otherwise a few jobs that keep timing out would take turns, and later jobs would never begin.</summary>
    private const int FailuresToLosePlace = 3;

    /// <summary>Most crashes are no message's fault. If one is, and its turn comes too late, the next crash restarts this time.</summary>
    private static readonly TimeSpan SuspicionTime = TimeSpan.FromMinutes(1);

    /// <summary>The subscription answers within milliseconds, unless its disk stalls.</summary>
    private static readonly TimeSpan MaxWaitForRetries = TimeSpan.FromSeconds(5);

    private static readonly Comparer<Job> ByDueTime =
        Comparer<Job>.Create(static (one, other) => (one.NotBefore.Micros, one.Order).CompareTo((other.NotBefore.Micros, other.Order)));

    private readonly CircuitBreaker _breaker = new();
    private readonly PriorityQueue<Job, long> _ready = new();
    private readonly SortedSet<Job> _awaitingRetry = new(ByDueTime);

    /// <summary>The jobs that have left <c>_awaitingRetry</c>, and are ready or wait for their messages.</summary>
    private readonly HashSet<Job> _dueRetries = [];
    private long _dueBytes;

    private readonly KeyQueue? _keys;
    private long _added;

    private Instant? _suspectsUntil;

    /// <summary>Whether an error has parked a job with a key since the last success.</summary>
    private bool _hasParkedWithKey;
    private Instant? _awaitsRetriesUntil;

    /// <param name="keepsKeyOrder">False at a group's member, because the dispatcher sends it only jobs whose keys are free.</param>
    public JobQueue(bool keepsKeyOrder) => _keys = keepsKeyOrder ? new KeyQueue(Release) : null;

    /// <summary>Whether probes are the newest jobs, which lie beyond a run of bad messages. Only a group may reorder so.</summary>
    public bool ProbesNewest { get; init; }

    /// <summary>Asks the log for the message of an unloaded job. <see cref="OnLoaded"/> follows, unless the job is finished.</summary>
    public Action<Job>? RequestMessage { get; init; }

    public Instant NextDeadline =>
        Instant.EarliestOf(NextRetryAt, _breaker.PausedUntil ?? Instant.Never, _awaitsRetriesUntil ?? Instant.Never);

    public bool HasReady => _ready.Count > 0 && _breaker.PausedUntil is null && _awaitsRetriesUntil is null;

    private Instant NextRetryAt =>
        _dueRetries.Count < MaxDueRetries && _dueBytes < MaxDueBytes && _awaitingRetry.Min is { } next ? next.NotBefore : Instant.Never;

    public void Add(Job job)
    {
        if (job.IsToUnload)
            job.Unload();

        job.Order = ++_added;
        if (_keys is null)
            Release(job);
        else
            _keys.Add(job);
    }

    /// <summary>Releases the jobs whose retry delay is over.</summary>
    public void Advance(Instant now)
    {
        _breaker.Advance(now);
        if (_awaitsRetriesUntil <= now)
            _awaitsRetriesUntil = null;

        while (NextRetryAt <= now)
        {
            var job = _awaitingRetry.Min!;
            _awaitingRetry.Remove(job);
            _dueRetries.Add(job);
            _dueBytes += job.BytesInLog ?? 0;
            job.Order = job.Failures < FailuresToLosePlace ? job.Order : ++_added;
            if (job.IsUnloaded)
                RequestMessage!(job);
            else
                MakeReady(job);
        }
    }

    public bool AwaitsMessageOf(Job job) => job.IsUnloaded && _dueRetries.Contains(job);

    /// <summary>Releases a job that has got its message back.</summary>
    public void OnLoaded(Job job)
    {
        if (!AwaitsMessageOf(job))
            return;

        job.IsUnloaded = false;
        MakeReady(job);
    }

    /// <summary>Returns the next job, or null. The job blocks later jobs with the same key until it is finished.</summary>
    public Job? Take(Instant now)
    {
        if (!HasReady)
            return null;

        var job = _breaker.IsOpen ? TakeProbe(now) : _ready.Dequeue();
        job.State = JobState.Taken;
        RemoveDue(job);
        return job;
    }

    /// <summary>Records the outcome of an attempt, and returns it with the additions that the subscription needs.</summary>
    public Outcome Judge(Job job, Outcome outcome, Instant now)
    {
        _breaker.OnOutcome(job, outcome);
        job.IsToUnload = job.BytesInLog is not null && outcome.Kind == OutcomeKind.Failed && outcome.RetryDelay > Job.MaxLoadedDelay;
        if (outcome.IsError)
        {
            _hasParkedWithKey |= outcome.Kind == OutcomeKind.Parked && job.OrderingKey is not null;
            return outcome with { IsSlowedDown = _breaker.IsOpen };
        }

        var mayEndOutage = _hasParkedWithKey || job is { IsProbe: true, OrderingKey: not null };
        if (outcome.Kind != OutcomeKind.Confirmed || !mayEndOutage)
            return outcome;

        // The subscription may now retry parked messages, and the queued ones must not overtake those.
        _hasParkedWithKey = false;
        _awaitsRetriesUntil = now + MaxWaitForRetries;
        return outcome with { AwaitsRetries = true };
    }

    /// <summary>Moves the messages that the subscription has retried ahead of the waiting ones with their keys, and goes on.</summary>
    public void OnRetriesOffered(Instant now)
    {
        _awaitsRetriesUntil = null;
        Job[] released = [.. _ready.UnorderedItems.Select(each => each.Element), .. _dueRetries.Where(AwaitsMessageOf), .. _awaitingRetry];
        _ready.Clear();
        _awaitingRetry.Clear();
        _dueRetries.Clear();
        _dueBytes = 0;
        _keys!.Sort(released);
        Advance(now);
    }

    public bool NeedsSingleRun(Job job, Instant now)
    {
        if (job.Suspicion == Suspicion.WasInFlight && now >= (_suspectsUntil ??= now + SuspicionTime))
            job.Suspicion = Suspicion.None;

        return job.Suspicion != Suspicion.None;
    }

    public void OnCrash() => _suspectsUntil = null;

    /// <summary>Requeues a taken job at its original position.</summary>
    public void PutBack(Job job, Instant notBefore)
    {
        if (job.State != JobState.Taken)
            return;
        if (job.IsToUnload)
            job.Unload();

        job.NotBefore = notBefore;
        Release(job);
    }

    /// <summary>Ends a job's retry delay.</summary>
    public void RetryNow(Job job)
    {
        var wasWaiting = _awaitingRetry.Remove(job);
        job.NotBefore = Instant.Zero;
        if (wasWaiting)
            _awaitingRetry.Add(job);
    }

    /// <summary>Removes a job, wherever it is, and lets the next one with its key begin.</summary>
    public void Finish(Job job)
    {
        var state = job.State;
        job.State = JobState.Finished;
        if (state == JobState.Ready)
            _ready.Remove(job, out _, out _);
        else if (state == JobState.AwaitingRetry)
            _awaitingRetry.Remove(job);

        RemoveDue(job);
        _keys?.OnFinished(job, state);
    }

    private Job TakeProbe(Instant now)
    {
        // Errors are forgotten in a restart, and failures are not.
        var probe = _ready.UnorderedItems
            .MinBy(each => (each.Element.Errors, each.Element.Failures, ProbesNewest ? -each.Priority : each.Priority)).Element;
        _ready.Remove(probe, out _, out _);
        _breaker.OnProbe(now);
        return probe;
    }

    private void Release(Job job)
    {
        if (job.NotBefore == Instant.Zero && !job.IsUnloaded)
        {
            MakeReady(job);
            return;
        }

        job.State = JobState.AwaitingRetry;
        _awaitingRetry.Add(job);
    }

    private void RemoveDue(Job job)
    {
        if (_dueRetries.Remove(job))
            _dueBytes -= job.BytesInLog ?? 0;
    }

    private void MakeReady(Job job)
    {
        job.State = JobState.Ready;
        _ready.Enqueue(job, job.Order);
    }
}
