namespace HyperToken.Messaging.Handlers;

/// <summary>A worker's attempts that await an outcome or are still running, and the number of them in each state.</summary>
internal sealed class OpenAttempts
{
    private readonly LinkedList<Attempt> _attempts = [];

    /// <summary>The attempts, oldest first.</summary>
    public IEnumerable<Attempt> All => _attempts;

    public int AwaitingOutcome { get; private set; }

    public int Running { get; private set; }

    /// <summary>Those that await their outcome, but have stopped running.</summary>
    public int Held { get; private set; }

    /// <summary>Those that still run, although they were cancelled.</summary>
    public int Cancelled { get; private set; }

    /// <summary>Those that have lost their slots. The counts above exclude them.</summary>
    public int Hung { get; private set; }

    /// <summary>Those of <see cref="Hung"/> that keep their messages, because they block a key.</summary>
    public int HungWithMessage { get; private set; }

    public void Add(Attempt attempt)
    {
        _attempts.AddLast(attempt.ListNode);
        Tally(attempt, 1);
    }

    /// <summary>Changes the state of an attempt, and removes the attempt if it is over.</summary>
    public void Change(Attempt attempt, Action<Attempt> change)
    {
        Tally(attempt, -1);
        change(attempt);
        Tally(attempt, 1);
        if (attempt.AwaitsOutcome || attempt.IsRunning)
            return;

        if (attempt.ListNode.Next?.Value is { } next)
            next.PreviousConfirmedAt = Instant.Max(next.PreviousConfirmedAt, attempt.PreviousConfirmedAt);

        _attempts.Remove(attempt.ListNode);
    }

    public void OnConfirmed(Attempt attempt, Instant now)
    {
        // Later messages may have been waiting in the subscriber's router or stash, so their time-outs count from now.
        if (Held > 0)
            attempt.ListNode.Next?.Value.PreviousConfirmedAt = now;

        Change(attempt, static each => each.AwaitsOutcome = false);
    }

    /// <summary>A confirmation restarts the time-outs of all later attempts, but is recorded only on the next one.</summary>
    public void UpdateTimeoutStarts()
    {
        var confirmedAt = Instant.Zero;
        foreach (var attempt in _attempts)
        {
            confirmedAt = Instant.Max(confirmedAt, attempt.PreviousConfirmedAt);
            attempt.TimeoutStart = Instant.Max(attempt.TimeoutStart, confirmedAt);
        }
    }

    /// <summary>Whether an earlier attempt at the message of a group's job or a probe still hangs.</summary>
    public bool HangsAt(Job job) => Cancelled + Hung > 0 && HasHangingAttemptAt(job);

    private bool HasHangingAttemptAt(Job job) => _attempts.Any(each => job.IsProbe
        ? each.IsRunning && each.Job.Number == job.Number
        : each.Hangs && job is { Lease: not null, Stamp.Id: not 0 } && each.Job.Stamp.Id == job.Stamp.Id);

    private void Tally(Attempt attempt, int step)
    {
        if (attempt is { HasLostSlot: true, IsRunning: true })
        {
            Hung += step;
            if (attempt.AwaitsOutcome)
                HungWithMessage += step;

            return;
        }

        if (attempt.AwaitsOutcome)
            AwaitingOutcome += step;

        if (attempt.IsRunning)
            Running += step;

        if (attempt is { AwaitsOutcome: true, IsRunning: false })
            Held += step;

        if (attempt is { IsCancelled: true, IsRunning: true })
            Cancelled += step;
    }
}
