namespace HyperToken.Messaging.Handlers;

/// <summary>Decides which job starts next: the oldest whose retry delay is over, and whose key is free.</summary>
internal sealed class JobQueue
{
    /// <summary>Otherwise a few jobs that keep timing out would take turns, and later jobs would never begin.</summary>
    private const int FailuresToLosePlace = 3;

    /// <summary>Most crashes are no message's fault. If one is, and its turn comes too late, the next crash restarts this time.</summary>
    private static readonly TimeSpan SuspicionTime = TimeSpan.FromMinutes(1);

    /// <summary>The subscription answers within milliseconds, unless its disk stalls.</summary>
    private static readonly TimeSpan MaxWaitForRetries = TimeSpan.FromSeconds(5);

    private readonly CircuitBreaker _breaker = new();
    private readonly PriorityQueue<Job, long> _ready = new();
    private readonly PriorityQueue<Job, Instant> _awaitingRetry = new();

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

    public Instant NextDeadline =>
        Instant.EarliestOf(NextRetryAt, _breaker.PausedUntil ?? Instant.Never, _awaitsRetriesUntil ?? Instant.Never);

    public bool HasReady => _ready.Count > 0 && _breaker.PausedUntil is null && _awaitsRetriesUntil is null;

    private Instant NextRetryAt => _awaitingRetry.TryPeek(out _, out var at) ? at : Instant.Never;

    public void Add(Job job)
    {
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
            var job = _awaitingRetry.Dequeue();
            job.Order = job.Failures < FailuresToLosePlace ? job.Order : ++_added;
            MakeReady(job);
        }
    }

    /// <summary>Returns the next job, or null. The job blocks later jobs with the same key until it is finished.</summary>
    public Job? Take(Instant now)
    {
        if (!HasReady)
            return null;

        var job = _breaker.IsOpen ? TakeProbe(now) : _ready.Dequeue();
        job.State = JobState.Taken;
        return job;
    }

    /// <summary>Records the outcome of an attempt, and returns it with the additions that the subscription needs.</summary>
    public Outcome Judge(Job job, Outcome outcome, Instant now)
    {
        _breaker.OnOutcome(job, outcome);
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
        Job[] released =
            [.. _ready.UnorderedItems.Select(each => each.Element), .. _awaitingRetry.UnorderedItems.Select(each => each.Element)];
        _ready.Clear();
        _awaitingRetry.Clear();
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

        job.NotBefore = notBefore;
        Release(job);
    }

    /// <summary>Ends a job's retry delay.</summary>
    public void RetryNow(Job job)
    {
        job.NotBefore = Instant.Zero;
        if (job.State == JobState.AwaitingRetry && _awaitingRetry.Remove(job, out _, out _))
            MakeReady(job);
    }

    /// <summary>Removes a job, wherever it is, and lets the next one with its key begin.</summary>
    public void Finish(Job job)
    {
        var state = job.State;
        job.State = JobState.Finished;
        if (state == JobState.Ready)
            _ready.Remove(job, out _, out _);
        else if (state == JobState.AwaitingRetry)
            _awaitingRetry.Remove(job, out _, out _);

        _keys?.OnFinished(job, state);
    }

    private Job TakeProbe(Instant now)
    {
        var probe = _ready.UnorderedItems.MinBy(each => (each.Element.Errors, ProbesNewest ? -each.Priority : each.Priority)).Element;
        _ready.Remove(probe, out _, out _);
        _breaker.OnProbe(now);
        return probe;
    }

    private void Release(Job job)
    {
        if (job.NotBefore == Instant.Zero)
        {
            MakeReady(job);
            return;
        }

        job.State = JobState.AwaitingRetry;
        _awaitingRetry.Enqueue(job, job.NotBefore);
    }

    private void MakeReady(Job job)
    {
        job.State = JobState.Ready;
        _ready.Enqueue(job, job.Order);
    }
}
