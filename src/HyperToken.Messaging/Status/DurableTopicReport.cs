namespace HyperToken.Messaging.Status;

/// <summary>One node's view of a durable topic. Only replicas know its backlog and its missing copies.</summary>
internal sealed record DurableTopicReport(string Name)
{
    /// <summary>False while the topic is still broadcast, or this node has yet to hear from the other members.</summary>
    public bool IsActive { get; init; }

    /// <summary>The members, perhaps including this one, that do not declare the topic.</summary>
    public IReadOnlyList<string> NotDeclaredBy { get; init; } = [];

    /// <summary>The members that declare it with other options than this node, or that declare an overlapping pattern.</summary>
    public IReadOnlyList<string> ConflictsWith { get; init; } = [];

    /// <summary>The names of the replicas, including nodes that stand in for an unreachable one.</summary>
    public IReadOnlyList<string> Replicas { get; init; } = [];

    public bool IsReplica { get; init; }

    /// <summary>Whether the cluster has no other member, so that a message can get only one copy.</summary>
    public bool IsAlone { get; init; }

    /// <summary>The size of this node's copy.</summary>
    public long Bytes { get; init; }

    public long KeepBytes { get; init; }

    /// <summary>The messages that some subscription has yet to confirm; all of them while there is no subscription.</summary>
    public long Unconfirmed { get; init; }

    /// <summary>The age of the oldest unconfirmed message, or zero.</summary>
    public TimeSpan OldestUnconfirmed { get; init; }

    /// <summary>The copies of unconfirmed messages that replicas lack. Messages of the last few seconds do not count.</summary>
    public long MissingCopies { get; init; }

    /// <summary>Why this node's copy is full, as a clause such as "it has no subscription yet"; empty if it is not.</summary>
    public string FullBecause { get; init; } = "";

    /// <summary>Why this node lacks the members to accept any message, as a clause; empty if it does not.</summary>
    public string RefusesBecause { get; init; } = "";
}
