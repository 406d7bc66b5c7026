using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Wiring;
using HyperToken.Overlay.Topics;

namespace HyperToken.Messaging.Topics;

/// <summary>A message that a member of a group on this node has to confirm.</summary>
internal sealed class OpenTask(TopicNode dispatcher, ulong number, Registration member, Instant receivedAt)
{
    public TopicNode Dispatcher => dispatcher;

    public ulong Number => number;

    public Registration Member => member;

    public SubscriptionKey Group => new(member.Name, member.Label) { IsGroup = true };

    public Instant ReceivedAt => receivedAt;

    /// <summary>The number of attempts that have failed, with this member or with others.</summary>
    public int Failures { get; init; }

    /// <inheritdoc cref="Job.IsOrdered"/>
    public bool IsOrdered { get; init; }

    public bool NeedsSingleRun { get; init; }

    public ObjectStamp Stamp { get; init; }

    /// <summary>Whether the message has yet to come from this node's log, so that no member has the task.</summary>
    public bool AwaitsPayload { get; set; }

    /// <summary>The subscriber that received the message.</summary>
    public HostHandle Subscriber { get; set; }

    /// <summary>Whether its dispatcher grants leases. An earlier version does not.</summary>
    public bool HasLease { get; init; }

    public bool IsReported { get; set; }

    /// <summary>
    /// The end of the lease: no other member gets the message before this time. Zero means that the message is permanently marked as a
    /// possible duplicate.
    /// </summary>
    public Instant LeaseUntil
    {
        get;
        set
        {
            field = value;
            LeaseCopy?.Update(value);
        }
    }

    /// <summary>The lease as the member reads it, perhaps in another thread and long after the message has reached its mailbox.</summary>
    public ILeaseCopy? LeaseCopy { private get; set; }

    public bool MayBeRepeatedAt(Instant now) => now >= LeaseUntil;

    public Job ToJob(HostHandle content) => new(new HostHandle(this), content)
    {
        IsGroupJob = true,

        // An earlier version would hand a returned message to the same member again.
        MayBeReassigned = dispatcher.SupportsWorkers,
        IsOrdered = IsOrdered,
        Failures = Failures,
        MessageId = Stamp.Id,
        Suspicion = NeedsSingleRun ? Suspicion.Strong : Suspicion.None,
    };
}

/// <summary>
/// A member's copy of <see cref="OpenTask.LeaseUntil"/>. A revocation reaches this copy before the dispatcher gets its acknowledgement.
/// </summary>
internal interface ILeaseCopy
{
    void Update(Instant leaseUntil);
}
