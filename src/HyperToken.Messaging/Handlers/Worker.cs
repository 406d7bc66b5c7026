namespace HyperToken.Messaging.Handlers;

/// <summary>
/// Buffers messages between one subscriber and its named subscription, its group or its topic. Messages wait here and not in a mailbox, so
/// they can still be withdrawn or go to another member, and their time-out begins only when the subscriber takes them.
/// </summary>
internal sealed class Worker(HandlerRules rules, bool isInGroup, IWorkerOutput output)
{
    /// <summary>A group's message that has waited here this long goes back to the dispatcher, because another member may be idle.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(250);

    private readonly JobQueue _queue = new(keepsKeyOrder: !isInGroup) { RequestMessage = job => output.Settle(job, Outcome.NeedsMessage) };
    private readonly Dictionary<long, Job> _jobs = [];
    private readonly OpenAttempts _attempts = new();
    private readonly Prefetch _prefetch = new();
    private SingleRun? _single;

    /// <summary>
    /// Whether messages have waited too long, and the subscriber has not asked for one since. Prefetching is off in this state.
    /// </summary>
    private bool _isStuck;
    private Instant _checkAt = Instant.Never;

    public Instant NextDeadline => Instant.EarliestOf(_checkAt, _queue.NextDeadline, _single?.GivesUpAt ?? Instant.Never);

    /// <summary>The number of messages that wait or are unconfirmed.</summary>
    public int Count => _jobs.Count;

    public bool IsStopping { get; private set; }

    /// <summary>The number of messages that a group's dispatcher may assign to the subscriber at once.</summary>
    public int Capacity { get; private set; } = 1;

    /// <summary>
    /// Whether a waiting subscriber should call <see cref="Take"/>. If the worker is stuck, it should do so even without a ready message,
    /// because that call clears <see cref="_isStuck"/> and so restores the capacity.
    /// </summary>
    public bool HasWork => MayBeginAttempt && _single?.Step switch
    {
        null => _queue.HasReady || _isStuck,
        SingleRunStep.AwaitsIdleSubscriber => _attempts.Running == 0,
        var step => step == SingleRunStep.Recorded,
    };

    private bool MayBeginAttempt => _attempts.Running < rules.MaxConcurrency && _attempts.AwaitingOutcome < rules.MaxUnconfirmed;

    public void Add(Job job, Instant now)
    {
        if (IsStopping || (rules.NeedsOrder && job.Lease is { IsOrdered: false }))
        {
            const string Refusal = "it asks for an order by key, which the group's dispatcher does not keep. " +
                "That node's own member has no OrderBy";
            output.Settle(job, IsStopping ? Outcome.Returned : Outcome.Returned with { Cause = Refusal, RetryDelay = MaxWait });
            return;
        }

        if (_attempts.HangsAt(job))
        {
            output.Settle(job, rules.FailureOf(job.Failures + 1, "Its handler still hangs in an earlier attempt."));
            return;
        }

        _jobs[job.Number] = job;
        job.AddedAt = now;
        _queue.Add(job);
        _queue.Advance(now);
        if (job.Lease is not null)
            ScheduleCheck(now + MaxWait);
    }

    /// <summary>Begins the next attempt. Returns null if no message is ready, or if the subscriber is at its limit.</summary>
    public Attempt? Take(Instant now)
    {
        if (MayBeginAttempt && _single is null)
            _isStuck = false;

        var attempt = MayBeginAttempt && NextJob(now) is { } job ? BeginAttempt(job, now) : null;
        ReportCapacity();
        return attempt;
    }

    /// <summary>Marks the attempt as no longer running. Its message can still be confirmed.</summary>
    public void OnSubscriberMovedOn(Attempt attempt, Instant now)
    {
        if (!attempt.IsRunning)
            return;
        if (attempt.IsCancelled)
            FailOverdue(attempt, now);

        _attempts.Change(attempt, static each => each.IsRunning = false);
        EndSingleRun(attempt);
        if (attempt is { AwaitsOutcome: false, Job.State: JobState.Taken })
            TryAgain(attempt.Job);

        ReportCapacity();
    }

