namespace HyperToken.Messaging.Handlers;

/// <summary>
/// Keeps the order by key: it releases a job only when the earlier ones with its key are finished. A subscription has one such queue, at
/// its subscriber or at its group's dispatcher. If too many jobs wait behind a failing one, <see cref="Log.DeferredMessages"/> leaves
/// them in the log.
/// </summary>
internal sealed class KeyQueue(Action<Job> release)
{
    /// <summary>
    /// The key of a job whose real key cannot be determined. Such a job is a barrier: it follows all earlier jobs, and precedes all later
    /// ones.
    /// </summary>
    public static readonly object UnknownKey = new();

    /// <summary>For each key with an unfinished job, the jobs queued behind that job.</summary>
    private readonly Dictionary<object, Queue<Job>?> _waitingByKey = [];

    /// <summary>Every job enters here, and stays only if a barrier holds it up.</summary>
    private readonly Queue<Job> _awaitingAdmission = [];

    /// <summary>The number of unfinished jobs that have left <c>_awaitingAdmission</c>.</summary>
    private int _admitted;
    private bool _isBarrierAdmitted;

    public void Add(Job job)
    {
        job.State = JobState.AtBarrier;
        _awaitingAdmission.Enqueue(job);
        Admit();
    }

    /// <summary>Releases the jobs that have waited for a finished one, which was in the given state until now.</summary>
    public void OnFinished(Job job, JobState state)
    {
        if (state is JobState.Ready or JobState.AwaitingRetry or JobState.Taken && job.OrderingKey is { } key)
            ReleaseNext(key);
        if (state is not (JobState.AtBarrier or JobState.Finished))
            _admitted--;

        Admit();
    }

    /// <summary>Puts all jobs that are not taken into the order of their subscription. A taken job keeps its key blocked.</summary>
    /// <param name="released">The released jobs that have not been taken. Those that still come first are released again.</param>
    public void Sort(IReadOnlyList<Job> released)
    {
        List<Job> waiting = [.. released];
        foreach (var behindKey in _waitingByKey.Values.OfType<Queue<Job>>())
        {
            waiting.AddRange(behindKey.Where(job => job.State == JobState.BehindSameKey));
            behindKey.Clear();
        }

        foreach (var key in released.Select(job => job.OrderingKey).OfType<object>())
            _waitingByKey.Remove(key);

        _admitted -= waiting.Count;
        waiting.AddRange(_awaitingAdmission.Where(job => job.State != JobState.Finished));
        _awaitingAdmission.Clear();
        foreach (var job in waiting.OrderBy(each => each.IsNotice ? 0 : each.Number))
            Add(job);
    }

    /// <summary>Admits jobs in order. A barrier waits until all admitted jobs have finished, and later jobs wait for it.</summary>
    private void Admit()
    {
        while (_awaitingAdmission.TryPeek(out var job))
        {
            var isBarrier = job.OrderingKey == UnknownKey;
            if (job.State != JobState.Finished && _admitted > 0 && (isBarrier || _isBarrierAdmitted))
                return;
            if (_awaitingAdmission.Dequeue().State == JobState.Finished)
                continue;

            _admitted++;
            _isBarrierAdmitted = isBarrier;
            job.State = JobState.BehindSameKey;
            if (job.OrderingKey is not { } key || _waitingByKey.TryAdd(key, null))
                release(job);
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
                release(next);
                return;
            }
        }

        _waitingByKey.Remove(key);
    }
}
