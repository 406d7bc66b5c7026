using HyperToken.Messaging.Log;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Simulation.Services;

/// <summary>
/// An in-memory replacement for a log file. It has no retention limits, so it removes only the streams that the log drops.
/// </summary>
internal sealed class MemoryStore : ILogStore
{
    private readonly Dictionary<StreamId, (StreamHead Head, EntryIndex Entries)> _streams = [];
    private readonly Dictionary<SubscriptionKey, byte[]> _cursors = [];
    private readonly Dictionary<MemberCursorKey, byte[]> _memberCursors = [];
    private bool _hadCursors;

    public DurableMemory DurableTopics { get; } = new();

    IDurableStore ILogStore.Durable => DurableTopics;

    public IEvictionPolicy? EvictionPolicy { private get; set; }

    public bool IsFull { get; set; }

    /// <summary>The disk space for the objects of durable topics.</summary>
    public long DurableCapacity { get; set; } = long.MaxValue;

    public bool IsUnreadable { get; set; }

    public bool KnowsAllCursors => _hadCursors;

    public long Bytes => _streams.Values.SelectMany(stream => stream.Entries.From(0)).Sum(entry => (long)entry.Bytes.Length);

    /// <summary>
    /// Call this when a new process opens the file. It sets <see cref="KnowsAllCursors"/> if the file has the cursor of one of the node's
    /// named subscriptions. Group cursors, whose names begin with a line break, do not count.
    /// </summary>
    public void Open() => _hadCursors = _cursors.Keys.Any(key => !key.Name.StartsWith('\n'));

    /// <summary>Returns a backup of the file.</summary>
    public MemoryStore Copy()
    {
        var copy = new MemoryStore();
        var entries = _streams.Values.SelectMany(stream => stream.Entries.From(0));
        copy.Write(new LogBatch([.. entries], ReadHeads(), Forgotten: [], _cursors) { MemberCursors = _memberCursors }, Instant.Zero);
        copy.DurableTopics.Write(DurableContent(), Instant.Zero);
        return copy;
    }

    public DurableBatch DurableContent()
    {
        var streams = DurableTopics.ReadStreams()
            .ToDictionary(bytes => IdOf(StoredStream.Parser.ParseFrom(bytes)), byte[]? (bytes) => bytes);
        return new DurableBatch([.. streams.Keys.SelectMany(id => DurableTopics.Read(id, from: 0, int.MaxValue))], Removed: [], streams);
    }

    public IReadOnlyList<StreamHead> ReadHeads() => [.. _streams.Values.Select(stream => stream.Head)];

    public byte[]? ReadCursor(SubscriptionKey key) => _cursors.GetValueOrDefault(key);

    public byte[]? ReadMemberCursor(MemberCursorKey key) => _memberCursors.GetValueOrDefault(key);

    public IReadOnlyList<(MemberCursorKey Key, byte[] Cursor)> ReadAllCursors() => IsUnreadable ? throw new IOException("Disk error.") :
    [
        .. _cursors.Select(each => (new MemberCursorKey(Node: "", each.Key.Topic, each.Key.Name), each.Value)),
        .. _memberCursors.Select(each => (each.Key, each.Value)),
    ];

    public IReadOnlyList<LogEntry> Read(StreamId stream, ulong from, int bytes) =>
        IsUnreadable ? throw new IOException("The disk cannot be read.") : EntriesOf(stream).Read(from, bytes);

    public TimestampedSequence LastBefore(StreamId stream, Instant time) => EntriesOf(stream).LastBefore(time);

    public void Write(LogBatch batch, Instant now)
    {
        if (IsFull)
            throw new IOException("The disk is full.");

        foreach (var stream in batch.Forgotten)
            _streams.Remove(stream);
        foreach (var head in batch.Heads)
            _streams[head.Stream] = (head, EntriesOf(head.Stream));
        foreach (var entry in batch.Entries)
            _streams[entry.Stream].Entries.TryAdd(entry);
        foreach (var (key, cursor) in batch.Cursors)
            _cursors[key] = cursor;
        foreach (var (key, cursor) in batch.MemberCursors)
            _memberCursors[key] = cursor;
    }

    public void Dispose()
    {
    }

    private static StreamId IdOf(StoredStream stored) => (stored.Retired?.Stream ?? stored.Copy.Head.Stream).ToStreamId();

    private EntryIndex EntriesOf(StreamId stream) => _streams.GetValueOrDefault(stream).Entries ?? new EntryIndex();
}
