using System.Numerics;
using HyperToken.Overlay.Wiring;

namespace HyperToken.Overlay.Handlers;

/// <summary>
/// Buffers messages between one subscriber and its named subscription, its group or its topic. Messages wait here and not in a mailbox, so
/// they can still be withdrawn or go to another member, and their time-out begins only when the subscriber takes them.
/// </summary>
internal sealed class Worker(HandlerRules rules, IWorkerOutput output)
{
    /// <summary>A group's message that has waited here this long goes back to the dispatcher, because another member may be idle.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(250);

    private const int MaxPrefetch = 512;

    /// <summary>A member prefetches as many messages as it handles in this time, so it never waits for the network.</summary>
    private static readonly TimeSpan PrefetchTime = TimeSpan.FromMilliseconds(100);

    private readonly JobQueue<Job> _queue = new();
    private readonly Dictionary<HostHandle, Job> _jobs = [];

    /// <summary>The attempts that await an outcome or are still running, oldest first.</summary>
    private readonly LinkedList<Attempt> _attempts = [];

    /// <summary>
    /// The number of attempts in each state. A held attempt awaits its outcome but has stopped running. A cancelled attempt counts while it
    /// still runs.
    /// </summary>
    private (int AwaitingOutcome, int Running, int Held, int Cancelled) _counts;

    /// <summary>The moving average of the time from taking a message to confirming it.</summary>
    private TimeSpan? _averageHandlingTime;

    /// <summary>
    /// Whether messages have waited too long, and the subscriber has not asked for one since. Prefetching is off in this state.
    /// </summary>
    private bool _isStuck;
    private Instant _checkAt = Instant.Never;

    public Instant NextDeadline => Instant.Min(_checkAt, _queue.NextDeadline);

    /// <summary>The number of messages that wait or are unconfirmed.</summary>
    public int Count => _jobs.Count;

    public bool IsStopping { get; private set; }

    /// <summary>The number of messages that a group's dispatcher may assign to the subscriber at once.</summary>
    public int Capacity { get; private set; } = 1;

    /// <summary>
    /// Whether a waiting subscriber should call <see cref="Take"/>. If the worker is stuck, it should do so even without a ready message,
    /// because that call clears <see cref="_isStuck"/> and so restores the capacity.
    /// </summary>
    public bool HasWork => MayBeginAttempt && (_queue.HasReady || _isStuck);

    private bool MayBeginAttempt => _counts.Running < rules.MaxConcurrency && _counts.AwaitingOutcome < rules.MaxUnconfirmed;

    public void Add(Job job, Instant now)
    {
        if (IsStopping || (rules.NeedsOrder && job is { IsGroupJob: true, IsOrdered: false }))
        {
            const string Refusal = "it asks for an order by key, which the group's dispatcher does not keep. " +
                "That node runs an earlier version, or its own member has no OrderBy";
            output.Settle(job, IsStopping ? Outcome.Returned : Outcome.Returned with { Cause = Refusal, RetryDelay = MaxWait });
            return;
        }

        (_jobs[job.Id], job.AddedAt) = (job, now);
        _queue.Add(job);
        _queue.Advance(now);
        if (job.MayBeReassigned)
            ScheduleCheck(now + MaxWait);
    }

    /// <summary>Begins the next attempt. Returns null if no message is ready, or if the subscriber is at its limit.</summary>
    public Attempt? Take(Instant now)
    {
        if (MayBeginAttempt)
            _isStuck = false;

        var attempt = MayBeginAttempt && _queue.Take() is { } job ? job.LatestAttempt = new Attempt(job, now) : null;
        if (attempt?.Job.IsNotice == true)
        {
            (attempt.AwaitsOutcome, attempt.IsRunning) = (false, false);
            FinishJob(attempt.Job, Outcome.Confirmed);
        }
        else if (attempt is not null)
        {
            _attempts.AddLast(attempt.ListNode);
            Tally(attempt, 1);
            ScheduleCheck(DueAt(attempt));
        }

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

        Change(attempt, attempt.AwaitsOutcome, isRunning: false);
        if (attempt is { AwaitsOutcome: false, Job.State: JobState.Taken })
            TryAgain(attempt.Job);

        ReportCapacity();
    }

