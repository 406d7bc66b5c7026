namespace HyperToken.Messaging.Handlers;

/// <summary>One delivery of a job to the subscriber.</summary>
internal sealed class Attempt(Job job, Instant at)
{
    private readonly bool _isMarked = job.IsPossibleDuplicate || job.LatestAttempt is not null;

    /// <summary>The attempt's node in its worker's list.</summary>
    public LinkedListNode<Attempt> ListNode => field ??= new(this);

    public Job Job => job;

    /// <summary>Counts from 1.</summary>
    public int Number { get; } = job.Failures + 1;

    public Instant TakenAt { get; } = at;

    /// <summary>The time from which its time-out counts.</summary>
    public Instant TimeoutStart { get; set; } = at;

    /// <summary>
    /// The time at which the preceding attempt was confirmed. Until then, this attempt and all later ones may have waited in the
    /// subscriber's router or stash, so their time-outs start no earlier.
    /// </summary>
    public Instant PreviousConfirmedAt { get; set; }

    public bool AwaitsOutcome { get; set; } = true;

    /// <summary>Whether the subscriber is still handling the message and has not moved on.</summary>
    public bool IsRunning { get; set; } = true;

    /// <summary>Whether the subscriber was asked to stop, because the attempt timed out or the message was withdrawn.</summary>
    public bool IsCancelled { get; set; }

    public int Timeouts { get; set; }

    /// <summary>Whether the handler has ignored its cancellation for a whole time-out.</summary>
    public bool Hangs => IsRunning && Timeouts >= 2;

    /// <summary>Whether other messages have got its concurrency slot, because it hangs.</summary>
    public bool HasLostSlot { get; set; }

    /// <summary>Gives the handler its token. The host cancels it, because that runs code of the application.</summary>
    public CancellationTokenSource Cancellation { get; } = new();

    /// <summary>Whether the message may be a duplicate. In a group, that turns true when its lease ends. Any thread may ask.</summary>
    public bool MayBeRepeatedAt(Instant now) => _isMarked || now >= job.Lease?.Until;
}
