namespace HyperToken.Messaging.Topics;

/// <summary>Records the failures and refusals of one message at the members of a group. Most messages have no such record.</summary>
internal sealed class Setbacks
{
    /// <summary>Whether a member's log has lacked the message, so that its tasks carry it from now on.</summary>
    public bool NeedsPayload { get; set; }

    public Listener? LastFailedMember { get; set; }

    /// <summary>The members at which an attempt has failed. It may still hang there.</summary>
    public HashSet<Listener> FailedAt { get; } = [];

    public HashSet<TopicNode> UnreadableOn { get; } = [];

    /// <summary>The <see cref="MemberLoad.TypesId"/> of the members that have no handler for it. Their like need not be asked.</summary>
    public HashSet<ulong> UnwantedBy { get; } = [];
}
