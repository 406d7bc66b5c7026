using HyperToken.Messaging.Log;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Storage;
using Microsoft.Data.Sqlite;
using static SQLitePCL.raw;

namespace HyperToken.Sqlite.Log;

/// <summary>A peer's log in a SQLite file. Other programs may read the file meanwhile, but a second peer is refused.</summary>
internal sealed class SqliteLog : ILogStore, IDurableStore
{
    private const int PageBytes = 8 << 10;
    private const long MaxWalBytes = 32 << 20;

    /// <summary>Even a commit of one short message writes a page of its table, of the index, and of the streams.</summary>
    private const int MinCommitBytes = 3 * PageBytes;

    /// <summary>A checkpoint stalls publishers while it copies the new messages, so it comes after this many bytes.</summary>
    private const int CheckpointBytes = 4 << 20;

    private readonly string _path;
    private readonly StoreWarning _warn;
    private readonly long _walBytes;
    private readonly Statements _sql;
    private readonly LogTables _tables;
    private readonly BatchWriter _writer;
    private readonly PurgeEraser _eraser;
    private readonly WalFlusher? _flusher;

    /// <summary>Whether the file had a cursor of this node when it was opened. If not, it may be the replacement of a lost file.</summary>
    private readonly bool _hadLocalCursor;
    private WriterLock? _lock;
    private long _bytesSinceCheckpoint;

    /// <summary>Opens a file, which is created if it does not exist.</summary>
    /// <param name="settings">The path and the limits.</param>
    /// <param name="warn">Receives warnings about problems that the store has recovered from.</param>
    /// <exception cref="LogFileException">The file cannot be used.</exception>
    public SqliteLog(LogSettings settings, StoreWarning warn)
    {
        _path = Path.GetFullPath(settings.Path!);
        _warn = warn;
        _walBytes = WalBytesFor(settings.KeepBytes);
        Connection = Connections.Create(_path);
        _sql = new Statements(Connection);
        try
        {
            var isShared = Connection.OpenForWriting(_ => Prepare(settings));
            if (!DiskSpace.TryAllocateForCheckpoint(Connection))
            {
                CloseAndRescue();
                isShared = Connection.OpenForWriting(_ => Prepare(settings));
            }

            if (!isShared)
                Warn("not shared", "cannot be read by other programs while this peer runs: the disk is full, or offers no shared memory.");

            var space = new DiskSpace(Connection, _sql, _walBytes);
            _tables = new LogTables(Connection, _sql, space, settings, Warn);
            _writer = new BatchWriter(_tables, space, Warn);
            _eraser = new PurgeEraser(Connection, space, Warn);
            _flusher = settings.Sync ? null : new WalFlusher($"{Connection.DataSource}-wal", Warn);
            _hadLocalCursor = _tables.Cursors.HasLocalCursor();
        }
        catch (Exception failure)
        {
            Dispose();
            throw failure as LogFileException ?? FileKind.Log.UnusableError(_path, failure);
        }
    }

    public IDurableStore Durable => this;

    public IEvictionPolicy? EvictionPolicy { set => _tables.EvictionPolicy = value; }

    public long Bytes => _tables.Bytes;

    public bool KnowsAllCursors => _hadLocalCursor && !_tables.MayHaveDroppedCursors;

    internal SqliteConnection Connection { get; }

    public IReadOnlyList<StreamHead> ReadHeads() => Use(_tables.ReadHeads);

    public byte[]? ReadCursor(SubscriptionKey key) => Use(() => _tables.Cursors.Read(key));

    public byte[]? ReadMemberCursor(MemberCursorKey key) => Use(() => _tables.ReadMemberCursor(key));

    public IReadOnlyList<(MemberCursorKey Key, byte[] Cursor)> ReadAllCursors() => Use(() => _tables.ReadAllCursors());

    public IReadOnlyList<LogEntry> Read(StreamId stream, ulong from, int bytes) => Use(() => _tables.Entries.Read(stream, from, bytes));

    public TimestampedSequence LastBefore(StreamId stream, Instant time) => Use(() => _tables.Entries.LastBefore(stream, time));

    public void Write(LogBatch batch, Instant now) => Use(() =>
    {
        _writer.Write(batch, now);
        CheckpointIfDue(batch.Entries);
        _eraser.EraseIfDue(now);
        return true;
    });

    IReadOnlyList<byte[]> IDurableStore.ReadStreams() => Use(_tables.Durable.ReadStreams);