    public static void RestartTimeout(Attempt attempt, Instant now) => attempt.TimeoutStart = now;

    /// <summary>Confirms a message. A confirmation after a failure or a time-out still counts, and cancels the redelivery.</summary>
    public void Confirm(Attempt attempt, Instant now)
    {
        if (attempt.Job.IsConfirmed)
            return;

        attempt.Job.IsConfirmed = true;
        if (attempt.AwaitsOutcome)
        {
            // Later messages may have been waiting in the subscriber's router or stash, so their time-outs count from now.
            if (_counts.Held > 0)
                attempt.ListNode.Next?.Value.PreviousConfirmedAt = now;

            var taken = TimeSpan.FromTicks(Math.Min((now - attempt.TakenAt).Ticks, 2 * PrefetchTime.Ticks));
            _averageHandlingTime = (((_averageHandlingTime ?? taken) * 7) + taken) / 8;
            Change(attempt, awaitsOutcome: false, attempt.IsRunning);
        }

        FinishJob(attempt.Job, Outcome.Confirmed);
    }

    /// <param name="attempt">The attempt.</param>
    /// <param name="cause">The reason for the operator.</param>
    /// <param name="retryDelay">The time before the next attempt, or null for the back-off.</param>
    /// <param name="now">The time.</param>
    public void Fail(Attempt attempt, string cause, TimeSpan? retryDelay, Instant now) =>
        EndFailedAttempt(attempt, now, attempt.Number >= rules.MaxAttempts
            ? new Outcome(OutcomeKind.Parked) { Cause = cause }
            : new Outcome(OutcomeKind.Failed) { Cause = cause, RetryDelay = retryDelay ?? rules.BackoffAfter(attempt.Number) });

    public void Park(Attempt attempt, string cause, Instant now) =>
        EndFailedAttempt(attempt, now, new Outcome(OutcomeKind.Parked) { Cause = cause });

    /// <summary>
    /// Fails the unconfirmed messages that the subscriber has moved on from, because a restarted subscriber has lost them.
    /// </summary>
    public void FailHeld(string cause, Instant now)
    {
        foreach (var attempt in _attempts.Where(each => !each.IsRunning).ToArray())
            Fail(attempt, cause, retryDelay: null, now);
    }

    /// <summary>Drops a message that was confirmed elsewhere, reassigned or skipped.</summary>
    public void Withdraw(HostHandle id)
    {
        if (_jobs.TryGetValue(id, out var job))
            FinishJob(job, outcome: null);
    }

    /// <summary>Ends the retry delay of a failed message.</summary>
    public void RetryNow(HostHandle id)
    {
        if (_jobs.TryGetValue(id, out var job))
            _queue.RetryNow(job);
    }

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
        _queue.Advance(now);
        if (now < _checkAt)
            return;

        _checkAt = Instant.Never;

        // A confirmation restarts the time-outs of all later attempts. Confirm has recorded it only on the next attempt.
        var confirmedAt = Instant.Zero;
        foreach (var attempt in _attempts)
            attempt.TimeoutStart = Instant.Max(attempt.TimeoutStart, confirmedAt = Instant.Max(confirmedAt, attempt.PreviousConfirmedAt));
        foreach (var attempt in _attempts.Where(each => DueAt(each) <= now && (each.AwaitsOutcome || each.IsCancelled)).ToArray())
            OnOverdue(attempt, now);
        foreach (var attempt in _attempts.Where(each => each.AwaitsOutcome || each.IsCancelled))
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

    private static bool IsMovable(Job job) => job is { MayBeReassigned: true, LatestAttempt: null };

    private Instant DueAt(Attempt attempt) => rules.Timeout is { } timeout ? attempt.TimeoutStart + timeout : Instant.Never;

