using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;

namespace HyperToken.Messaging.Topics;

/// <summary>The terms on which a dispatcher has given a <see cref="Job"/> to a member on this node.</summary>
internal sealed class MemberLease(TopicNode dispatcher, ulong number, Registration member)
{
    private long _untilMicros;

    public TopicNode Dispatcher => dispatcher;

    /// <summary>The dispatcher's number for the task.</summary>
    public ulong Number => number;

    public Registration Member => member;

    public SubscriptionKey Group => new(member.Name, member.Label) { IsGroup = true };

    /// <summary>Whether the dispatcher keeps jobs with the same key in order.</summary>
    public bool IsOrdered { get; init; }

    /// <summary>The member that has the job. Null while the message has yet to come from this node's log.</summary>
    public IGroupMember? Holder { get; set; }

    public bool IsReported { get; set; }

    /// <summary>
    /// No other member gets the message before this time. Zero marks it as a possible duplicate for good. The handler reads it on its own
    /// thread, and must see a revocation before the dispatcher gets the acknowledgement.
    /// </summary>
    public Instant Until
    {
        get => new(Volatile.Read(ref _untilMicros));
        set => Volatile.Write(ref _untilMicros, value.Micros);
    }
}
