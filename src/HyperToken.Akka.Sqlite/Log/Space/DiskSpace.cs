using Microsoft.Data.Sqlite;
using static SQLitePCL.raw;

namespace HyperToken.Sqlite.Log;

/// <summary>
/// Reserves the space that a log needs to keep working on a full disk. Even a deletion needs space in the -wal file, and only a checkpoint
/// frees that space. So the main file is preallocated before a commit grows it, and the -wal file keeps its share: a quarter of
/// both files' total size, within a lower and an upper limit.
/// </summary>
internal sealed class DiskSpace
{
    public const int MinWalBytes = 256 << 10;

    /// <summary>A larger -wal file only makes checkpoints rarer, so it gives way to messages on a full disk.</summary>
    public const int MaxReservedWalBytes = 8 << 20;

    /// <summary>The -wal file is extended in steps of this size, so that most commits need not look at it.</summary>
    private const int WalStepBytes = 64 << 10;

    private readonly SqliteConnection _connection;
    private readonly Statements _sql;
    private readonly string _walPath;
    private readonly long _maxWalBytes;
    private long _reservedWalBytes;

    /// <param name="connection">The file.</param>
    /// <param name="sql">Its statements.</param>
    /// <param name="maxWalBytes">The size of the -wal file at which SQLite runs a checkpoint.</param>
    public DiskSpace(SqliteConnection connection, Statements sql, long maxWalBytes)
    {
        _connection = connection;
        _sql = sql;
        _walPath = $"{connection.DataSource}-wal";
        _maxWalBytes = Math.Max(maxWalBytes, MinWalBytes);
        PageBytes = connection.QueryInt64("PRAGMA page_size");
        FileBytes = TryAllocateForCheckpoint(connection) ? ReadSize().Total : 0;

        // Without this reservation the file can still be read, and a write reports the full disk.
        _ = TryReserveWal(FileBytes);
    }

    public long PageBytes { get; }

    /// <summary>The size of the file at the last commit, free pages included. This much is allocated.</summary>
    public long FileBytes { get; set; }

    public long WalBytes => new FileInfo(_walPath).Length;

    /// <summary>
    /// Extends the main file for the pages that are only in the -wal file so far, and returns whether that succeeded. A stored file may
    /// have no space allocated for them.
    /// </summary>
    public static bool TryAllocateForCheckpoint(SqliteConnection connection)
    {
        var pageBytes = connection.QueryInt64("PRAGMA page_size");
        return connection.TryAllocate(connection.QueryInt64("PRAGMA page_count") * pageBytes, pageBytes);
    }

    public (long Total, long Used) ReadSize()
    {
        var pages = _sql["PRAGMA page_count"].Scalar();
        return (pages * PageBytes, (pages - _sql["PRAGMA freelist_count"].Scalar()) * PageBytes);
    }

    /// <summary>
    /// Extends the -wal file to its share, then preallocates the main file to <paramref name="bytes"/>. The next checkpoint truncates the
    /// main file to its committed size.
    /// </summary>
    public bool TryGrow(long bytes) => bytes <= FileBytes || (TryReserveWal(bytes) && _connection.TryAllocate(bytes, PageBytes));

    /// <summary>Like <see cref="TryGrow"/>, but throws as SQLite does on a full disk.</summary>
    public void Require(long bytes) => SqliteException.ThrowExceptionForRC(TryGrow(bytes) ? SQLITE_OK : SQLITE_FULL, db: null);

    /// <summary>Whether a lack of space explains a failure. SQLite reports an exceeded quota as an I/O error.</summary>
    public bool IsCauseOf(SqliteException failure) =>
        failure.SqliteErrorCode is SQLITE_FULL or SQLITE_IOERR && !FileSpace.ProbeFreeSpace(_walPath, MinWalBytes);

    /// <summary>Runs a checkpoint, so that the next commit has the whole -wal file. Throws if a reader prevents that.</summary>
    public void RewindWal()
    {
        if (!TryRewindWal())
            SqliteException.ThrowExceptionForRC(SQLITE_FULL, db: null);
    }

    /// <summary>Like <see cref="RewindWal"/>, but returns false if a reader prevents it.</summary>
    public bool TryRewindWal() => _connection.QueryInt64("PRAGMA wal_checkpoint(RESTART)") == 0;

    /// <summary>
    /// Truncates the -wal file to its share of the total size, after <see cref="RewindWal"/>. Returns false if it is hardly larger than
    /// that.
    /// </summary>
    public bool TryShrinkWal()
    {
        var walBytes = WalBytes;

        // The main file can grow into the freed space, to 3/4 of the total, so keep the share for that size.
        var share = Math.Max(WalShareOf(FileBytes), WalShareOf((FileBytes + walBytes) * 3 / 4));
        if (walBytes <= share + WalStepBytes)
            return false;

        // SQLite truncates the -wal file to the limit at the next commit, which invalidates the old content. Rewriting user_version
        // forces such a commit without changing data. Then the limit is raised again.
        _connection.Run($"PRAGMA journal_size_limit = {share}; PRAGMA user_version = {FileKind.Log.Format}");
        _connection.Run($"PRAGMA journal_size_limit = {2 * _maxWalBytes}");
        _reservedWalBytes = share;
        return true;
    }

    /// <summary>The space to reserve for the -wal file. A third of the main file is a quarter of the total.</summary>
    private long WalShareOf(long fileBytes) =>
        Math.Clamp(fileBytes / 3 / WalStepBytes * WalStepBytes, MinWalBytes, Math.Min(_maxWalBytes, MaxReservedWalBytes));

    private bool TryReserveWal(long fileBytes)
    {
        var share = WalShareOf(fileBytes);
        if (share > _reservedWalBytes && FileSpace.TryExtend(_walPath, share))
            _reservedWalBytes = share;

        return share <= _reservedWalBytes;
    }
}
