using HyperToken.Messaging.Log;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using Microsoft.Data.Sqlite;
using static SQLitePCL.raw;

namespace HyperToken.Sqlite.Log;

/// <summary>The tables of an open log file, and the transactions that change them.</summary>
internal sealed class LogTables
{
    public const string Schema = EntryTable.Schema + StreamHeadTable.Schema + CursorTable.Schema + AddedSchema;

    /// <summary>The tables that a file of format 1 may lack.</summary>
    private const string AddedSchema = StreamEndTable.Schema + MemberCursorTable.Schema + MetadataTable.Schema + RunningTimeTable.Schema
        + $"CREATE TABLE IF NOT EXISTS eviction_notes {StreamBlobTable.Columns};";

    private readonly SqliteConnection _connection;
    private readonly Statements _sql;
    private readonly DiskSpace _space;
    private readonly StoreWarning _warn;
    private readonly StreamHeadTable _heads;
    private readonly StreamEndTable _ends;
    private readonly StreamBlobTable _notes;
    private readonly MemberCursorTable _memberCursors;
    private readonly MetadataTable _metadata;
    private readonly EntryAges _ages;
    private readonly Retention _retention;

    /// <summary>
    /// Whether the file has the tables of <see cref="AddedSchema"/>. A file without them gets them only with its first commit, so that it
    /// can be opened on a full disk.
    /// </summary>
    private bool _hasAddedTables;
    private bool _hasCommitted;
    private string? _secureDelete;

    /// <param name="connection">The file.</param>
    /// <param name="sql">Its statements.</param>
    /// <param name="space">Its disk space.</param>
    /// <param name="settings">The limits.</param>
    /// <param name="warn">Receives warnings, and prefixes each with the file's name.</param>
    public LogTables(SqliteConnection connection, Statements sql, DiskSpace space, LogSettings settings, StoreWarning warn)
    {
        _connection = connection;
        _sql = sql;
        _space = space;
        _warn = warn;
        Entries = new EntryTable(sql, OnDamage);
        _heads = new StreamHeadTable(sql, OnDamage);
        _ends = new StreamEndTable(sql, OnDamage);
        Cursors = new CursorTable(sql, OnDamage);
        _memberCursors = new MemberCursorTable(sql, OnDamage);
        _metadata = new MetadataTable(sql, OnDamage);
        _ages = new EntryAges(new RunningTimeTable(sql, OnDamage), Entries, settings.KeepFor);
        _retention = new Retention(Entries, _ages, space, settings);
        _notes = new StreamBlobTable(sql, "eviction_notes", () => OnDamage("the topics of evicted messages"));
        Durable = new DurableTables(sql, space, _metadata, OnDamage);

        // This table stands for all that AddedSchema creates before it.
        _hasAddedTables = sql.HasTable("running_time");
        if (_hasAddedTables)
            _ages.Load();

        Bytes = space.ReadSize().Used;

        // A full table may have lost cursors, even if the file has no record of that.
        MayHaveDroppedCursors = Cursors.IsFull() || (_hasAddedTables && _metadata.Read(MetadataTable.DroppedCursor) != 0);
    }

    public EntryTable Entries { get; }

    public CursorTable Cursors { get; }

    public DurableTables Durable { get; }

    /// <inheritdoc cref="ILogStore.EvictionPolicy"/>
    public IEvictionPolicy? EvictionPolicy { set => _retention.Policy = value; }

    /// <inheritdoc cref="ILogStore.Bytes"/>
    public long Bytes { get; private set; }

    public bool MayHaveDroppedCursors { get; private set; }

    public List<StreamHead> ReadHeads()
    {
        var notes = _notes.ReadAll();
        return _heads.Read().ConvertAll(head =>
            _hasAddedTables ? head with { End = _ends.Read(head), EvictionNotes = notes.GetValueOrDefault(head.Stream) } : head);
    }

    public byte[]? ReadMemberCursor(MemberCursorKey key) => _hasAddedTables ? _memberCursors.Read(key) : null;

    public IReadOnlyList<(MemberCursorKey, byte[])> ReadAllCursors() =>
        [.. Cursors.ReadAll(), .. _hasAddedTables ? _memberCursors.ReadAll() : []];

