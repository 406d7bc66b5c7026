using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Log;

/// <summary>
/// The messages that one process has published to a durable topic. A publisher's <c>Last</c> is its last accepted message.
/// </summary>
internal sealed class DurableStream(StreamId id, DurableTopic topic) : LogStream(id)
{
    public DurableTopic Topic => topic;

    /// <summary>The messages in this node's store.</summary>
    public RangeSet Held { get; private set; } = new();

    public long Bytes { get; private set; }

    /// <summary>The messages that all subscriptions have finished with; none while there is no subscription.</summary>
    public RangeSet Confirmed { get; set; } = new();

    /// <summary>Confirmed messages that some replica has deleted. Nobody copies them again, and new subscriptions skip them.</summary>
    public RangeSet Released { get; set; } = new();

    /// <summary>
    /// Released messages that were purged, or whose stream was retired. Every node deletes them, and every reader skips them.
    /// </summary>
    public RangeSet Obsolete { get; private set; } = new();

    public StoredConfirmations StoredConfirmations { get; } = new();

    /// <summary>
    /// The time until which readers wait, because only old files have the stream. A node with a newer file may be about to start, and know
    /// that the messages are confirmed. Null until a file or an inventory has listed the stream. The wait counts from the
    /// time at which this node knows its cluster, and until then this is <see cref="Instant.Never"/>.
    /// </summary>
    public Instant? WithheldUntil { get; private set; }

    /// <summary>Whether the file records a wait, so that a restart would begin it anew.</summary>
    public bool IsStoredAsWithheld { get; set; }

    /// <summary>Messages of a pattern that all subscriptions have passed over. They wait for a subscription to their own topic.</summary>
    public RangeSet Unclaimed { get; set; } = new();

    /// <summary>The messages of which this node, as a replica, needs no further copy.</summary>
    public RangeSet Settled => Held.Union(topic.KeepsOnlyBacklog ? Released.Union(Confirmed) : Released);

    /// <summary>The values of <c>Last</c> at the latest three ticks, newest first. Later messages may simply be on their way.</summary>
    public (ulong One, ulong Two, ulong Three) LastAtTicks { get; set; }

    /// <summary>The last message that existed when this node became a replica. No publisher sends it these.</summary>
    public ulong LastBeforeReplica { get; set; }

    /// <summary>The last message that a replica should have by now.</summary>
    public ulong Due => Math.Max(LastBeforeReplica, LastAtTicks.Three);

    /// <summary>The value of <c>Last</c> when this node began to drain.</summary>
    public ulong LastAtDrain { get; set; }

    /// <summary>Caches the time of the oldest unconfirmed message, which costs a read.</summary>
    public TimestampedSequence OldestUnconfirmed { get; set; }

    /// <summary>Orders the changes of the topic's streams; 0 if this node has nothing to say about this one.</summary>
    public ulong InventoryVersion { get; set; }

    /// <summary>Records what the store has after a commit, or when it is opened.</summary>
    public void SetHeld(RangeSet held, long bytes)
    {
        // The size of a damaged entry is unknown, and counts until its stream is empty.
        var size = held.IsEmpty ? 0 : bytes;
        topic.Bytes += size - Bytes;
        topic.NeedsReview |= (topic.Bytes >= topic.KeepBytes || topic.LacksBacklog) && topic.FullBecause.Length == 0;
        Held = held;
        Bytes = size;
        EntriesAdded++;
        topic.Announce(this);
    }

    /// <summary>Returns false if the messages were obsolete already.</summary>
    public bool MarkObsolete(RangeSet messages)
    {
        if (messages.IsEmpty || messages.Except(Obsolete).IsEmpty)
            return false;

        Obsolete = Obsolete.Union(messages);
        Released = Released.Union(messages);
        topic.NeedsReview = true;
        return true;
    }

    /// <summary>One node that needs no wait ends it for all.</summary>
    public void WithholdAtMostUntil(Instant time) => WithheldUntil = Instant.Min(WithheldUntil ?? Instant.Never, time);

    /// <summary>Takes what an inventory or a file says about finished messages. Returns true if more are released or obsolete.</summary>
    public bool MergeFinished(StreamCopy copy, Instant now)
    {
        var releasedBefore = Released.Count;
        Released = Released.Union(RangeSet.Of(copy.Released));
        foreach (var confirmation in copy.Confirmations)
            StoredConfirmations.Add(confirmation, now);

        return MarkObsolete(RangeSet.Of(copy.Obsolete)) || Released.Count > releasedBefore;
    }

    /// <summary>Returns those of some messages that a subscription may still need.</summary>
    public RangeSet Unconfirmed(RangeSet messages) => messages.Except(topic.IsWhollyRead ? Confirmed.Union(Released) : Released);

    /// <summary>Usually answers without building <see cref="Settled"/>, because each tick asks this of every stream.</summary>
    public bool IsSettledUpTo(ulong last) => Held.Contains(1, last) || Released.Contains(1, last) || Settled.Contains(1, last);
}