    public static void RestartTimeout(Attempt attempt, Instant now) => attempt.TimeoutStart = now;

    /// <summary>Confirms a message. A confirmation after a failure or a time-out still counts, and cancels the redelivery.</summary>
    public void Confirm(Attempt attempt, Instant now) => Complete(attempt, Outcome.Confirmed, now);

    /// <summary>Reports a message as <see cref="OutcomeKind.Unwanted"/> or <see cref="OutcomeKind.Unreadable"/>.</summary>
    public void Decline(Attempt attempt, Outcome outcome, Instant now) => Complete(attempt, outcome, now);

    /// <param name="attempt">The attempt.</param>
    /// <param name="cause">The reason for the operator.</param>
    /// <param name="retryDelay">The time before the next attempt, or null for the back-off.</param>
    /// <param name="now">The time.</param>
    public void Fail(Attempt attempt, string cause, TimeSpan? retryDelay, Instant now)
    {
        var failure = rules.FailureOf(attempt.Number, cause);

        // A subscriber that collects messages before it confirms them would never get enough of them from an open circuit breaker.
        var isError = failure.IsError && retryDelay is null && attempt.IsRunning;
        EndFailedAttempt(attempt, now, failure with { RetryDelay = retryDelay ?? failure.RetryDelay, IsError = isError });
    }

    public void Park(Attempt attempt, string cause, Instant now) =>
        EndFailedAttempt(attempt, now, new Outcome(OutcomeKind.Parked) { Cause = cause });

    /// <summary>
    /// Fails the unconfirmed messages that the subscriber has moved on from, because a restarted subscriber has lost them.
    /// </summary>
    public void FailHeld(string cause, Instant now)
    {
        foreach (var attempt in _attempts.All.Where(each => !each.IsRunning).ToArray())
            Fail(attempt, cause, retryDelay: null, now);
    }

    /// <summary>Drops a message that was confirmed elsewhere, reassigned or skipped.</summary>
    public void Withdraw(long number)
    {
        if (_jobs.TryGetValue(number, out var job))
            FinishJob(job, outcome: null);
    }

    /// <summary>Hands a message back if it still waits behind another with its key.</summary>
    public void Recall(long number)
    {
        if (_jobs.GetValueOrDefault(number) is { State: JobState.BehindSameKey } job)
            FinishJob(job, Outcome.Deferred);
    }

    public void OnSingleRunRecorded(long number)
    {
        if (_single is { Step: SingleRunStep.AwaitsRecord } && _single.Job.Number == number)
            _single.Step = SingleRunStep.Recorded;
    }

    /// <summary>Returns the job with a number if it waits for its message to be loaded, or null.</summary>
    public Job? FindAwaitingMessage(long number) => _jobs.TryGetValue(number, out var job) && _queue.AwaitsMessageOf(job) ? job : null;

    /// <inheritdoc cref="JobQueue.OnLoaded"/>
    public void OnLoaded(Job job) => _queue.OnLoaded(job);

    /// <summary>Ends the retry delay of a failed message.</summary>
    public void RetryNow(long number)
    {
        if (_jobs.TryGetValue(number, out var job))
            _queue.RetryNow(job);
    }

    /// <inheritdoc cref="JobQueue.OnRetriesOffered"/>
    public void OnRetriesOffered(Instant now) => _queue.OnRetriesOffered(now);

    /// <summary>Hands back the queued messages. The subscriber may still finish the messages that it has taken.</summary>
    public void Stop()
    {
        IsStopping = true;
        GiveBack(static job => job.LatestAttempt is not ({ AwaitsOutcome: true } or { IsRunning: true }));
    }

    /// <summary>Hands back all messages.</summary>
    public void Close()
    {
        IsStopping = true;
        GiveBack(static _ => true);
    }

