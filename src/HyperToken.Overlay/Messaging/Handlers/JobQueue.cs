namespace HyperToken.Overlay.Handlers;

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

    public CircuitBreaker Breaker { get; } = new();

    /// <summary>Whether probes are the newest jobs, which lie beyond a run of bad messages. Only a group may reorder so.</summary>
    public bool ProbesNewest { get; init; }

    public Instant NextDeadline => Instant.Min(NextRetryAt, Breaker.PausedUntil ?? Instant.Never);

    public bool HasReady => _ready.Count > 0 && Breaker.PausedUntil is null;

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
        Breaker.Advance(now);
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

        var job = Breaker.IsOpen ? TakeProbe(now) : _ready.Dequeue();
        job.State = JobState.Taken;
        return job;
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

    private TJob TakeProbe(Instant now)
    {
        var probe = _ready.UnorderedItems.MinBy(each => (each.Element.Errors, ProbesNewest ? -each.Priority : each.Priority)).Element;
        _ready.Remove(probe, out _, out _);
        Breaker.OnProbe(now);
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
