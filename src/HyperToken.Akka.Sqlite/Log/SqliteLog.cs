using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Log;
using HyperToken.Storage;
using Microsoft.Data.Sqlite;
using static SQLitePCL.raw;

namespace HyperToken.Sqlite;

/// <summary>A peer's log in a file of SQLite. Other programs may read the file meanwhile, but a second peer is refused.</summary>
internal sealed class SqliteLog : ILogStore
{
    private const int PageBytes = 8 << 10;
    private const long MaxWalBytes = 8 << 20;

    /// <summary>The tables that came after the first version of format 1. Earlier versions ignore them.</summary>
    private const string AddedSchema = EndTable.Schema + MemberCursorTable.Schema + FactTable.Schema + RunningTimeTable.Schema;

    private readonly string _path;
    private readonly Action<string> _warn;
    private readonly Statements _sql;
    private readonly EntryTable _entries;
    private readonly HeadTable _heads;
    private readonly CursorTable _cursors;
    private readonly EndTable _ends;
    private readonly MemberCursorTable _memberCursors;
    private readonly FactTable _facts;
    private readonly EntryAges _ages;
    private readonly Retention _retention;
    private WriterLock? _lock;
    private long _pageBytes;
    private bool _isNew;

    /// <summary>False while a file of an earlier version lacks the tables that were added since. The first commit creates them.</summary>
    private bool _hasAddedTables;
    private bool _hasCommitted;

    /// <summary>Opens a file, which is created if it does not exist.</summary>
    /// <param name="settings">The path and the limits.</param>
    /// <param name="warn">Hears of trouble that the store has overcome.</param>
    /// <exception cref="LogFileException">The file cannot be used.</exception>
    public SqliteLog(LogSettings settings, Action<string> warn)
    {
        (_path, _warn) = (Path.GetFullPath(settings.Path!), warn);
        Connection = Connections.To(_path);
        _sql = new Statements(Connection);
        (_entries, _heads, _cursors) = (new EntryTable(_sql, OnDamage), new HeadTable(_sql, OnDamage), new CursorTable(_sql, OnDamage));
        (_ends, _facts) = (new EndTable(_sql, OnDamage), new FactTable(_sql, OnDamage));
        _memberCursors = new MemberCursorTable(_sql, OnDamage);
        _ages = new EntryAges(new RunningTimeTable(_sql, OnDamage), _entries, settings.KeepFor);
        _retention = new Retention(_entries, _ages, settings);
        try
        {
            if (!Connection.OpenForWriting(_ => Prepare(settings)))
                warn($"Other programs cannot read the log file {_path} while this peer runs: the disk is full, or offers no shared memory.");

            Bytes = ReadUsedBytes();
            if (_hasAddedTables)
                _ages.Load();

            // An earlier version drops cursors from a full table without leaving a note.
            KnowsAllCursors = !_isNew && !_cursors.IsFull() && (!_hasAddedTables || _facts.Read(FactTable.DroppedCursor) == 0);
        }
        catch (Exception failure)
        {
            Dispose();
            throw failure as LogFileException ?? FileKind.Log.Unusable(_path, failure);
        }
    }

    public long Bytes { get; private set; }

    public bool KnowsAllCursors { get; private set; }

    internal SqliteConnection Connection { get; }

    public IReadOnlyList<StreamHead> ReadHeads() =>
        Use(() => _heads.Read().ConvertAll(head => _hasAddedTables ? head with { End = _ends.Read(head) } : head));

    public byte[]? ReadCursor(SubscriptionKey key) => Use(() => _cursors.Read(key));

    public byte[]? ReadMemberCursor(MemberCursorKey key) => Use(() => _hasAddedTables ? _memberCursors.Read(key) : null);

    public IReadOnlyList<LogEntry> Read(StreamId stream, ulong from, int bytes) => Use(() => _entries.Read(stream, from, bytes));

    public DatedNumber LastBefore(StreamId stream, Instant time) => Use(() => _entries.LastBefore(stream, time));

