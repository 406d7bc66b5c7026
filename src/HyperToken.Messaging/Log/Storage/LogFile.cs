using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Batches changes for the <see cref="ILogStore"/>, and commits them together. Failures of the store do not propagate: the peer continues
/// from memory.
/// </summary>
internal sealed class LogFile
{
    /// <summary>How long changes are batched if no caller waits for them.</summary>
    private static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);

    /// <summary>The store removes old entries as it writes, so an idle log writes at this interval too.</summary>
    private static readonly TimeSpan MaxWriteInterval = TimeSpan.FromMinutes(1);

    private readonly LogContext _context;
    private readonly ILogStore _store;
    private readonly List<LogEntry> _entries = [];
    private readonly HashSet<LogStream> _heads = [];
    private readonly HashSet<StreamId> _storedStreams = [];
    private readonly List<StreamId> _forgotten = [];
    private readonly Dictionary<SubscriptionKey, byte[]> _cursors = [];
    private readonly Dictionary<MemberCursorKey, byte[]> _memberCursors = [];
    private List<Action<IOException?>> _waiting = [];
    private long _pendingBytes;
    private Instant _writeAt;

    /// <exception cref="IOException">The store cannot be read.</exception>
    public LogFile(LogContext context, ILogStore store, StreamCatalog catalog)
    {
        _context = context;
        _store = store;
        foreach (var head in store.ReadHeads())
        {
            _storedStreams.Add(head.Stream);
            catalog.Restore(CorrectTimes(head));
        }

        catalog.Changed += Save;
        catalog.Forgotten += Forget;
    }

    public long Bytes => _store.Bytes;

    /// <inheritdoc cref="ILogStore.KnowsAllCursors"/>
    public bool KnowsAllCursors => _store.KnowsAllCursors;

    /// <summary>Why the last write failed, or null if it did not.</summary>
    public IOException? Failure { get; private set; }

    public Instant NextDeadline => _waiting.Count > 0 ? Instant.Zero : _writeAt;

    /// <summary>
    /// Reads entries, or none if the store fails. A time in the future means that the clock was set back, and is corrected.
    /// </summary>
    public IReadOnlyList<LogEntry> Read(LogStream stream, ulong from, int bytes) =>
        [.. (Try(() => _store.Read(stream.Id, from, bytes)) ?? [])
            .Select(entry => entry.At > _context.Now ? entry with { At = _context.StartedAt } : entry)];

    public TimestampedSequence LastBefore(LogStream stream, Instant time) => Try(() => _store.LastBefore(stream.Id, time));

    /// <summary>Reads a cursor. Returns false if the store cannot be read.</summary>
    public bool TryReadCursor(SubscriptionKey key, out byte[]? cursor)
    {
        (var isRead, cursor) = Try(() => (true, _store.ReadCursor(key)));
        return isRead;
    }

    /// <inheritdoc cref="TryReadCursor(SubscriptionKey, out byte[])"/>
    public bool TryReadCursor(MemberCursorKey key, out byte[]? cursor)
    {
        (var isRead, cursor) = Try(() => (true, _store.ReadMemberCursor(key)));
        return isRead;
    }

    /// <inheritdoc cref="ILogStore.ReadAllCursors"/>
    public IReadOnlyList<(MemberCursorKey Key, byte[] Cursor)>? ReadAllCursors() => Try(_store.ReadAllCursors);

    public void Append(LogStream stream, LogEntry entry)
    {
        if (Failure is not null && _pendingBytes > _context.PeerSettings.Broadcast.Repair.MaxBytes)
        {
            stream.LastDropped = Math.Max(stream.LastDropped, entry.Last);
            _context.Counters.Dropped++;
            return;
        }

        _entries.Add(entry);
        _pendingBytes += entry.Bytes.Length;
        WriteSoon();
    }

    public void Save(LogStream stream)
    {
        if (stream is DurableStream)
            return;
        _heads.Add(stream);
        WriteSoon();
    }

    /// <summary>Queues a cursor. It schedules no write, because the caller requests one with <c>AfterCommit</c>.</summary>
    public void Save(SubscriptionKey key, byte[] cursor) => _cursors[key] = cursor;

    public void Save(MemberCursorKey key, byte[] cursor)
    {
        if (_memberCursors.Count < KeptCursors.MaxCursors || _memberCursors.ContainsKey(key))
            _memberCursors[key] = cursor;
        else
            _context.Counters.Dropped++;

        WriteSoon();
    }

    /// <summary>Reports when all changes so far are on disk, or why they are not.</summary>
    public void AfterCommit(Action<IOException?> report)
    {
        // The changes of a failing file may have been dropped, so a later success says nothing about them.
        var earlier = Failure;
        _waiting.Add(failure => report(earlier ?? failure));
    }

    public void Advance()
    {
        if (_context.Now >= _writeAt || (_waiting.Count > 0 && Failure is null))
            Commit();
        if (_waiting.Count == 0)
            return;

        var waiting = _waiting;
        _waiting = [];
        waiting.ForEach(report => report(Failure));
    }

    /// <summary>Commits everything, including the notes about what that commit evicts.</summary>
    public void CommitBeforeClose()
    {
        Commit();
        if (_heads.Count > 0 && Failure is null)
            Commit();
    }

    private void Commit()
    {
        // The store's evictions change streams, which then wait for the next commit.
        LogStream[] streams = [.. _heads];
        var heads = Array.ConvertAll(streams, stream => stream.ToHead());
        Array.ForEach(streams, stream => stream.EvictionNotes.IsSaved = true);
        _heads.Clear();
        try
        {
            using var operation = _context.UseDisk();
            _store.Write(new LogBatch(_entries, heads, _forgotten, _cursors) { MemberCursors = _memberCursors }, _context.Now);
        }
        catch (IOException failure)
        {
            Array.ForEach(streams, stream => stream.EvictionNotes.IsSaved = false);
            _heads.UnionWith(streams);
            Failure = failure;
            _writeAt = _context.Now + RetryAfter;
            _context.OnFileFailure(failure);
            return;
        }

        Failure = null;
        _writeAt = _context.Now + (_heads.Count > 0 ? Linger : MaxWriteInterval);
        _pendingBytes = 0;
        _storedStreams.UnionWith(streams.Select(stream => stream.Id));
        _entries.Clear();
        _forgotten.Clear();
        _cursors.Clear();
        _memberCursors.Clear();
    }

    /// <summary>
    /// Corrects a stored stream's times, because the clock may have changed since an earlier process wrote them. No message time may lie in
    /// the future, and a stream must not expire while the store retains its messages.
    /// </summary>
    private StreamHead CorrectTimes(StreamHead head)
    {
        var keptUntil = _context.Now + _context.Settings.KeepFor;
        return head with
        {
            FirstAt = Instant.Min(head.FirstAt, _context.StartedAt),
            LastAt = Instant.Min(head.LastAt, _context.StartedAt),
            ForgetAt = head.ForgetAt < keptUntil && _store.Read(head.Stream, from: 0, bytes: 1).Count > 0 ? keptUntil : head.ForgetAt,
        };
    }

    private void Forget(LogStream stream)
    {
        _heads.Remove(stream);
        _entries.RemoveAll(entry => entry.Stream == stream.Id);
        if (_storedStreams.Remove(stream.Id))
            _forgotten.Add(stream.Id);
    }

    private void WriteSoon()
    {
        // An entry must reach the file before it is evicted from memory.
        var limits = _context.PeerSettings.Broadcast.Repair;
        var isLarge = _pendingBytes > limits.MaxBytes / 16 || _entries.Count > limits.MaxMessages / 16;
        if (Failure is null)
            _writeAt = Instant.Min(_writeAt, isLarge ? _context.Now : _context.Now + Linger);
    }

    private T? Try<T>(Func<T> read)
    {
        try
        {
            using var operation = _context.UseDisk();
            return read();
        }
        catch (IOException failure)
        {
            _context.OnFileFailure(failure);
            return default;
        }
    }
}
