namespace HyperToken.Messaging.Handlers;

/// <summary>
/// Decides which job starts next: the oldest job whose retry delay is over and that has no unfinished predecessor with the same ordering
/// key. Each <see cref="Worker"/> and each group's dispatcher has such a queue.
/// </summary>
internal sealed class JobQueue<TJob>
    where TJob : QueuedJob
{
    /// <summary>Otherwise a few jobs that keep timing out would take turns, and later jobs would never begin.</summary>
    private const int FailuresToLosePlace = 3;

    /// <summary>Most crashes are no message's fault. If one is, and its turn comes too late, the next crash restarts this time.</summary>
    private static readonly TimeSpan SuspicionTime = TimeSpan.FromMinutes(1);

    /// <summary>The subscription answers within milliseconds, unless its disk stalls.</summary>
    private static readonly TimeSpan MaxWaitForRetries = TimeSpan.FromSeconds(5);

    private readonly CircuitBreaker _breaker = new();
    private readonly PriorityQueue<TJob, long> _ready = new();
    private readonly PriorityQueue<TJob, Instant> _awaitingRetry = new();

    /// <summary>For each key with an unfinished job, the jobs queued behind that job.</summary>
    private readonly Dictionary<object, Queue<TJob>?> _waitingByKey = [];

    /// <summary>Every job enters here, and stays only if a barrier holds it up. See <see cref="QueuedJob.UnknownKey"/>.</summary>
    private readonly Queue<TJob> _awaitingAdmission = [];
    private long _added;

    /// <summary>The number of unfinished jobs that have left <c>_awaitingAdmission</c>.</summary>
    private int _admitted;
    private bool _isBarrierAdmitted;
    private Instant? _suspectsUntil;

    /// <summary>Whether an error has parked a job with a key since the last success.</summary>
    private bool _hasParkedWithKey;
    private Instant? _awaitsRetriesUntil;

    /// <summary>Whether probes are the newest jobs, which lie beyond a run of bad messages. Only a group may reorder so.</summary>
    public bool ProbesNewest { get; init; }

    public Instant NextDeadline =>
        Instant.EarliestOf(NextRetryAt, _breaker.PausedUntil ?? Instant.Never, _awaitsRetriesUntil ?? Instant.Never);

    public bool HasReady => _ready.Count > 0 && _breaker.PausedUntil is null && _awaitsRetriesUntil is null;

    private Instant NextRetryAt => _awaitingRetry.TryPeek(out _, out var at) ? at : Instant.Never;

    public void Add(TJob job)
    {
        job.Order = ++_added;
        _awaitingAdmission.Enqueue(job);
        Admit();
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
    public TJob? Take(Instant now)
    {
        if (!HasReady)
            return null;

        var job = _breaker.IsOpen ? TakeProbe(now) : _ready.Dequeue();
        job.State = JobState.Taken;
        return job;
    }

    /// <summary>Records the outcome of an attempt, and returns it with the additions that the subscription needs.</summary>
    public Outcome Judge(TJob job, Outcome outcome, Instant now)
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
        foreach (var job in RemoveWaiting().OrderBy(each => each.DeliveryNumber))
            _awaitingAdmission.Enqueue(job);

        Admit();
        Advance(now);
    }

    public bool NeedsSingleRun(TJob job, Instant now)
    {
        if (job.Suspicion == Suspicion.WasInFlight && now >= (_suspectsUntil ??= now + SuspicionTime))
            job.Suspicion = Suspicion.None;

        return job.Suspicion != Suspicion.None;
    }

    public void OnCrash() => _suspectsUntil = null;

    /// <summary>Requeues a taken job at its original position.</summary>
    public void PutBack(TJob job, Instant notBefore)
    {
        if (job.State != JobState.Taken)
            return;

        job.NotBefore = notBefore;
        Release(job);
    }

    /// <summary>Ends a job's retry delay.</summary>
    public void RetryNow(TJob job)
    {
        job.NotBefore = Instant.Zero;
        if (job.State == JobState.AwaitingRetry && _awaitingRetry.Remove(job, out _, out _))
            MakeReady(job);
    }

    /// <summary>Removes a job, wherever it is, and lets the next one with its key begin.</summary>
    public void Finish(TJob job)
    {
        (var state, job.State) = (job.State, JobState.Finished);
        if (state == JobState.Ready)
            _ready.Remove(job, out _, out _);
        else if (state == JobState.AwaitingRetry)
            _awaitingRetry.Remove(job, out _, out _);

        if (state is JobState.Ready or JobState.AwaitingRetry or JobState.Taken && job.OrderingKey is { } key)
            ReleaseNext(key);
        if (state is not (JobState.AtBarrier or JobState.Finished))
            _admitted--;

        Admit();
    }

    /// <summary>Removes and returns all unfinished jobs that are not taken. A taken job keeps its key blocked.</summary>
    private List<TJob> RemoveWaiting()
    {
        List<TJob> waiting = [.. _ready.UnorderedItems.Select(each => each.Element)];
        waiting.AddRange(_awaitingRetry.UnorderedItems.Select(each => each.Element));
        object[] freeKeys = [.. waiting.Select(job => job.OrderingKey).OfType<object>()];
        foreach (var behindKey in _waitingByKey.Values.OfType<Queue<TJob>>())
        {
            waiting.AddRange(behindKey.Where(job => job.State == JobState.BehindSameKey));
            behindKey.Clear();
        }

        foreach (var key in freeKeys)
            _waitingByKey.Remove(key);

        _admitted -= waiting.Count;
        waiting.AddRange(_awaitingAdmission.Where(job => job.State != JobState.Finished));
        _awaitingAdmission.Clear();
        _awaitingRetry.Clear();
        _ready.Clear();
        waiting.ForEach(job => job.State = JobState.AtBarrier);
        return waiting;
    }

    private TJob TakeProbe(Instant now)
    {
        var probe = _ready.UnorderedItems.MinBy(each => (each.Element.Errors, ProbesNewest ? -each.Priority : each.Priority)).Element;
        _ready.Remove(probe, out _, out _);
        _breaker.OnProbe(now);
        return probe;
    }

    /// <summary>Admits jobs in order. A barrier waits until all admitted jobs have finished, and later jobs wait for it.</summary>
    private void Admit()
    {
        while (_awaitingAdmission.TryPeek(out var job))
        {
            var isBarrier = job.OrderingKey == QueuedJob.UnknownKey;
            if (job.State != JobState.Finished && _admitted > 0 && (isBarrier || _isBarrierAdmitted))
                return;
            if (_awaitingAdmission.Dequeue().State == JobState.Finished)
                continue;

            (_admitted, _isBarrierAdmitted, job.State) = (_admitted + 1, isBarrier, JobState.BehindSameKey);
            if (job.OrderingKey is not { } key || _waitingByKey.TryAdd(key, null))
                Release(job);
            else
                (_waitingByKey[key] ??= []).Enqueue(job);
        }
    }

    private void ReleaseNext(object key)
    {
        for (var waiting = _waitingByKey.GetValueOrDefault(key); waiting?.TryDequeue(out var next) == true;)
        {
            if (next.State == JobState.BehindSameKey)
            {
                Release(next);
                return;
            }
        }

        _waitingByKey.Remove(key);
    }

    private void Release(TJob job)
    {
        if (job.NotBefore == Instant.Zero)
        {
            MakeReady(job);
            return;
        }

        job.State = JobState.AwaitingRetry;
        _awaitingRetry.Enqueue(job, job.NotBefore);
    }

    private void MakeReady(TJob job)
    {
        job.State = JobState.Ready;
        _ready.Enqueue(job, job.Order);
    }
}

