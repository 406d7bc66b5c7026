using Google.Protobuf;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Commits the changes of all durable topics together. <see cref="DurableStream.Held"/> changes only with a successful commit, so this node
/// never claims a copy that a crash of its process would take from its file.
/// </summary>
internal sealed class DurableStorage(LogContext context, StreamCatalog catalog, IDurableStore store, bool isFile)
{
    /// <summary>An estimate of the overhead of an entry, in memory or in a file.</summary>
    private const int EntryOverhead = 128;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(10);

    private readonly Dictionary<DurableStream, Change> _changes = [];
    private readonly List<LogEntry> _added = [];
    private readonly List<LogEntry> _removed = [];

    /// <summary>The streams of which the store is to keep only what their topic's <see cref="RetiredStreams"/> have, if anything.</summary>
    private readonly Dictionary<StreamId, DurableTopic> _forgotten = [];

    /// <summary>The topics of which the next commit removes obsolete messages.</summary>
    private readonly HashSet<DurableTopic> _purged = [];
    private List<Action<IOException?>> _waiting = [];
    private Instant _retryAt;

    public bool IsFile => isFile;

    /// <summary>Deletes some confirmed messages, after a commit has failed. Returns false if that has freed nothing.</summary>
    public Func<bool> TryMakeSpace { private get; set; } = static () => false;

    /// <summary>The cause while <see cref="IsFailing"/>, otherwise null.</summary>
    public IOException? Failure
    {
        get => IsFailing ? field : null;
        private set;
    }

    /// <summary>Whether a commit has failed recently, and none has made room since. Meanwhile another node stands in.</summary>
    public bool IsFailing => context.Now < _retryAt;

    private bool HasChanges => _changes.Count > 0 || (_forgotten.Count > 0 && !IsFailing);

    public static int SizeOf(LogEntry entry) => entry.Bytes.Length + EntryOverhead;

    public static int SizeOf(EntryHeader header) => header.Length + EntryOverhead;

    /// <summary>
    /// Reads entries, or none if the store fails. Damaged entries stop counting as held, so a replica fetches them again.
    /// </summary>
    public IReadOnlyList<LogEntry> Read(DurableStream stream, ulong from, int bytes)
    {
        if (from > stream.Held.Last || Try(() => store.Read(stream.Id, from, bytes), stream) is not { } entries)
            return [];

        var lastAbsent = entries is [var first, ..] ? first.First - 1 : stream.Held.Last;
        if (from <= lastAbsent && stream.Held.Overlaps(from, lastAbsent))
        {
            stream.Held.Remove(from, lastAbsent);
            ChangeOf(stream).Held.Remove(from, lastAbsent);
        }

        // A time in the future means that the clock was set back.
        return [.. entries.Select(entry => entry.At > context.Now ? entry with { At = context.StartedAt } : entry)];
    }

    /// <summary>Like <see cref="Read"/> for one entry, but a store in memory need not decompress it.</summary>
    public EntryHeader? ReadHeader(DurableStream stream, ulong from) =>
        store is DurableMemory memory ? memory.ReadHeader(stream.Id, from)
        : Read(stream, from, bytes: 1) is [var entry] ? new EntryHeader(entry, entry.Bytes.Length)
        : null;

    public TimestampedSequence LastBefore(DurableStream stream, Instant time) => Try(() => store.LastBefore(stream.Id, time), stream);

    public void Add(DurableStream stream, LogEntry entry)
    {
        var change = ChangeOf(stream);
        if (change.Held.Contains(entry.First, entry.Last))
            return;
        change.Held.Add(entry.First, entry.Last);
        change.Bytes += SizeOf(entry);
        stream.Topic.UncommittedBytes += SizeOf(entry);
        _added.Add(entry);
    }

    public void Remove(DurableStream stream, EntryHeader header)
    {
        var change = ChangeOf(stream);
        var entry = header.Entry;
        change.Held.Remove(entry.First, entry.Last);
        change.Bytes -= SizeOf(header);
        _removed.Add(entry);
        if (stream.Obsolete.Overlaps(entry.First, entry.Last))
            _purged.Add(stream.Topic);
    }

    /// <summary>Saves a stream's head and released messages with the next commit.</summary>
    public void Save(DurableStream stream) => ChangeOf(stream);

    public void Forget(DurableStream stream)
    {
        _changes.Remove(stream);
        _forgotten[stream.Id] = stream.Topic;
    }

    public void Retire(DurableTopic topic, StreamId id, RangeSet obsolete) =>
        Retire(topic, new RetiredStream { Stream = id.ToBytes(), Obsolete = { obsolete.Bounds }, At = context.Now.Micros });

