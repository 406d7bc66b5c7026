namespace HyperToken.Overlay.Log;

/// <summary>A log as it was at one moment.</summary>
/// <param name="HasTwin">Whether another live node has this node's name.</param>
/// <param name="FileBytes">The size of the file's content, or null without a file.</param>
/// <param name="FileFailure">Why the file cannot be written, or null if it can.</param>
/// <param name="Counters">The sums since the start.</param>
/// <param name="Subscriptions">The named subscriptions of this node, those that are furthest behind first.</param>
internal sealed record LogReport(bool HasTwin, long? FileBytes, string? FileFailure, LogCounters Counters, IReadOnlyList<SubscriptionReport> Subscriptions)
{
    /// <summary>The report of a log that nobody has needed yet.</summary>
    public static readonly LogReport Idle = new(HasTwin: false, FileBytes: null, FileFailure: null, new LogCounters(), []);

    /// <summary>Subscriptions and groups that have a backlog and run nowhere. One node reports them for all.</summary>
    public IReadOnlyList<SubscriptionReport> Unattended { get; init; } = [];
}

/// <summary>How far a named subscription is behind.</summary>
/// <param name="Topic">Its topic, or empty for a peer's handler.</param>
/// <param name="Name">Its name.</param>
/// <param name="State">The thing that it waits for, if any.</param>
/// <param name="Behind">The broadcasts beyond its last confirmation. Those of other topics count until it has passed them.</param>
/// <param name="Delay">The age of the oldest of them.</param>
/// <param name="Unconfirmed">The messages that it has read, and that are neither confirmed nor parked.</param>
/// <param name="Gaps">The gaps reported since the start.</param>
internal sealed record SubscriptionReport(
    string Topic, string Name, SubscriptionState State, long Behind, TimeSpan Delay, int Unconfirmed, long Gaps)
{
    /// <summary>Whether it has begun anew, and cannot tell if that was its first start or its cursor was lost.</summary>
    public bool MayHaveLostCursor { get; init; }

    /// <summary>The number of messages that have failed and will come again.</summary>
    public int Failing { get; init; }

    public int Parked { get; init; }

    /// <summary>The failed attempts since the start.</summary>
    public long Failures { get; init; }

    /// <summary>Whether failed or parked messages hold up the others.</summary>
    public bool IsStalled { get; init; }

    /// <summary>Whether its subscriber has kept a message for far too long, without confirming or failing it.</summary>
    public bool IsStuck { get; init; }

    /// <summary>That message, or null. Only the subscription's own node knows it.</summary>
    public StuckMessage? StuckAt { get; init; }

    /// <summary>The oldest of the messages that are <see cref="Failing"/>, or else the oldest parked one, or null.</summary>
    public Failure? OldestFailure { get; init; }
}

/// <summary>A message for which a subscription waits.</summary>
/// <param name="Id">See <see cref="Topics.ObjectStamp"/>.</param>
/// <param name="For">How long it has waited.</param>
internal sealed record StuckMessage(ulong Id, TimeSpan For);

/// <summary>status.proto has the numbers of these values.</summary>
internal enum SubscriptionState
{
    Running,

    /// <summary>It waits for the cluster, or for the answers of other peers.</summary>
    Starting,

    /// <summary>Neither the file nor a member accepts its cursor, so it pauses.</summary>
    CursorNotSaved,

    NoSubscriber,
}

internal sealed record LogCounters
{
    /// <summary>Messages read from the logs of other peers.</summary>
    public long Replayed { get; set; }

    /// <summary>Bytes that other peers have read from this log.</summary>
    public long BytesSent { get; set; }

    /// <summary>Frames and entries that were forged, malformed, or sent by a peer without the right to.</summary>
    public long Refused { get; set; }

    /// <summary>Entries, frames, streams and cursors for which there was no room.</summary>
    public long Dropped { get; set; }

    /// <summary>Reads and writes of the file that have failed.</summary>
    public long FileFailures { get; set; }
}