/// <summary>The part of a job that its <see cref="JobQueue{TJob}"/> needs.</summary>
internal abstract class QueuedJob
{
    /// <summary>
    /// The key of a job whose real key cannot be determined. Such a job is a barrier: it follows all earlier jobs, and precedes all later
    /// ones.
    /// </summary>
    public static readonly object UnknownKey = new();

    /// <summary>Jobs with equal keys run one after the other. Null means no ordering.</summary>
    public object? OrderingKey { get; init; }

    /// <summary>Its position among the messages of its subscription, which a retry keeps. Zero for a notice.</summary>
    public long DeliveryNumber { get; init; }

    /// <inheritdoc cref="Log.Delivery.IsProbe"/>
    public bool IsProbe { get; init; }

    /// <summary>The end of the retry delay, or zero if there is none.</summary>
    public Instant NotBefore { get; set; }

    /// <summary>The number of attempts that have failed, here or elsewhere.</summary>
    public int Failures { get; set; }

    /// <summary>The number of errors that this queue's <see cref="CircuitBreaker"/> has seen.</summary>
    public int Errors { get; set; }

    public Suspicion Suspicion { get; set; }

    public JobState State { get; set; }

    public long Order { get; set; }
}

internal enum JobState
{
    /// <summary>At or behind a barrier.</summary>
    AtBarrier,

    BehindSameKey,
    AwaitingRetry,
    Ready,
    Taken,
    Finished,
}