    public void Advance(Instant now)
    {
        if (_single?.GivesUpAt <= now)
        {
            _single.Job.Suspicion = Suspicion.None;
            _single.Job.AddedAt = now;
            _queue.PutBack(_single.Job, notBefore: Instant.Zero);
            _single = null;
        }

        _queue.Advance(now);
        if (now < _checkAt)
            return;

        _checkAt = Instant.Never;
        _attempts.UpdateTimeoutStarts();
        foreach (var attempt in _attempts.All.Where(each => DueAt(each) <= now && (each.AwaitsOutcome || each.IsCancelled)).ToArray())
            OnOverdue(attempt, now);
        foreach (var attempt in _attempts.All.Where(each => each.AwaitsOutcome || each.IsCancelled))
            ScheduleCheck(DueAt(attempt));

        var returnAt = _jobs.Values.Where(IsMovable).Select(job => job.AddedAt + MaxWait).DefaultIfEmpty(Instant.Never).Min();
        if (returnAt > now)
        {
            ScheduleCheck(returnAt);
            return;
        }

        _isStuck = true;
        GiveBack(IsMovable);
    }

    private bool IsMovable(Job job) => job is { Lease: not null, LatestAttempt: null } && job != _single?.Job;

    private Instant DueAt(Attempt attempt) => rules.Timeout is { } timeout ? attempt.TimeoutStart + timeout : Instant.Never;

    private void ScheduleCheck(Instant time) => _checkAt = Instant.Min(_checkAt, time);

    private Job? NextJob(Instant now)
    {
        if (_single is null)
        {
            var job = _queue.Take(now);
            if (job is null || !_queue.NeedsSingleRun(job, now))
                return job;

            _single = new SingleRun(job, now);
        }

        if (_single.Step == SingleRunStep.AwaitsIdleSubscriber && _attempts.Running == 0)
        {
            _single.Step = SingleRunStep.AwaitsRecord;
            var isLast = _single.Job.Failures + 1 >= rules.MaxAttempts;
            output.Settle(_single.Job, new Outcome(OutcomeKind.SingleRunBegins) { IsLastAttempt = isLast });
        }

        if (_single.Step != SingleRunStep.Recorded)
            return null;

        _single.Step = SingleRunStep.Running;
        _single.Job.Suspicion = Suspicion.None;
        return _single.Job;
    }

    private Attempt BeginAttempt(Job job, Instant now)
    {
        var attempt = new Attempt(job, now);
        job.LatestAttempt = attempt;
        if (job.IsNotice)
        {
            attempt.AwaitsOutcome = false;
            attempt.IsRunning = false;
            FinishJob(job, Outcome.Confirmed);
        }
        else
        {
            _attempts.Add(attempt);
            ScheduleCheck(DueAt(attempt));
        }

        return attempt;
    }

    private void EndSingleRun(Attempt attempt)
    {
        if (_single?.Job != attempt.Job)
            return;

        _single = null;
        if (attempt.AwaitsOutcome)
            output.Settle(attempt.Job, new Outcome(OutcomeKind.SingleRunEnded));
    }

    private void Complete(Attempt attempt, Outcome outcome, Instant now)
    {
        if (attempt.Job.HasEnded)
            return;

        attempt.Job.HasEnded = true;
        if (attempt.AwaitsOutcome)
        {
            _prefetch.OnHandled(now - attempt.TakenAt);
            _attempts.OnConfirmed(attempt, now);
        }

        FinishJob(attempt.Job, Judge(attempt.Job, outcome, now));
    }

    /// <summary>The outcomes of a group are judged in one place, at its dispatcher.</summary>
    private Outcome Judge(Job job, Outcome outcome, Instant now) => isInGroup ? outcome : _queue.Judge(job, outcome, now);