    /// <summary>Remembers a stream that this node or another has forgotten.</summary>
    public void Retire(DurableTopic topic, RetiredStream record)
    {
        foreach (var id in topic.Retired.Merge(record))
        {
            if (catalog.Find(id) is DurableStream known)
                MarkObsolete(known, RangeSet.Of(topic.Retired.Find(id)?.Obsolete ?? []));
            else
                _forgotten[id] = topic;
        }
    }

    /// <summary>Marks messages as obsolete for this node's readers and the other members, and with the next commit for its file.</summary>
    public void MarkObsolete(DurableStream stream, RangeSet messages)
    {
        if (!stream.MarkObsolete(messages))
            return;

        Save(stream);
        stream.Topic.Announce(stream);
        catalog.Changed?.Invoke(stream);
    }

    public void AfterCommit(Action<IOException?> report) => _waiting.Add(report);

    /// <summary>Writes the changes. If that fails, they are dropped: nobody was told of them, so their senders still have them.</summary>
    public void Commit()
    {
        if (!HasChanges && _waiting.Count == 0)
            return;

        // Making room takes commits of its own, whose outcomes are not for these callers.
        var waiting = _waiting;
        _waiting = [];
        var failure = HasChanges ? WriteOrMakeSpace() : null;
        waiting.ForEach(report => report(failure));
    }

    /// <summary>The disk may be full before the topics' budgets are. Confirmed messages then make room for new ones.</summary>
    private IOException? WriteOrMakeSpace()
    {
        var failure = Write(out var refused);
        while (refused is not [] && TryMakeSpace())
        {
            context.Warn(nameof(TryMakeSpace), $"{failure!.Message} So it deletes confirmed durable messages before their time.");
            Array.ForEach(refused, entry => Add((DurableStream)catalog.Find(entry.Stream)!, entry));
            failure = Write(out refused);
        }

        if (failure is null)
            return null;

        _retryAt = context.Now + RetryAfter;
        Failure = failure;
        context.OnFileFailure(failure);
        return failure;
    }

    private IOException? Write(out LogEntry[] refused)
    {
        refused = [];
        var descriptions = _changes.ToDictionary(each => each.Key.Id, byte[]? (each) => Describe(each.Key, each.Value));

        // Retired streams wait for another commit, so that they never keep deletions from fitting onto a full disk.
        StreamId[] emptied = _removed.Count > 0 || _forgotten.Count == 0 ? [] : [.. _forgotten.Keys.Where(id => catalog.Find(id) is null)];
        foreach (var id in emptied)
            descriptions[id] = DescribeRetired(id, _forgotten[id]);

        try
        {
            using var operation = context.UseDisk();
            var endsPurge = _purged.Any(topic => !topic.Streams.Any(WillHoldObsolete));
            store.Write(new DurableBatch(_added, _removed, descriptions) { Emptied = emptied, EndsPurge = endsPurge }, context.Now);
            _retryAt = _removed.Count > 0 ? Instant.Zero : _retryAt;
            foreach (var (stream, change) in _changes)
            {
                stream.SetHeld(change.Held, change.Bytes);
                stream.IsStoredAsWithheld = stream.WithheldUntil > context.Now;
            }

            if (_removed.Count == 0)
                _forgotten.Clear();
            return null;
        }
        catch (IOException failure)
        {
            refused = [.. _added];
            return failure;
        }
        finally
        {
            foreach (var stream in _changes.Keys)
                stream.Topic.UncommittedBytes = 0;
            _changes.Clear();
            _added.Clear();
            _removed.Clear();
            _purged.Clear();
        }
    }

    private bool WillHoldObsolete(DurableStream stream) =>
        !(_changes.GetValueOrDefault(stream)?.Held ?? stream.Held).Intersect(stream.Obsolete).IsEmpty;

    private static byte[]? DescribeRetired(StreamId id, DurableTopic topic) =>
        topic.Retired.Find(id) is { } record ? new StoredStream { Topic = topic.Name, Retired = record }.ToByteArray() : null;

    private byte[] Describe(DurableStream stream, Change change) => new StoredStream
    {
        Topic = stream.Topic.Name,
        Copy = InventoryExchange.Describe(stream, change.Held, context),
        Bytes = change.Bytes,
        Saved = context.Now.Micros,
        IsShared = stream.Topic.IsShared,
    }.ToByteArray();

    private Change ChangeOf(DurableStream stream) =>
        _changes.GetValueOrDefault(stream) ?? (_changes[stream] = new Change(stream.Held.Clone()) { Bytes = stream.Bytes });

    private T? Try<T>(Func<T> read, DurableStream stream)
    {
        try
        {
            using var operation = context.UseDisk();
            return read();
        }
        catch (IOException failure)
        {
            // A member that has asked in vain must learn that the copy still exists.
            stream.Topic.Announce(stream);
            context.OnFileFailure(failure);
            return default;
        }
    }

    /// <summary>What a stream will hold after the next commit.</summary>
    private sealed record Change(RangeSet Held)
    {
        public long Bytes { get; set; }
    }
}
