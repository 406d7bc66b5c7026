using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Holds one node's copies of durable topics. Unlike an <see cref="ILogStore"/>, it never removes anything by itself. A call that fails
/// throws an <see cref="IOException"/>.
/// </summary>
internal interface IDurableStore
{
    /// <summary>Returns the intact descriptions that <see cref="DurableBatch.Streams"/> has saved.</summary>
    IReadOnlyList<byte[]> ReadStreams();

    /// <inheritdoc cref="ILogStore.Read"/>
    IReadOnlyList<LogEntry> Read(StreamId stream, ulong from, int bytes);

    /// <inheritdoc cref="ILogStore.LastBefore"/>
    TimestampedSequence LastBefore(StreamId stream, Instant time);

    /// <summary>Commits all of a batch or nothing.</summary>
    void Write(DurableBatch batch, Instant now);
}

/// <summary>An entry that may lack its bytes, and their length.</summary>
internal readonly record struct EntryHeader(LogEntry Entry, int Length);

/// <summary>The changes of one transaction.</summary>
/// <param name="Added">New entries. One that is stored already is left out, and replaces a damaged one.</param>
/// <param name="Removed">Entries that were read from the store, perhaps without their bytes.</param>
/// <param name="Streams">The new description of each changed stream. Null removes the stream with any entries that are left.</param>
internal sealed record DurableBatch(
    IReadOnlyList<LogEntry> Added, IReadOnlyList<LogEntry> Removed, IReadOnlyDictionary<StreamId, byte[]?> Streams)
{
    /// <summary>Streams of which only the description stays. Any entries that are left are removed.</summary>
    public IReadOnlyCollection<StreamId> Emptied { get; init; } = [];

    /// <summary>Whether this removes the last of some obsolete messages, as of a purge. A file then keeps no trace of them.</summary>
    public bool EndsPurge { get; init; }
}
