using System.Collections.ObjectModel;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken.Messaging.Log;

/// <summary>Receives a warning about a problem that a store has recovered from.</summary>
/// <param name="kind">A few fixed words. Warnings are rate-limited per kind, so a frequent kind cannot hide another.</param>
/// <param name="text">The text for the operator.</param>
internal delegate void StoreWarning(string kind, string text);

/// <summary>
/// Persists one peer's log across restarts. One thread calls it at a time. A call that fails throws an <see cref="IOException"/>.
/// </summary>
internal interface ILogStore : IDisposable
{
    /// <summary>The size of the content. It is known without a read.</summary>
    long Bytes { get; }

    /// <summary>Whether the store held a cursor of this node when it was opened, and has never evicted a cursor.</summary>
    /// <remarks>A store without cursors may have replaced a lost store, even if an earlier process has opened it.</remarks>
    bool KnowsAllCursors { get; }

    /// <summary>The durable topics in the same file. They do not count towards <see cref="LogSettings.KeepBytes"/>.</summary>
    IDurableStore Durable { get; }

    /// <summary>Guides all evictions. Without it, the oldest entries go first.</summary>
    IEvictionPolicy? EvictionPolicy { set; }

    IReadOnlyList<StreamHead> ReadHeads();

    /// <summary>
    /// Reads a cursor of this node or of a group. Returns null if there is no such cursor, and an empty array if it is damaged.
    /// </summary>
    byte[]? ReadCursor(SubscriptionKey key);

    /// <summary>Reads a cursor kept for another member. Returns null if there is none, and an empty array if it is damaged.</summary>
    byte[]? ReadMemberCursor(MemberCursorKey key);

    /// <summary>Returns all cursors that are not damaged. The key's node is empty for cursors of this node and of groups.</summary>
    IReadOnlyList<(MemberCursorKey Key, byte[] Cursor)> ReadAllCursors();

    /// <summary>
    /// Returns the entries of a stream that end at or after a sequence number, in order, with or without holes between them. It stops after
    /// the entry that brings the total size to <paramref name="bytes"/>.
    /// </summary>
    IReadOnlyList<LogEntry> Read(StreamId stream, ulong from, int bytes);

    /// <summary>Returns the last message of a stream that arrived before a time, or the default.</summary>
    TimestampedSequence LastBefore(StreamId stream, Instant time);

    /// <summary>
    /// Writes all of a batch or nothing, and removes the oldest entries beyond the limits. An entry replaces those that end within it,
    /// and is left out if another one contains it. A batch may be empty. An entry's age is the time for which the store has been open
    /// since it was written, so <paramref name="now"/> may jump between calls: a jump forward adds at most two minutes to the age, and a
    /// jump back adds nothing.
    /// </summary>
    /// <remarks>
    /// On a full disk, the store removes more entries, and may commit a batch in parts: forgotten streams, entries, stream metadata,
    /// cursors. After a failure, write the batch again. An entry that is too large for that disk fails one call, and is left out of the
    /// next.
    /// </remarks>
    void Write(LogBatch batch, Instant now);
}

/// <summary>The changes of one transaction.</summary>
/// <param name="Entries">New entries. The <see cref="StreamHead"/> of each entry's stream is in this batch or in an earlier one.</param>
/// <param name="Heads">Heads that are new or have changed.</param>
/// <param name="Forgotten">Streams to remove with their entries, before anything is added.</param>
/// <param name="Cursors">Cursors that are new or have changed.</param>
internal sealed record LogBatch(
    IReadOnlyList<LogEntry> Entries, IReadOnlyList<StreamHead> Heads, IReadOnlyList<StreamId> Forgotten,
    IReadOnlyDictionary<SubscriptionKey, byte[]> Cursors)
{
    /// <summary>Cursors of other members that are new or have changed. They never evict this node's own cursors.</summary>
    public IReadOnlyDictionary<MemberCursorKey, byte[]> MemberCursors { get; init; } = ReadOnlyDictionary<MemberCursorKey, byte[]>.Empty;
}

/// <summary>The stored part of a <see cref="LogStream"/>, which explains the fields.</summary>
internal sealed record StreamHead(
    StreamId Stream, PeerId? Publisher, ulong Last, Instant FirstAt, Instant LastAt, Instant ForgetAt, ulong FileCompleteUpTo,
    bool IsOwn, bool IsSigned)
{
    /// <summary>How the stream ended. Valid only for this value of <see cref="Last"/>.</summary>
    public StreamEnd End { get; init; }

    /// <summary>What the log has noted about evicted messages. Null if there is nothing or, in a batch, if it has not changed.</summary>
    public byte[]? EvictionNotes { get; init; }
}

/// <summary>The log's knowledge of a stream's end. Files store these numbers.</summary>
internal enum StreamEnd
{
    Unknown = 0,

    /// <summary>The publisher has no file, and was running at its last contact with this log.</summary>
    Watched = 1,

    /// <summary>The publisher is gone, and may have published more than any log knows.</summary>
    Lost = 2,

    /// <summary>The publisher shut down gracefully, or crashed while a log was connected to it.</summary>
    Complete = 3,
}

/// <summary>Identifies a subscription of another member of the cluster.</summary>
internal readonly record struct MemberCursorKey(string Node, string Topic, string Name);

/// <summary>Identifies a subscription of this node. An empty topic stands for the application's broadcasts.</summary>
internal readonly record struct SubscriptionKey(string Topic, string Name)
{
    /// <summary>Whether the subscription belongs to a group, and so can move between nodes.</summary>
    public bool IsGroup { get; init; }

    /// <summary>Whether the subscription has no cursor and ends with its subscriber. Its name is only a unique id.</summary>
    public bool IsTransient { get; init; }

    public string DisplayTopic => Payloads.TopicOrPattern.ToDisplayName(Topic);

    public string DisplayName => IsGroup ? $"{Name} (group)" : Name;

    public override string ToString() => $"{(IsGroup ? "group " : "")}'{Name}'{(Topic.Length == 0 ? "" : $" of topic '{DisplayTopic}'")}";
}

/// <summary>A message's sequence number, and a time by which the message had been published.</summary>
internal readonly record struct TimestampedSequence(ulong Number, Instant At)
{
    public static TimestampedSequence Max(TimestampedSequence one, TimestampedSequence other) => one.Number >= other.Number ? one : other;
}
