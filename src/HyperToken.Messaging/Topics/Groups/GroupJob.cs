using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Overlay.Status;

namespace HyperToken.Messaging.Topics;

/// <summary>A message of a group, over all its assignments.</summary>
internal sealed class GroupJob(GroupJobs owner, MessageDelivered delivered, Instant addedAt) : QueuedJob
{
    public GroupJobs Owner => owner;

    public MessageDelivered Delivered => delivered;

    public Instant AddedAt => addedAt;

    public bool IsPossibleDuplicate { get; set; }

    /// <inheritdoc cref="Failure.Crashes"/>
    public int Crashes { get; set; } = delivered.Crashes;

    /// <summary>Whether a member's log has lacked the message, so that its tasks carry it from now on.</summary>
    public bool NeedsPayload { get; set; }

    public Listener? LastFailedMember { get; set; }

    /// <summary>The members at which an attempt has failed. It may still hang there.</summary>
    public HashSet<Listener>? FailedAt { get; set; }

    public HashSet<TopicNode>? UnreadableOn { get; set; }

    /// <summary>The <see cref="MemberLoad.TypesId"/> of the members that have no handler for it. Their like need not be asked.</summary>
    public HashSet<ulong>? UnwantedBy { get; set; }

    /// <summary>The assignments to members that hold the job or may still confirm it.</summary>
    public List<Assignment> Assignments { get; } = [];

    public bool IsAssigned => Assignments.Exists(each => each.State != AssignmentState.Revoked);

    /// <summary>
    /// Whether the group's subscription needs no outcome any more. A parked job is <see cref="JobState.Finished"/> for the queue, but has
    /// not ended, because a late confirmation counts.
    /// </summary>
    public bool HasEnded { get; set; }

    public bool WasRefusedBy(Listener member) => UnreadableOn?.Contains(member.Node) == true || IsUnwantedBy(member);

    public bool IsUnwantedBy(Listener member) =>
        UnwantedBy is not null && owner.LoadOf(member).TypesId is { } id && UnwantedBy.Contains(id);
}

/// <summary>A dispatcher's view of one member.</summary>
internal sealed class MemberLoad
{
    /// <summary>The number of its tasks (the messages assigned to it) without a result.</summary>
    public int OpenTaskCount { get; set; }

    /// <summary>The number of tasks that the member can hold, or null until it has reported that number.</summary>
    public int? Capacity { get; set; }

    /// <summary>Whether it can take a task's message from its own log.</summary>
    public bool ReadsLog { get; set; }

    /// <summary>After its log has lacked a message, it gets payloads until this time. It may be no replica, or lag behind.</summary>
    public Instant NeedsPayloadsUntil { get; set; }

    /// <summary>Identifies the types that it handles. Null until it has declined a message.</summary>
    public ulong? TypesId { get; set; }

    public (ulong Number, Instant At)? LastConfirmed { get; set; }
}