    IReadOnlyList<LogEntry> IDurableStore.Read(StreamId stream, ulong from, int bytes) =>
        Use(() => _tables.Durable.Read(stream, from, bytes));

    TimestampedSequence IDurableStore.LastBefore(StreamId stream, Instant time) => Use(() => _tables.Durable.LastBefore(stream, time));

    void IDurableStore.Write(DurableBatch batch, Instant now) => Use(() =>
    {
        _writer.Write(batch, now);
        _flusher?.OnCommitted(MinCommitBytes + batch.Added.Sum(entry => entry.Bytes.Length));
        CheckpointIfDue(batch.Added);
        if (batch.EndsPurge)
            _eraser.OnPurged(now);

        _eraser.EraseIfDue(now);
        return true;
    });

    public void Dispose()
    {
        _flusher?.Dispose();
        _sql.Dispose();
        Connection.Dispose();
        _lock?.Dispose();
    }

    /// <summary>A full -wal file forces a checkpoint too, and 300 small commits are enough for 8 MiB. A large log affords more.</summary>
    private static long WalBytesFor(long keepBytes) =>
        Math.Min(keepBytes / 4, Math.Clamp(keepBytes / 32, DiskSpace.MaxReservedWalBytes, MaxWalBytes));

    /// <summary>As with SQLite's own checkpoints, a failure does not undo the commit. A later commit then finds no space.</summary>
    private void CheckpointIfDue(IEnumerable<LogEntry> committed)
    {
        _bytesSinceCheckpoint += committed.Sum(entry => (long)entry.Bytes.Length);
        if (_bytesSinceCheckpoint < CheckpointBytes)
            return;

        _bytesSinceCheckpoint = 0;
        sqlite3_wal_checkpoint(Connection.Handle, "main");
    }

    private void Prepare(LogSettings settings)
    {
        // The file is incomplete while WalRescue is moving pages into it, so finish the rescue before the first read.
        if (WalRescue.HasBegun(Connection.DataSource))
        {
            _lock ??= new WriterLock(Connection);
            WalRescue.Finish(Connection.DataSource);
        }

        var isNew = FileKind.Log.IsNew(Connection, _path);

        // SQLite opens a read-only file without an error, and would fail only at the first commit.
        if (sqlite3_db_readonly(Connection.Handle, "main") == 1)
            SqliteException.ThrowExceptionForRC(SQLITE_READONLY, db: null);

        _lock ??= new WriterLock(Connection);
        if (_lock.Failure is { } cause)
            Warn("not locked", $"cannot be locked: {cause}. Make sure that no other peer uses it.");
        if (DatabaseFiles.Restrict(Connection.DataSource) is { } exposure)
            _warn("not private", exposure);

        Connection.Run($"""
            PRAGMA busy_timeout = 1000;
            PRAGMA page_size = {PageBytes};
            PRAGMA journal_mode = WAL;
            PRAGMA synchronous = {(settings.Sync ? "FULL" : "NORMAL")};
            PRAGMA wal_autocheckpoint = {_walBytes / PageBytes};
            PRAGMA journal_size_limit = {2 * _walBytes};
            """);

        // The peer that held the lock may have created the tables meanwhile.
        if (isNew && FileKind.Log.IsNew(Connection, _path))
            Connection.Run($"BEGIN; {FileKind.Log.MarkerSql} {LogTables.Schema} COMMIT");
    }

    private void CloseAndRescue()
    {
        var path = Connection.DataSource;
        var isAlone = sqlite3_exec(Connection.Handle, "PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE; COMMIT") == SQLITE_OK;
        Connection.Close();
        if (!isAlone)
            Warn(
                "stuck",
                "has filled its disk, and cannot free space while another program reads it. Stop that program, and restart the peer.");
        else if (!WalRescue.TryBegin(path))
            Warn("stuck", "has filled its disk, and cannot free space by itself. Free 64 KiB, and restart the peer.");
    }

    private T Use<T>(Func<T> work)
    {
        // Check that the file still exists even for a read, because reads prove to publishers that a message is on this disk.
        _lock!.CheckFile();
        try
        {
            return work();
        }
        catch (SqliteException failure)
        {
            throw FileKind.Log.UnusableError(_path, failure);
        }
    }

    private void Warn(string kind, string problem) => _warn(kind, $"The log file {_path} {problem}");
}