    private void OnOverdue(Attempt attempt, Instant now)
    {
        attempt.Timeouts++;
        RestartTimeout(attempt, now);
        Cancel(attempt);

        // A running attempt whose failure would free its ordering key fails only once its handler returns. An earlier failure would let
        // another member, or the next message with its ordering key, run concurrently with it.
        var wouldFreeKey = attempt.Job.Lease is { IsOrdered: true }
            || (attempt.Job.OrderingKey is not null && attempt.Number >= rules.MaxAttempts);
        if (!attempt.IsRunning || !wouldFreeKey)
            FailOverdue(attempt, now);
        if (attempt is { Hangs: true, HasLostSlot: false })
            OnHanging(attempt);

        ReportCapacity();
    }

    private void OnHanging(Attempt attempt)
    {
        EndSingleRun(attempt);
        if (attempt.AwaitsOutcome)
            output.Settle(attempt.Job, new Outcome(OutcomeKind.Hangs));
        if (_attempts.Hung >= rules.MaxHung)
            return;

        _attempts.Change(attempt, static each => each.HasLostSlot = true);
        output.OnSlotFreed();
    }

    private void FailOverdue(Attempt attempt, Instant now)
    {
        if (attempt.AwaitsOutcome)
            Fail(
                attempt,
                FormattableString.Invariant($"It was not confirmed within {rules.Timeout!.Value.TotalSeconds} s."),
                retryDelay: null,
                now);
    }

    private void EndFailedAttempt(Attempt attempt, Instant now, Outcome outcome)
    {
        if (!attempt.AwaitsOutcome)
            return;

        var job = attempt.Job;
        job.Failures++;
        outcome = Judge(job, outcome, now);
        _attempts.Change(attempt, static each => each.AwaitsOutcome = false);
        if (isInGroup || outcome.Kind == OutcomeKind.Parked)
        {
            FinishJob(job, outcome);
            return;
        }

        output.Settle(job, outcome);
        job.NotBefore = now + outcome.RetryDelay;

        // Do not retry while the handler is still running, or two attempts would overlap.
        if (!attempt.IsRunning)
            TryAgain(job);
    }

    private void TryAgain(Job job)
    {
        if (IsStopping)
            FinishJob(job, Outcome.Abandoned);
        else
            _queue.PutBack(job, job.NotBefore);
    }

    private void GiveBack(Func<Job, bool> which)
    {
        foreach (var job in _jobs.Values.Where(which).OrderByDescending(job => job.Order).ToArray())
            FinishJob(job, job.LatestAttempt is null ? Outcome.Returned : Outcome.Abandoned);
    }

    private void FinishJob(Job job, Outcome? outcome)
    {
        if (job.LatestAttempt is { AwaitsOutcome: true } latest)
        {
            Cancel(latest);
            _attempts.Change(latest, static each => each.AwaitsOutcome = false);
        }

        if (_single?.Job == job && _single.Step != SingleRunStep.Running)
            _single = null;
        if (job.State != JobState.Finished)
            _jobs.Remove(job.Number);

        _queue.Finish(job);

        // Report a reduced capacity first, or the dispatcher would refill the slot that the outcome frees.
        ReportCapacity();
        if (outcome is { } known)
            output.Settle(job, known);
    }

    private void Cancel(Attempt attempt)
    {
        _attempts.Change(attempt, static each => each.IsCancelled = true);
        output.Cancel(attempt);
    }

    /// <summary>
    /// Reports <see cref="Capacity"/> if it has changed. It is the sum of the messages that the subscriber holds, can handle concurrently,
    /// and prefetches.
    /// </summary>
    private void ReportCapacity()
    {
        var usableSlots = rules.MaxConcurrency - _attempts.Cancelled;
        var room = _isStuck
            ? _attempts.AwaitingOutcome
            : Math.Min(rules.MaxUnconfirmed, _attempts.Held + usableSlots) + _prefetch.CountFor(usableSlots);
        var capacity = IsStopping ? 0 : room + _attempts.HungWithMessage;
        if (capacity != Capacity)
        {
            Capacity = capacity;
            output.OnCapacityChanged(Capacity);
        }
    }
}
