using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace HyperToken.Sqlite;

/// <summary>The prepared statements of a file of claims, which all its peers share. The connection disposes of them.</summary>
internal sealed class ClaimStatements(SqliteConnection connection)
{
    /// <summary>A small claim takes about this many times its length on the disk, with the indexes and half-empty pages.</summary>
    private const int DiskBytesPerByte = 3;

    /// <summary>The space that is left to other files, unless the disk is small.</summary>
    private const long MaxReservedBytes = 256 << 20;

    private readonly SqliteCommand _begin = Prepare(connection, "BEGIN");
    private readonly SqliteCommand _commit = Prepare(connection, "COMMIT");
    private readonly SqliteCommand _freeInFile =
        Prepare(connection, "SELECT freelist_count * page_size FROM pragma_freelist_count, pragma_page_size");
    private (long Bytes, long ValidUntil) _free;

    public SqliteCommand Find { get; } =
        Prepare(connection, "SELECT claim, source, checksum FROM claims WHERE peer = $0 AND key = $1 ORDER BY rowid");

    public SqliteCommand Delete { get; } = Prepare(connection, "DELETE FROM claims WHERE peer = $0 AND key = $1");

    public SqliteCommand Insert { get; } = Prepare(
        connection,
        "INSERT INTO claims (peer, key, until, claim, tag, length, author, source, checksum) VALUES ($0, $1, $2, $3, $4, $5, $6, $7, $8)");

    public SqliteCommand Scan { get; } = Prepare(
        connection, "SELECT key, tag, length, author, source FROM claims WHERE peer = $0 AND key BETWEEN $1 AND $2 ORDER BY key");

    public SqliteCommand FindExpired { get; } = Prepare(connection, "SELECT key FROM claims WHERE peer = $0 AND until <= $1 LIMIT $2");

    public SqliteCommand EarliestExpiry { get; } = Prepare(connection, "SELECT min(until) FROM claims WHERE peer = $0");

    public SqliteCommand AddKeeper { get; } = Prepare(connection, "INSERT OR IGNORE INTO keepers (peer) VALUES ($0)");

    public SqliteCommand ReadNeighbours { get; } = Prepare(connection, "SELECT neighbours FROM keepers WHERE peer = $0");

    public SqliteCommand WriteNeighbours { get; } = Prepare(connection, "UPDATE keepers SET neighbours = $1 WHERE peer = $0");

    public SqliteCommand ReadBanned { get; } = Prepare(connection, "SELECT banned FROM keepers WHERE peer = $0");

    public SqliteCommand WriteBanned { get; } = Prepare(connection, "UPDATE keepers SET banned = $1 WHERE peer = $0");

    /// <inheritdoc cref="Overlay.Claims.IClaimTable.FreeBytes"/>
    public long FreeBytes
    {
        get
        {
            if (Environment.TickCount64 < _free.ValidUntil)
                return _free.Bytes;

            var disk = new DriveInfo(Path.GetDirectoryName(Path.GetFullPath(connection.DataSource))!);
            var onDisk = Math.Max(0, disk.AvailableFreeSpace - Math.Min(MaxReservedBytes, disk.TotalSize / 4));
            _free = ((onDisk + (long)_freeInFile.ExecuteScalar()!) / DiskBytesPerByte, Environment.TickCount64 + 100);
            return _free.Bytes;
        }
    }

    /// <summary>A transaction that only reads takes no write lock, and waits for no flush.</summary>
    public void Transact(Action work)
    {
        _begin.ExecuteNonQuery();
        try
        {
            work();
            _commit.ExecuteNonQuery();
        }
        catch when (raw.sqlite3_get_autocommit(connection.Handle) == 0)
        {
            // After some failures, SQLite has rolled back by itself.
            connection.Run("ROLLBACK");
            throw;
        }
    }

    private static SqliteCommand Prepare(SqliteConnection connection, string text)
    {
        var command = connection.Command(text, [.. Enumerable.Range(0, text.Count('$')).Select(index => ($"${index}", (object?)null))]);
        command.Prepare();
        return command;
    }
}
