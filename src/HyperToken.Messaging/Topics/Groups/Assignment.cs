using HyperToken.Messaging.Handlers;

namespace HyperToken.Messaging.Topics;

/// <summary>A job that was sent to a member.</summary>
internal sealed class Assignment(ulong number, GroupJobs owner, Job job, Listener member)
{
    public ulong Number => number;

    public GroupJobs Owner => owner;

    public Job Job => job;

    public Listener Member => member;

    public AssignmentState State { get; set; }

    public Instant RevokingSince { get; set; }

    /// <summary>The record of a <see cref="SingleRun"/> on another node, or null.</summary>
    public Outcome? OutcomeIfCrashed { get; set; }

    /// <summary>The end of the lease, or zero if the member already sees the message as a possible duplicate.</summary>
    public Instant LeaseUntil { get; set; }
}

internal enum AssignmentState
{
    Open,

    /// <summary>The member may not have marked the message as a possible duplicate yet.</summary>
    Revoking,

    /// <summary>The message may go to another member. The assignment stays, because a late confirmation counts too.</summary>
    Revoked,
}
