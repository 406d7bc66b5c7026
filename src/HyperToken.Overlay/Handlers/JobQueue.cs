namespace HyperToken.Overlay.Handlers;

/// <summary>
/// Decides which job may begin next: the oldest whose pause is over, and before which no job with its key is unfinished. A subscriber's
/// <see cref="Worker"/> has one, and so has the dispatcher of a group.
/// </summary>
internal sealed class JobQueue<TJob>
    where TJob : QueuedJob
{
    private readonly PriorityQueue<TJob, long> _ready = new();
    private readonly PriorityQueue<TJob, Instant> _paused = new();

    /// <summary>For each key with an unfinished job, the later ones.</summary>
    private readonly Dictionary<object, Queue<TJob>?> _lanes = [];

    /// <summary>The jobs from a barrier on.</summary>
    private readonly Queue<TJob> _fromBarrier = [];
    private long _added;
    private int _admitted;
    private bool _isBarrierAdmitted;

    /// <summary>The end of the next pause.</summary>
    public Instant NextDeadline => _paused.TryPeek(out _, out var at) ? at : Instant.Never;

    public bool HasReady => _ready.Count > 0;

    public void Add(TJob job)
    {
        job.Order = ++_added;
        _fromBarrier.Enqueue(job);
        Admit();
    }

    /// <summary>Makes the jobs ready whose pause is over.</summary>
    public void Advance(Instant now)
    {
        while (NextDeadline <= now)
            MakeReady(_paused.Dequeue());
    }

    /// <summary>Returns the next job, or null. It holds up those with its key until it is finished.</summary>
    public TJob? Take()
    {
        _ready.TryDequeue(out var job, out _);
        job?.Place = JobPlace.Taken;
        return job;
    }

    /// <summary>Has a job that was taken wait again, in its old place.</summary>
    public void PutBack(TJob job, Instant notBefore)
    {
        if (job.Place != JobPlace.Taken)
            return;

        job.NotBefore = notBefore;
        Release(job);
    }

    /// <summary>Ends the pause of a job.</summary>
    public void Hurry(TJob job)
    {
        job.NotBefore = Instant.Zero;
        if (job.Place == JobPlace.Paused && _paused.Remove(job, out _, out _))
            MakeReady(job);
    }

    /// <summary>Removes a job, wherever it is, and lets the next one with its key begin.</summary>
    public void Finish(TJob job)
    {
        (var place, job.Place) = (job.Place, JobPlace.Finished);
        _ = place == JobPlace.Ready ? _ready.Remove(job, out _, out _) : place == JobPlace.Paused && _paused.Remove(job, out _, out _);
        if (place is JobPlace.Ready or JobPlace.Paused or JobPlace.Taken && job.Key is { } key)
            ReleaseNext(key);
        if (place is not (JobPlace.AtBarrier or JobPlace.Finished))
            _admitted--;

        Admit();
    }

    private void Admit()
    {
        while (_fromBarrier.TryPeek(out var job))
        {
            var isBarrier = job.Key == QueuedJob.UnknownKey;
            if (job.Place != JobPlace.Finished && _admitted > 0 && (isBarrier || _isBarrierAdmitted))
                return;
            if (_fromBarrier.Dequeue().Place == JobPlace.Finished)
                continue;

            (_admitted, _isBarrierAdmitted, job.Place) = (_admitted + 1, isBarrier, JobPlace.InLane);
            if (job.Key is not { } key || _lanes.TryAdd(key, null))
                Release(job);
            else
                (_lanes[key] ??= []).Enqueue(job);
        }
    }

    private void ReleaseNext(object key)
    {
        for (var lane = _lanes.GetValueOrDefault(key); lane?.TryDequeue(out var next) == true;)
        {
            if (next.Place == JobPlace.InLane)
            {
                Release(next);
                return;
            }
        }

        _lanes.Remove(key);
    }

    private void Release(TJob job)
    {
        if (job.NotBefore == Instant.Zero)
        {
            MakeReady(job);
            return;
        }

        job.Place = JobPlace.Paused;
        _paused.Enqueue(job, job.NotBefore);
    }

    private void MakeReady(TJob job)
    {
        job.Place = JobPlace.Ready;
        _ready.Enqueue(job, job.Order);
    }
}

/// <summary>The part of a job that its <see cref="JobQueue{TJob}"/> needs.</summary>
internal abstract class QueuedJob
{
    /// <summary>
    /// The key of a job whose real one nobody can tell. It is a barrier: it follows all earlier jobs, and precedes all later ones.
    /// </summary>
    public static readonly object UnknownKey = new();

    /// <summary>Jobs with equal keys run one after the other. Null asks for no order.</summary>
    public object? Key { get; init; }

    /// <summary>The end of its pause, or zero if it has none.</summary>
    public Instant NotBefore { get; set; }

    public JobPlace Place { get; set; }

    public long Order { get; set; }
}

internal enum JobPlace
{
    /// <summary>At or behind a barrier.</summary>
    AtBarrier,

    /// <summary>Behind another job with its key.</summary>
    InLane,
    Paused,
    Ready,
    Taken,
    Finished,
}
