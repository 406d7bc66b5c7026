using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Status;
using HyperToken.Messaging.Topics;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Handlers;

/// <summary>
/// An open delivery: a message on its way to a handler, over all its attempts. A subscription creates the job and hands it to its
/// subscriber or its group's dispatcher, which owns it from then on. A group's member makes a job of each task that it is sent.
/// </summary>
internal sealed class Job
{
    /// <summary>A job is unloaded for a longer retry delay. For a shorter one, reading its message again would cost more.</summary>
    public static readonly TimeSpan MaxLoadedDelay = TimeSpan.FromSeconds(1);

    /// <summary>The number of its delivery in the log, which a retry keeps. A subscriber gives all other jobs negative numbers.</summary>
    public long Number { get; set; }

    /// <summary>The message as the log has it. Null if the job is not from this node's log, or has been read.</summary>
    public EnvelopeBody? Broadcast { get; set; }

    /// <summary>The length of its payload in the log. Null if the job is not from this node's log, and so cannot be unloaded.</summary>
    public int? BytesInLog { get; init; }

    /// <summary>Whether the job lets go of its message when it next enters its queue.</summary>
    public bool IsToUnload { get; set; }

    /// <summary>Whether it has let go of its message. It keeps its key and its place, and asks the log for the message when due.</summary>
    public bool IsUnloaded { get; set; }

    /// <summary>The time of its arrival in the log, since 1970.</summary>
    public Instant ArrivedAt { get; init; }

    public ObjectStamp Stamp { get; set; }

    /// <summary>The serialized object, until it has been read.</summary>
    public TopicMessage? Unread { get; set; }

    /// <summary>The object for the application, once it has been read.</summary>
    public ReadObject Object { get; set; }

    public string Topic { get; private set; } = "";

    public string TraceParent { get; private set; } = "";

    /// <inheritdoc cref="TopicMessage.Metadata"/>
    public byte[]? Metadata { get; private set; }

    public bool IsUnreadable { get; set; }

    /// <summary>The gap that the application gets in place of messages, or null.</summary>
    public LogGap? Gap { get; set; }

    /// <summary>Whether the job only reports a gap. It counts as confirmed when it is taken.</summary>
    public bool IsNotice => Gap is not null;

    /// <summary>Whether the message may have been handled before.</summary>
    public bool IsPossibleDuplicate { get; set; }

    /// <inheritdoc cref="Delivery.IsProbe"/>
    public bool IsProbe { get; init; }

    /// <summary>The number of attempts that have failed, here or elsewhere.</summary>
    public int Failures { get; set; }

    /// <inheritdoc cref="Failure.Crashes"/>
    public int Crashes { get; set; }

    /// <summary>The number of errors that its queue's <see cref="CircuitBreaker"/> has seen.</summary>
    public int Errors { get; set; }

    public Suspicion Suspicion { get; set; }

    /// <summary>Jobs with equal keys run one after the other. Null means no ordering.</summary>
    public object? OrderingKey { get; set; }

    public Instant AddedAt { get; set; }

    /// <summary>The end of the retry delay, or zero if there is none.</summary>
    public Instant NotBefore { get; set; }

    public JobState State { get; set; }

    /// <summary>Its place in its queue.</summary>
    public long Order { get; set; }

    /// <summary>
    /// Whether no further outcome matters. A parked job is <see cref="JobState.Finished"/> for its queue, but has not ended, because a late
    /// confirmation counts.
    /// </summary>
    public bool HasEnded { get; set; }

    /// <summary>Null except at a group's member. After a failure there, the job goes back to the dispatcher.</summary>
    public MemberLease? Lease { get; init; }

    /// <summary>Its latest attempt at this subscriber, or null.</summary>
    public Attempt? LatestAttempt { get; set; }

    /// <summary>Keeps a deserialized object and its headers, and lets go of its bytes.</summary>
    public void SetObject(TopicMessage message, ReadObject read)
    {
        Object = read;
        Topic = message.Topic;
        TraceParent = message.TraceParent;
        Metadata = message.Metadata;
        Broadcast = null;
        Unread = null;
    }

    public void Unload()
    {
        Broadcast = null;
        Object = default;
        IsToUnload = false;
        IsUnloaded = true;
    }
}

internal enum JobState
{
    /// <summary>At or behind a barrier.</summary>
    AtBarrier,

    BehindSameKey,
    AwaitingRetry,
    Ready,
    Taken,
    Finished,
}
