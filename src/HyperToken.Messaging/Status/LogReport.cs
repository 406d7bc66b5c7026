namespace HyperToken.Messaging.Status;

/// <summary>A snapshot of a log's state.</summary>
/// <param name="HasDuplicateName">Whether another live node has this node's name.</param>
/// <param name="FileBytes">The size of the file's content, or null without a file.</param>
/// <param name="FileFailure">Why the file cannot be written, or null if it can.</param>
/// <param name="Counters">The totals since the start.</param>
/// <param name="Subscriptions">The named subscriptions of this node, those that are furthest behind first.</param>
internal sealed record LogReport(
    bool HasDuplicateName, long? FileBytes, string? FileFailure, LogCounters Counters, IReadOnlyList<SubscriptionReport> Subscriptions)
{
    /// <summary>The report of a log that has not started yet.</summary>
    public static readonly LogReport Idle = new(HasDuplicateName: false, FileBytes: null, FileFailure: null, new LogCounters(), []);

    /// <summary>Subscriptions and groups that have a backlog and run nowhere. One node reports them for the whole network.</summary>
    public IReadOnlyList<SubscriptionReport> Unattended { get; init; } = [];

    public IReadOnlyList<DurableTopicReport> DurableTopics { get; init; } = [];
}

/// <summary>How far a named subscription is behind.</summary>
/// <param name="Topic">Its topic, or empty if it subscribes to the application's broadcasts.</param>
/// <param name="Name">Its name.</param>
/// <param name="State">Whether it is running, or what it is waiting for.</param>
/// <param name="Behind">
/// The backlog: the number of broadcasts after the last confirmation. Broadcasts of other topics count until the subscription has read past
/// them.
/// </param>
/// <param name="Delay">The age of the oldest broadcast in the backlog.</param>
/// <param name="Unconfirmed">The messages that it has read, and that are neither confirmed nor parked.</param>
/// <param name="Gaps">The gaps reported since the start.</param>
internal sealed record SubscriptionReport(
    string Topic, string Name, SubscriptionState State, long Behind, TimeSpan Delay, int Unconfirmed, long Gaps)
{
    /// <summary>Whether the subscription started without a cursor, and cannot distinguish a first start from a lost cursor.</summary>
    public bool MayHaveLostCursor { get; init; }

    /// <summary>The number of messages that have failed and will be redelivered.</summary>
    public int Failing { get; init; }

    public int Parked { get; init; }

    /// <summary>The failed attempts since the start.</summary>
    public long Failures { get; init; }

    /// <summary>Whether failed or parked messages block later messages.</summary>
    public bool IsStalled { get; init; }

    /// <summary>Whether its subscriber has kept a message for far too long, without confirming or failing it.</summary>
    public bool IsStuck { get; init; }

    /// <summary>The message at which the subscriber is stuck, or null. Only the subscription's own node knows it.</summary>
    public StuckMessage? StuckAt { get; init; }

    /// <summary>The types that no subscription handles, and how many messages of each it keeps. Only its own node knows them.</summary>
    public IReadOnlyList<KeyValuePair<string, long>> Unhandled { get; init; } = [];

    /// <summary>The oldest of the messages that are <see cref="Failing"/>, or else the oldest parked one, or null.</summary>
    public Failure? OldestFailure { get; init; }

    /// <summary>A clause that names the silent nodes on which it may run, or null. Only the node that reports it knows this.</summary>
    public string? Doubt { get; init; }
}

/// <summary>A message for which a subscription waits.</summary>
/// <param name="Id">See <see cref="Payloads.ObjectStamp"/>.</param>
/// <param name="For">How long it has waited.</param>
internal sealed record StuckMessage(ulong Id, TimeSpan For);

/// <summary>Whether a subscription runs, or why not. The numeric values must match status.proto.</summary>
internal enum SubscriptionState
{
    Running,

    /// <summary>The subscription is waiting for the cluster, or for responses from other peers.</summary>
    Starting,

    /// <summary>The subscription is paused, because neither the file nor a member accepts its cursor.</summary>
    CursorNotSaved,

    NoSubscriber,
}

internal sealed record LogCounters
{
    /// <summary>Messages read from the logs of other peers.</summary>
    public long Replayed { get; set; }

    /// <summary>Bytes that other peers have read from this log.</summary>
    public long BytesSent { get; set; }

    /// <summary>Frames and entries that were forged, malformed, or sent by an unauthorised peer.</summary>
    public long Refused { get; set; }

    /// <summary>Entries, frames, streams and cursors that were dropped because a limit was reached.</summary>
    public long Dropped { get; set; }

    /// <summary>Reads and writes of the file that have failed.</summary>
    public long FileFailures { get; set; }
}