    public void Write(LogBatch batch, Instant now) => Bytes = Use(() =>
    {
        _sql["BEGIN IMMEDIATE"].Run();
        try
        {
            if (!_hasCommitted)
            {
                Upgrade();
                _entries.BeginIds(now);
            }

            _ages.Advance(now);
            Apply(batch);
            var dropped = SaveCursors(batch, now);
            var bytes = ReadUsedBytes();
            _sql["COMMIT"].Run();
            _hasAddedTables = _hasCommitted = true;
            foreach (var limit in dropped)
            {
                KnowsAllCursors = false;
                _warn($"The log file {_path} keeps at most {limit}, and has dropped the one that was saved longest ago.");
            }

            return bytes;
        }
        catch
        {
            // After some failures SQLite has rolled back already, and this one fails without harm.
            sqlite3_exec(Connection.Handle, "ROLLBACK");
            _entries.OnRollback();
            throw;
        }
    });

    public void Dispose()
    {
        _sql.Dispose();
        Connection.Dispose();
        _lock?.Dispose();
    }

    private void Prepare(LogSettings settings)
    {
        var isNew = FileKind.Log.IsNew(Connection, _path);

        // SQLite opens a file that it may not write, and would fail only at the first commit.
        if (sqlite3_db_readonly(Connection.Handle, "main") == 1)
            SqliteException.ThrowExceptionForRC(SQLITE_READONLY, db: null);

        _lock ??= new WriterLock(Connection);
        var walBytes = Math.Min(settings.KeepBytes / 4, MaxWalBytes);
        Connection.Run($"""
            PRAGMA busy_timeout = 1000;
            PRAGMA page_size = {PageBytes};
            PRAGMA journal_mode = WAL;
            PRAGMA synchronous = {(settings.Sync ? "FULL" : "NORMAL")};
            PRAGMA wal_autocheckpoint = {walBytes / PageBytes};
            PRAGMA journal_size_limit = {2 * walBytes};
            """);

        // The peer that held the lock may have created the tables meanwhile.
        if (isNew && FileKind.Log.IsNew(Connection, _path))
        {
            _isNew = true;
            Connection.Run($"BEGIN; {FileKind.Log.Mark} {EntryTable.Schema} {HeadTable.Schema} {CursorTable.Schema} {AddedSchema} COMMIT");
        }

        _hasAddedTables = Connection.Number("SELECT count(*) FROM sqlite_schema WHERE name = 'running_time'") > 0;
        _pageBytes = Connection.Number("PRAGMA page_size");
    }

    /// <summary>Catches up with an earlier version's use of the file. Opening does not do it, so that it works on a full disk.</summary>
    private void Upgrade()
    {
        SqliteException.ThrowExceptionForRC(sqlite3_exec(Connection.Handle, AddedSchema), Connection.Handle);
        _ends.RemoveOrphans();
    }

    private void Apply(LogBatch batch)
    {
        foreach (var stream in batch.Forgotten)
        {
            _entries.Remove(stream);
            _heads.Remove(stream);
            _ends.Remove(stream);
        }

        _retention.MakeRoom(batch.Entries, batch.Forgotten.Count == 0 ? Bytes : ReadUsedBytes());
        foreach (var entry in batch.Entries)
            _entries.Add(entry);
        foreach (var head in batch.Heads)
        {
            _heads.Save(head);
            _ends.Save(head);
        }
    }

    /// <summary>Returns the limits that have pushed out a cursor.</summary>
    private HashSet<string> SaveCursors(LogBatch batch, Instant now)
    {
        var limits = new HashSet<string>();
        foreach (var (key, cursor) in batch.Cursors)
        {
            if (_cursors.Save(key, cursor, now))
                limits.Add($"{CursorTable.MaxCursors} cursors");
        }

        foreach (var (key, cursor) in batch.MemberCursors)
        {
            if (_memberCursors.Save(key, cursor))
                limits.Add($"{MemberCursorTable.MaxCursors} cursors of other members");
        }

        if (limits.Count > 0)
            _facts.Save(FactTable.DroppedCursor, 1);

        return limits;
    }

    private long ReadUsedBytes() => (_sql["PRAGMA page_count"].Scalar() - _sql["PRAGMA freelist_count"].Scalar()) * _pageBytes;

    private T Use<T>(Func<T> work)
    {
        // Reads check too, because they prove to publishers that a message is on this disk.
        _lock!.CheckFile();
        try
        {
            return work();
        }
        catch (SqliteException failure)
        {
            throw FileKind.Log.Unusable(_path, failure);
        }
    }

    private void OnDamage(string row) =>
        _warn($"The log file {_path} has a damaged row ({row}). It counts as missing, and is fetched from peers that have it. Check the disk.");
}
