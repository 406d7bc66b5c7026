using HyperToken.Messaging.Log;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Sqlite.Log;

/// <summary>
/// Stores the messages of a log file, one <see cref="LogEntry"/> per row. New rows go to the end of the table, and there is only one index,
/// so that a commit writes few pages.
/// </summary>
/// <param name="sql">The file.</param>
/// <param name="onDamage">Called with a description of each damaged row.</param>
/// <param name="name">The name of the table.</param>
internal sealed class EntryTable(Statements sql, Action<string> onDamage, string name = "entries")
{
    public const string Schema = $"CREATE TABLE entries {Columns}; CREATE INDEX entries_by_number ON entries {IndexColumns};";

    public const string IndexColumns = "(stream, last, at)";

    public const string Columns = """
        (
            id INTEGER PRIMARY KEY,   -- grows in the order of writing
            stream BLOB NOT NULL,     -- one life of one publisher
            first INTEGER NOT NULL,   -- the numbers of the messages
            last INTEGER NOT NULL,
            at INTEGER NOT NULL,      -- their arrival, in microseconds of Unix time
            chunked INTEGER NOT NULL, -- 0 if bytes is an envelope, 1 if it is a ChunkList of log.proto
            checksum INTEGER NOT NULL,
            bytes BLOB NOT NULL
        )
        """;

    private const string Select = "SELECT stream, first, last, at, bytes, chunked, checksum FROM @table";

    /// <summary>For each stream, an upper bound of its sequence numbers in the table.</summary>
    private readonly Dictionary<StreamId, ulong> _ends = [];
    private readonly Dictionary<string, Statement> _statements = [];
    private long _lastId;

    /// <summary>Returns a statement in which <c>@table</c> stands for this table.</summary>
    private Statement this[string text] =>
        _statements.GetValueOrDefault(text) ?? (_statements[text] = sql[text.Replace("@table", name, StringComparison.Ordinal)]);

    /// <inheritdoc cref="ILogStore.Read"/>
    public List<LogEntry> Read(StreamId stream, ulong from, int bytes)
    {
        var entries = new List<LogEntry>();
        using var rows = this[$"{Select} WHERE stream = ? AND last >= ? ORDER BY last"].Bind(stream).Bind(from).Read();
        while ((bytes > 0 || entries.Count == 0) && rows.Next())
        {
            if (EntryOf(rows) is { } entry)
            {
                entries.Add(entry);
                bytes -= entry.Bytes.Length;
            }
        }

        return entries;
    }

    /// <summary>Returns the entry in a row, or null if the row is gone or damaged.</summary>
    public LogEntry? Read(long id)
    {
        using var rows = this[$"{Select} WHERE id = ?"].Bind(id).Read();
        return rows.Next() ? EntryOf(rows) : null;
    }

    /// <summary>Returns the id of the row that was written last, or 0.</summary>
    public long ReadLastId() => this["SELECT max(id) FROM @table"].Scalar();

    /// <summary>Returns the checksum in a row, or null if the row is gone.</summary>
    public long? ReadChecksum(long id)
    {
        using var rows = this["SELECT checksum FROM @table WHERE id = ?"].Bind(id).Read();
        return rows.Next() ? rows.Integer(0) : null;
    }

    /// <summary>Returns the id of the row that was written after another, or 0.</summary>
    public long ReadIdAfter(long id) => this["SELECT min(id) FROM @table WHERE id > ?"].Bind(id).Scalar();

    /// <summary>
    /// Finds the last message before a time by binary search. Times grow with sequence numbers, except for entries that arrived late. To
    /// see past those, each probe looks at 256 entries. A longer run of late entries can make the result too early, and then a reader gets
    /// extra messages.
    /// </summary>
    public TimestampedSequence LastBefore(StreamId stream, Instant time)
    {
        var probe =
            this["SELECT max(last), at FROM (SELECT last, at FROM @table WHERE stream = ? AND last >= ? ORDER BY last LIMIT 256) "
                + "WHERE at < ?"];
        TimestampedSequence found = default;
        for (var high = ReadEnd(stream); found.Number < high;)
        {
            var middle = high - ((high - found.Number) / 2);
            using var rows = probe.Bind(stream).Bind(middle).Bind(time).Read();
            if (rows.Next() && rows.UnsignedInteger(0) >= middle)
                found = new TimestampedSequence(rows.UnsignedInteger(0), rows.Time(1));
            else
                high = middle - 1;
        }

        return found;
    }

    /// <summary>
    /// Seeds the ids of new rows, before this process deletes any row. SQLite would reuse the ids of deleted rows. A program that follows
    /// the file would then miss the new rows, and retention would treat them as old.
    /// </summary>
    public void SeedIds(Instant now) => _lastId = Math.Max(_lastId, Math.Max(now.Micros, ReadLastId()));