    private void ScheduleCheck(Instant time) => _checkAt = Instant.Min(_checkAt, time);

    private void OnOverdue(Attempt attempt, Instant now)
    {
        RestartTimeout(attempt, now);
        Cancel(attempt);

        // A running attempt whose failure would free its ordering key fails only once its handler returns. An earlier failure would let
        // another member, or the next message with its ordering key, run concurrently with it.
        var wouldFreeKey = attempt.Job.IsOrdered || (attempt.Job.OrderingKey is not null && attempt.Number >= rules.MaxAttempts);
        if (!attempt.IsRunning || !wouldFreeKey)
            FailOverdue(attempt, now);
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
        Change(attempt, awaitsOutcome: false, attempt.IsRunning);
        if (job.IsGroupJob || outcome.Kind == OutcomeKind.Parked)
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
            Change(latest, awaitsOutcome: false, latest.IsRunning);
        }

        if (job.State != JobState.Finished)
            _jobs.Remove(job.Id);

        _queue.Finish(job);

        // Report a reduced capacity first, or the dispatcher would refill the slot that the outcome frees.
        ReportCapacity();
        if (outcome is { } known)
            output.Settle(job, known);
    }

    private void Cancel(Attempt attempt)
    {
        Tally(attempt, -1);
        attempt.IsCancelled = true;
        Tally(attempt, 1);
        output.Cancel(attempt);
    }

    private void Change(Attempt attempt, bool awaitsOutcome, bool isRunning)
    {
        Tally(attempt, -1);
        (attempt.AwaitsOutcome, attempt.IsRunning) = (awaitsOutcome, isRunning);
        Tally(attempt, 1);
        if (awaitsOutcome || isRunning)
            return;

        if (attempt.ListNode.Next?.Value is { } next)
            next.PreviousConfirmedAt = Instant.Max(next.PreviousConfirmedAt, attempt.PreviousConfirmedAt);

        _attempts.Remove(attempt.ListNode);
    }

    private void Tally(Attempt attempt, int step)
    {
        _counts.AwaitingOutcome += attempt.AwaitsOutcome ? step : 0;
        _counts.Running += attempt.IsRunning ? step : 0;
        _counts.Held += attempt is { AwaitsOutcome: true, IsRunning: false } ? step : 0;
        _counts.Cancelled += attempt is { IsCancelled: true, IsRunning: true } ? step : 0;
    }

    /// <summary>
    /// Reports <see cref="Capacity"/> if it has changed. It is the sum of the messages that the subscriber holds, can handle concurrently,
    /// and prefetches.
    /// </summary>
    private void ReportCapacity()
    {
        var usableSlots = rules.MaxConcurrency - _counts.Cancelled;
        var wanted = _averageHandlingTime is { } average
            ? Math.Min(usableSlots * PrefetchTime.Ticks / Math.Max(1, average.Ticks), MaxPrefetch)
            : 0;

        // Each change costs a message, and a power of two changes rarely.
        var prefetch = wanted == 0 ? 0 : 1 << BitOperations.Log2((ulong)wanted);
        var capacity = IsStopping ? 0
            : _isStuck ? _counts.AwaitingOutcome
            : Math.Min(rules.MaxUnconfirmed, _counts.Held + usableSlots) + prefetch;
        if (capacity != Capacity)
            output.OnCapacityChanged(Capacity = capacity);
    }
}

/// <summary>Receives the decisions of a <see cref="Worker"/>. Implementations must not call back into the worker.</summary>
internal interface IWorkerOutput
{
    void Settle(Job job, Outcome outcome);

    /// <summary>
    /// Asks the subscriber to cancel an attempt. The call is repeated after each time-out while the attempt keeps running.
    /// </summary>
    void Cancel(Attempt attempt);

    /// <summary>Reports that <see cref="Worker.Capacity"/> has changed.</summary>
    void OnCapacityChanged(int capacity);
}
