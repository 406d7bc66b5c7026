using Google.Protobuf;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Commits the changes of all durable topics together. <see cref="DurableStream.Held"/> changes only with a successful commit, so this node
/// never claims a copy that a crash of its process would take from its file.
/// </summary>
internal sealed class DurableStorage
{
    /// <summary>An estimate of the overhead of an entry, in memory or in a file.</summary>
    private const int EntryOverhead = 128;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(10);

    private readonly LogContext _context;
    private readonly StreamCatalog _catalog;
    private readonly IDurableStore _store;
    private readonly Dictionary<DurableStream, Change> _changes = [];
    private readonly List<LogEntry> _added = [];
    private readonly List<LogEntry> _removed = [];
    private readonly List<StreamId> _forgotten = [];
    private List<Action<IOException?>> _waiting = [];
    private Instant _retryAt;

    /// <exception cref="IOException">The store cannot be read.</exception>
    public DurableStorage(LogContext context, StreamCatalog catalog, IDurableStore store, bool isFile)
    {
        (_context, _catalog, _store, IsFile) = (context, catalog, store, isFile);
        foreach (var bytes in store.ReadStreams())
        {
            if (ProtobufReader.TryParse(StoredStream.Parser, bytes) is { } stored && LogFrame.IsValid(stored.Copy))
                Restore(stored);
        }
    }

    public bool IsFile { get; }

    /// <summary>Whether a commit has failed recently, and none has made room since. Meanwhile another node stands in.</summary>
    public bool IsFailing => _context.Now < _retryAt;

    public static int SizeOf(LogEntry entry) => entry.Bytes.Length + EntryOverhead;

    public static int SizeOf(EntryHeader header) => header.Length + EntryOverhead;

    /// <summary>
    /// Reads entries, or none if the store fails. Damaged entries stop counting as held, so a replica fetches them again.
    /// </summary>
    public IReadOnlyList<LogEntry> Read(DurableStream stream, ulong from, int bytes)
    {
        if (from > stream.Held.Last || Try(() => _store.Read(stream.Id, from, bytes), stream) is not { } entries)
            return [];

        var lastAbsent = entries is [var first, ..] ? first.First - 1 : stream.Held.Last;
        if (from <= lastAbsent && stream.Held.Overlaps(from, lastAbsent))
        {
            stream.Held.Remove(from, lastAbsent);
            ChangeOf(stream).Held.Remove(from, lastAbsent);
        }

        // A time in the future means that the clock was set back.
        return [.. entries.Select(entry => entry.At > _context.Now ? entry with { At = _context.StartedAt } : entry)];
    }

    /// <summary>Like <see cref="Read"/> for one entry, but a store in memory need not decompress it.</summary>
    public EntryHeader? ReadHeader(DurableStream stream, ulong from) =>
        _store is DurableMemory memory ? memory.ReadHeader(stream.Id, from)
        : Read(stream, from, bytes: 1) is [var entry] ? new EntryHeader(entry, entry.Bytes.Length)
        : null;

    public TimestampedSequence LastBefore(DurableStream stream, Instant time) => Try(() => _store.LastBefore(stream.Id, time), stream);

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
        var (change, entry) = (ChangeOf(stream), header.Entry);
        change.Held.Remove(entry.First, entry.Last);
        change.Bytes -= SizeOf(header);
        _removed.Add(entry);
    }

    /// <summary>Saves a stream's head and released messages with the next commit.</summary>
    public void Save(DurableStream stream) => ChangeOf(stream);

    public void Forget(DurableStream stream)
    {
        _changes.Remove(stream);
        _forgotten.Add(stream.Id);
    }

    public void AfterCommit(Action<IOException?> report) => _waiting.Add(report);

    /// <summary>Writes the changes. If that fails, they are dropped: nobody was told of them, so their senders still have them.</summary>
    public void Commit()
    {
        var failure = _changes.Count + _forgotten.Count > 0 ? Write() : null;
        if (_waiting.Count == 0)
            return;
        (var waiting, _waiting) = (_waiting, []);
        waiting.ForEach(report => report(failure));
    }

    private IOException? Write()
    {
        var descriptions = _changes.ToDictionary(each => each.Key.Id, byte[]? (each) => Describe(each.Key, each.Value));
        _forgotten.ForEach(id => descriptions.TryAdd(id, null));
        try
        {
            _store.Write(new DurableBatch(_added, _removed, descriptions), _context.Now);
            _retryAt = _removed.Count > 0 ? Instant.Zero : _retryAt;
            foreach (var (stream, change) in _changes)
                Apply(stream, change);
            return null;
        }
        catch (IOException failure)
        {
            _retryAt = _context.Now + RetryAfter;
            _context.OnFileFailure(failure);
            return failure;
        }
        finally
        {
            foreach (var stream in _changes.Keys)
                stream.Topic.UncommittedBytes = 0;
            _changes.Clear();
            _added.Clear();
            _removed.Clear();
            _forgotten.Clear();
        }
    }

    private void Apply(DurableStream stream, Change change)
    {
        // The size of a damaged entry is unknown, and counts until its stream is empty.
        var (topic, bytes) = (stream.Topic, change.Held.IsEmpty ? 0 : change.Bytes);
        topic.Bytes += bytes - stream.Bytes;
        topic.NeedsReview |= (topic.Bytes >= topic.KeepBytes || topic.LacksBacklog) && topic.FullBecause.Length == 0;
        (stream.Held, stream.Bytes) = (change.Held, bytes);
        stream.EntriesAdded++;
        topic.Announce(stream);
    }

    private byte[] Describe(DurableStream stream, Change change) => new StoredStream
    {
        Topic = stream.Topic.Name,
        Copy = InventoryExchange.Describe(stream, change.Held, _context),
        Bytes = change.Bytes,
        Saved = _context.Now.Micros,
    }.ToByteArray();

    private void Restore(StoredStream stored)
    {
        var (head, held) = (stored.Copy.Head, RangeSet.Of(stored.Copy.Held));
        var stream = _catalog.GetDurable(head.Stream.ToStreamId(), stored.Topic);
        stream.Publisher = head.Publisher.IsEmpty ? null : new PeerId(head.Publisher.Span);
        (stream.FirstAt, stream.Released) = (TimeOf(head.FirstAge), RangeSet.Of(stored.Copy.Released));
        var last = new TimestampedSequence(Math.Max(head.Last, held.Last), TimeOf(held.Last > head.Last ? 0 : head.LastAge));
        _catalog.Extend(stream, last, (held.IsEmpty ? TimeOf(age: 0) : _context.Now) + _context.Settings.RememberStreamsFor);
        Apply(stream, new Change(held) { Bytes = stored.Bytes });

        Instant TimeOf(ulong age) => Instant.Min(new Instant(stored.Saved - (long)age), _context.StartedAt);
    }

    private Change ChangeOf(DurableStream stream) =>
        _changes.GetValueOrDefault(stream) ?? (_changes[stream] = new Change(stream.Held.Clone()) { Bytes = stream.Bytes });

    private T? Try<T>(Func<T> read, DurableStream stream)
    {
        try
        {
            return read();
        }
        catch (IOException failure)
        {
            // A member that has asked in vain must learn that the copy still exists.
            stream.Topic.Announce(stream);
            _context.OnFileFailure(failure);
            return default;
        }
    }

    /// <summary>What a stream will hold after the next commit.</summary>
    private sealed record Change(RangeSet Held)
    {
        public long Bytes { get; set; }
    }
}
