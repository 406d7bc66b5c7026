using HyperToken.Overlay.Wiring;

namespace HyperToken.Overlay.Handlers;

/// <summary>A message in a <see cref="Worker"/>, over all its attempts there.</summary>
/// <param name="id">The name that its subscription or its group knows it by.</param>
/// <param name="content">The object or the gap for the subscriber.</param>
internal sealed class Job(HostRef id, HostRef content) : QueuedJob
{
    public HostRef Id => id;

    public HostRef Content => content;

    /// <summary>Whether it only tells the subscriber something, such as a gap. It counts as confirmed when it is taken.</summary>
    public bool IsNotice { get; init; }

    /// <summary>Whether it belongs to a group. After a failure it goes back to the dispatcher, which may choose another member.</summary>
    public bool IsShared { get; init; }

    /// <summary>Whether it goes back, too, if it has to wait here.</summary>
    public bool MayMove { get; init; }

    /// <summary>Whether its dispatcher keeps the order of keys.</summary>
    public bool IsOrdered { get; init; }

    /// <summary>Whether it may have been handled before it came here.</summary>
    public bool IsMarked { get; init; }

    /// <summary>The number of attempts that have failed, here or elsewhere.</summary>
    public int Failures { get; set; }

    public Instant AddedAt { get; set; }

    /// <summary>Its latest attempt here, or null.</summary>
    public Attempt? Latest { get; set; }

    public bool IsConfirmed { get; set; }
}

/// <summary>One delivery of a job to the subscriber.</summary>
internal sealed class Attempt(Job job, Instant at)
{
    /// <summary>Its place among the attempts of its worker.</summary>
    public LinkedListNode<Attempt> Node => field ??= new(this);

    public Job Job => job;

    /// <summary>Counts from 1.</summary>
    public int Number { get; } = job.Failures + 1;

    public bool MayBeRepeated { get; } = job.IsMarked || job.Latest is not null;

    public Instant TakenAt { get; } = at;

    /// <summary>The time from which its time-out counts.</summary>
    public Instant Since { get; set; } = at;

    /// <summary>
    /// The time at which an attempt right before it was confirmed. It and all later ones may only have waited until then.
    /// </summary>
    public Instant WaitedUntil { get; set; }

    /// <summary>Whether it has no outcome yet.</summary>
    public bool IsOpen { get; set; } = true;

    /// <summary>Whether the subscriber is at it, and has not gone on to other things.</summary>
    public bool IsRunning { get; set; } = true;

    /// <summary>Whether the subscriber was asked to give it up, because it was overdue or withdrawn.</summary>
    public bool IsCancelled { get; set; }

    /// <summary>The host's own object for this attempt, which it needs to cancel it.</summary>
    public HostRef Delivered { get; set; }
}
