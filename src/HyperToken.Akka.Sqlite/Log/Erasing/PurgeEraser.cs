using HyperToken.Messaging.Log;
using HyperToken.Overlay;
using HyperToken.Storage;
using Microsoft.Data.Sqlite;

namespace HyperToken.Sqlite.Log;

/// <summary>
/// Overwrites the copies of purged messages that SQLite's <c>secure_delete</c> leaves: in the old frames of the -wal file, and in the
/// <see cref="PageGaps"/>. VACUUM would need space for two more copies of the file, and hold up publishers while it writes them.
/// </summary>
internal sealed class PurgeEraser(SqliteConnection connection, DiskSpace space, StoreWarning warn)
{
    /// <summary>An attempt waits up to a second for readers, and publishers wait with it.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(10);

    private Instant? _dueAt;

    public void OnPurged(Instant now) => _dueAt ??= now;

    /// <summary>Call it after each commit, which a failure here does not undo.</summary>
    public void EraseIfDue(Instant now)
    {
        if (_dueAt is not { } due || now < due)
            return;

        _dueAt = null;
        try
        {
            if (space.TryRewindWal() && TryEraseAfterCheckpoint())
                return;

            _dueAt = now + RetryInterval;
            warn("erased later", "keeps copies of purged messages while another program reads it. A later write overwrites them.");
        }
        catch (Exception failure) when (failure is SqliteException or IOException or InvalidDataException or UnauthorizedAccessException)
        {
            warn("not erased", $"may keep copies of purged messages: {failure.Message} VACUUM removes them.");
        }
    }

    private bool TryEraseAfterCheckpoint()
    {
        // Rewriting user_version is a commit of one page, with which SQLite begins the -wal file anew, unless a reader has come.
        connection.Run($"PRAGMA user_version = {FileKind.Log.Format}");

        // The transaction changes nothing. It keeps other programs from writing.
        using var transaction = connection.BeginTransaction();
        using var wal = FileSpace.Open($"{connection.DataSource}-wal");
        var committed = WalFormat.FindCommittedLength(wal);
        if (committed != WalFormat.HeaderBytes + WalFormat.FrameHeaderBytes + space.PageBytes)
            return false;

        // Truncating would give up the space that is reserved for a full disk, and leave the bytes in the freed blocks.
        FileSpace.ZeroFrom(wal, committed);
        wal.FlushToDisk();
        ErasePageGaps();
        return true;
    }

    private void ErasePageGaps()
    {
        var root = connection.QueryInt64($"SELECT rootpage FROM sqlite_schema WHERE name = '{DurableTables.EntryTableName}'");
        var pageCount = connection.QueryInt64("PRAGMA page_count");

        // SQLite would write the old gaps again from its cache.
        connection.Run("PRAGMA shrink_memory");
        new PageGaps(new MainFile(connection.FileHandle()), (int)space.PageBytes, pageCount).Erase(root);
    }
}