    public void Add(LogEntry entry)
    {
        var end = _ends.TryGetValue(entry.Stream, out var known) ? known : ReadEnd(entry.Stream);
        _ends[entry.Stream] = Math.Max(end, entry.Last);
        if (entry.First <= end)
        {
            // Skip an entry that is stored already. Read leaves out damaged rows, so those are replaced.
            // A budget of one byte reads a single entry.
            if (Read(entry.Stream, entry.Last, bytes: 1) is [var next] && next.First <= entry.First)
                return;

            this["DELETE FROM @table WHERE stream = ? AND last BETWEEN ? AND ?"].Bind(entry.Stream)
                .Bind(entry.First)
                .Bind(entry.Last)
                .Run();
        }

        this["INSERT INTO @table VALUES (?, ?, ?, ?, ?, ?, ?, ?)"].Bind(++_lastId)
            .Bind(entry.Stream)
            .Bind(entry.First)
            .Bind(entry.Last)
            .Bind(entry.At)
            .Bind(entry.IsChunked)
            .Bind(ChecksumOf(entry))
            .Bind(entry.Bytes.Span)
            .Run();
    }

    public void Remove(StreamId stream)
    {
        this["DELETE FROM @table WHERE stream = ?"].Bind(stream).Run();
        _ends.Remove(stream);
    }

    /// <summary>
    /// Removes up to <paramref name="count"/> entries from the beginning of a stream. Returns false if the stream has none.
    /// </summary>
    public bool RemoveFirst(StreamId stream, long count) =>
        this["DELETE FROM @table WHERE id IN (SELECT id FROM @table WHERE stream = ? ORDER BY last LIMIT ?)"]
            .Bind(stream).Bind(count).Run() > 0;

    public void Remove(EntryRow row) => this["DELETE FROM @table WHERE id = ?"].Bind(row.Id).Run();

    public void Remove(LogEntry entry) =>
        this["DELETE FROM @table WHERE stream = ? AND last = ?"].Bind(entry.Stream).Bind(entry.Last).Run();

    public void OnRollback() => _ends.Clear();

    /// <summary>
    /// Enumerates the entries of all streams, oldest first and in order within each stream. No read stays open between two steps.
    /// </summary>
    /// <param name="skip">Maps the end of a stream's previous row, or 0, to the sequence number after which to continue.</param>
    /// <param name="rankOf">Maps a row id to a rank. Rows are sorted by rank first, then by date.</param>
    public IEnumerable<EntryRow> OldestFirst(Func<StreamId, ulong, ulong> skip, Func<long, int>? rankOf = null)
    {
        var fronts = new PriorityQueue<EntryRow, (int, Instant, long)>();
        foreach (var stream in Streams())
            EnqueueAfter(stream, skip(stream, 0));

        while (fronts.TryDequeue(out var row, out _))
        {
            yield return row;
            EnqueueAfter(row.Stream, skip(row.Stream, row.Last));
        }

        void EnqueueAfter(StreamId stream, ulong number)
        {
            using var rows = this["SELECT id, last, at, length(bytes), first FROM @table WHERE stream = ? AND last > ? ORDER BY last"]
                .Bind(stream)
                .Bind(number)
                .Read();

            // Repeat the query's condition, so that a damaged row cannot cause an endless loop.
            if (rows.Next() && rows.UnsignedInteger(1) > number)
            {
                var row = new EntryRow(
                    rows.Integer(0), stream, number, rows.UnsignedInteger(4), rows.UnsignedInteger(1), rows.Time(2), rows.Integer(3));
                fronts.Enqueue(row, (rankOf?.Invoke(row.Id) ?? 0, row.At, row.Id));
            }
        }
    }

    private static long ChecksumOf(LogEntry entry) =>
        Checksum.Of(entry.Bytes.Span, entry.Stream.High, entry.Stream.Low, entry.First, entry.Last, (ulong)entry.At.Micros, entry.IsChunked
            ? 1u
            : 0u);

    private HashSet<StreamId> Streams()
    {
        // The query jumps from stream to stream in the index, without reading the entries in between.
        using var rows = this["""
            WITH RECURSIVE found (id) AS (
                SELECT min(stream) FROM @table UNION SELECT (SELECT min(stream) FROM @table WHERE stream > found.id) FROM found)
            SELECT id FROM found WHERE id NOT NULL
            """].Read();
        var streams = new HashSet<StreamId>();
        while (rows.Next())
            streams.Add(rows.Stream(0));

        return streams;
    }

    private ulong ReadEnd(StreamId stream) => (ulong)this["SELECT max(last) FROM @table WHERE stream = ?"].Bind(stream).Scalar();

    private LogEntry? EntryOf(Statement.Rows row)
    {
        var entry = new LogEntry(
            row.Stream(0),
            row.UnsignedInteger(1),
            row.UnsignedInteger(2),
            row.Time(3),
            row.Bytes(4).ToArray(),
            IsChunked: row.Integer(5) != 0);
        if (ChecksumOf(entry) == row.Integer(6))
            return entry;

        onDamage($"messages {entry.First} to {entry.Last} of a publisher");
        return null;
    }
}

/// <summary>The place and size of an entry in the file. It is the first row of its stream that ends after <c>After</c>.</summary>
internal readonly record struct EntryRow(long Id, StreamId Stream, ulong After, ulong First, ulong Last, Instant At, long Bytes);