    /// <summary>Commits a batch, and evicts old entries: up to about <paramref name="stepBytes"/> more than the batch adds.</summary>
    public void Commit(LogBatch batch, Instant now, long stepBytes)
    {
        if (!_hasCommitted)
            Entries.SeedIds(now);

        var exceededLimits = Transact(() =>
        {
            if (!_hasCommitted)
                Upgrade();

            _ages.Advance(now);
            Apply(batch, stepBytes);
            return SaveCursors(batch, now);
        });
        _hasAddedTables = _hasCommitted = true;
        foreach (var limit in exceededLimits)
        {
            MayHaveDroppedCursors = true;
            _warn("cursor dropped", $"keeps at most {limit}, and has dropped the least recently saved one.");
        }
    }

    /// <param name="batch">The changes.</param>
    /// <param name="now">The time.</param>
    /// <param name="overwrites">
    /// Whether to overwrite the pages that become free, which takes their size in the -wal file. Not only a purge has to: any commit may
    /// move a message to another page, and leave a copy that a later purge would not find.
    /// </param>
    public void Commit(DurableBatch batch, Instant now, bool overwrites = true) =>
        Durable.OnCommit(Transact(() => Durable.Apply(batch, now, Bytes), secureDelete: overwrites ? "ON" : "FAST"));

    /// <summary>Removes the oldest entries in a commit of their own. Returns false if there are none.</summary>
    public bool RemoveOldest(long bytes) => Transact(() => _retention.RemoveOldest(bytes));

    /// <summary>Removes the first entries of a stream in a commit of their own. Returns false if there are none.</summary>
    public bool RemoveFirst(StreamId stream, long count) => Transact(() => Entries.RemoveFirst(stream, count));

    /// <summary>Broadcasts cannot be purged, so their commits need not pay for SQLite's <c>secure_delete</c>.</summary>
    private T Transact<T>(Func<T> change, string secureDelete = "OFF")
    {
        if (secureDelete != _secureDelete)
        {
            SqliteException.ThrowExceptionForRC(sqlite3_exec(_connection.Handle, $"PRAGMA secure_delete = {secureDelete}"), db: null);
            _secureDelete = secureDelete;
        }

        _sql["BEGIN IMMEDIATE"].Run();
        try
        {
            var result = change();
            var (total, used) = _space.ReadSize();
            _space.Require(total);
            _sql["COMMIT"].Run();
            _space.FileBytes = total;
            Bytes = used;
            return result;
        }
        catch
        {
            // After some failures SQLite has rolled back already, and this statement fails harmlessly.
            sqlite3_exec(_connection.Handle, "ROLLBACK");
            Entries.OnRollback();
            Durable.OnRollback();
            _ages.OnRollback();
            _retention.OnRollback();
            throw;
        }
    }

    /// <summary>Adds the tables that the file lacks, and removes their rows for streams without a head.</summary>
    private void Upgrade()
    {
        _sql.RunScript(AddedSchema);
        _ends.RemoveOrphans();
        _sql["DELETE FROM eviction_notes WHERE stream NOT IN (SELECT stream FROM heads)"].Run();
    }

    private void Apply(LogBatch batch, long stepBytes)
    {
        foreach (var stream in batch.Forgotten)
        {
            Entries.Remove(stream);
            _heads.Remove(stream);
            _ends.Remove(stream);
            _notes.Remove(stream);
        }

        _retention.EvictToFit(batch.Entries, batch.Forgotten.Count == 0 ? Bytes : _space.ReadSize().Used, Durable.Bytes, stepBytes);
        foreach (var entry in batch.Entries)
            Entries.Add(entry);
        foreach (var head in batch.Heads)
        {
            _heads.Save(head);
            _ends.Save(head);
            if (head.EvictionNotes is { } notes)
                _notes.Save(head.Stream, notes);
        }
    }

    /// <summary>Saves the cursors of a batch. Returns a description of each limit that has evicted a cursor.</summary>
    private HashSet<string> SaveCursors(LogBatch batch, Instant now)
    {
        var exceededLimits = new HashSet<string>();
        foreach (var (key, cursor) in batch.Cursors)
        {
            var hasEvicted = Cursors.Save(key, cursor, now);
            if (hasEvicted)
                exceededLimits.Add($"{CursorTable.MaxCursors} cursors");
        }

        foreach (var (key, cursor) in batch.MemberCursors)
        {
            var hasEvicted = _memberCursors.Save(key, cursor);
            if (hasEvicted)
                exceededLimits.Add($"{MemberCursorTable.MaxCursors} cursors of other members");
        }

        if (exceededLimits.Count > 0)
            _metadata.Save(MetadataTable.DroppedCursor, 1);

        return exceededLimits;
    }

    private void OnDamage(string row) =>
        _warn("damaged", $"has a damaged row ({row}). It counts as missing, and is fetched from peers that have it. Check the disk.");
}
