using HyperToken.Messaging.Wiring;

namespace HyperToken.Messaging.Handlers;

/// <summary>A message in a <see cref="Worker"/>, over all its attempts there.</summary>
/// <param name="id">Identifies the message to its subscription or group.</param>
/// <param name="content">What the subscriber receives: the deserialized message, or a notice such as a gap.</param>
internal sealed class Job(HostHandle id, HostHandle content) : QueuedJob
{
    public HostHandle Id => id;

    public HostHandle Content => content;

    /// <summary>Whether the job is only a notification, such as a gap. It counts as confirmed when it is taken.</summary>
    public bool IsNotice { get; init; }

    /// <summary>
    /// Whether the job belongs to a group. After a failure it goes back to the dispatcher, which may choose another member.
    /// </summary>
    public bool IsGroupJob { get; init; }

    /// <summary>Whether the job also goes back to the dispatcher if it waits here for too long.</summary>
    public bool MayBeReassigned { get; init; }

    /// <summary>Whether its dispatcher keeps jobs with the same <see cref="QueuedJob.OrderingKey"/> in order.</summary>
    public bool IsOrdered { get; init; }

    /// <summary>Whether the message is marked as a possible duplicate: it may have been handled before it reached this worker.</summary>
    public bool IsPossibleDuplicate { get; init; }

    /// <summary>Identifies a group's message, which arrives as a new job for each attempt.</summary>
    public ulong MessageId { get; init; }

    public Instant AddedAt { get; set; }

    /// <summary>Its latest attempt here, or null.</summary>
    public Attempt? LatestAttempt { get; set; }

    public bool IsConfirmed { get; set; }
}

/// <summary>One delivery of a job to the subscriber.</summary>
internal sealed class Attempt(Job job, Instant at)
{
    /// <summary>The attempt's node in its worker's list.</summary>
    public LinkedListNode<Attempt> ListNode => field ??= new(this);

    public Job Job => job;

    /// <summary>Counts from 1.</summary>
    public int Number { get; } = job.Failures + 1;

    public bool MayBeRepeated { get; } = job.IsPossibleDuplicate || job.LatestAttempt is not null;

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

    /// <summary>The host's object for this attempt. The host needs it for cancellation.</summary>
    public HostHandle HostObject { get; set; }
}
