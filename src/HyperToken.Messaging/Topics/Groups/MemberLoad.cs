namespace HyperToken.Messaging.Topics;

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
}
