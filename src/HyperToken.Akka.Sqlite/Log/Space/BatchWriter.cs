using System.Collections.ObjectModel;
using HyperToken.Messaging.Log;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using Microsoft.Data.Sqlite;

namespace HyperToken.Sqlite.Log;

/// <summary>
/// Commits batches. On a full disk it deletes the oldest broadcasts first, and splits a batch that is too large for the -wal file. It
/// remembers no limit, so the file grows again as soon as the disk has free space.
/// </summary>
/// <param name="tables">The file.</param>
/// <param name="space">Its disk space.</param>
/// <param name="warn">Receives warnings, and prefixes each with the file's name.</param>
internal sealed class BatchWriter(LogTables tables, DiskSpace space, StoreWarning warn)
{
    /// <summary>
    /// Below this file size, a write fails instead of deleting entries, because the file would lose each message right after accepting it.
    /// </summary>
    private const int MinFileBytes = 512 << 10;

    /// <summary>The pages that a commit may need in addition to its rows: for indexes, split pages and new tables.</summary>
    private const int SlackBytes = 96 << 10;

    /// <summary>An upper estimate of the overhead of a row.</summary>
    private const int RowBytes = 256;

    private static readonly TimeSpan WarningInterval = TimeSpan.FromHours(1);

    /// <summary>
    /// The large entries of the last batch, if that batch failed. Their publishers have been told of the failure, so these
    /// entries may be dropped if they fail again.
    /// </summary>
    private HashSet<(StreamId, ulong)> _refused = [];
    private Instant? _warnedAt;

    /// <summary>
    /// The bytes to delete per commit. A deletion rewrites the pages that it touches, so it has to fit into the -wal file too.
    /// </summary>
    private long StepBytes => space.WalBytes / 8;

    private int RowsPerStep => 1 + (int)(StepBytes / space.PageBytes);

    /// <inheritdoc cref="ILogStore.Write"/>
    public void Write(LogBatch batch, Instant now)
    {
        try
        {
            tables.Commit(batch, now, Retention.MaxStepBytes);
        }
        catch (SqliteException failure) when (space.IsCauseOf(failure))
        {
            WriteOnFullDisk(batch, now);
        }

        _refused.Clear();
    }

    /// <inheritdoc cref="IDurableStore.Write"/>
    public void Write(DurableBatch batch, Instant now)
    {
        try
        {
            tables.Commit(batch, now);
        }
        catch (SqliteException failure) when (space.IsCauseOf(failure))
        {
            WriteOnFullDisk(batch, now);
        }
    }

    private static bool IsLarge(LogEntry entry) => entry.Bytes.Length > DiskSpace.MinWalBytes / 4;

    private void WriteOnFullDisk(LogBatch batch, Instant now)
    {
        try
        {
            foreach (var stream in batch.Forgotten)
            {
                do
                    space.RewindWal();
                while (tables.RemoveFirst(stream, RowsPerStep));
            }

            WriteInParts(batch, now);
        }
        catch (SqliteException)
        {
            _refused = [.. batch.Entries.Where(IsLarge).Select(entry => (entry.Stream, entry.Last))];
            throw;
        }
    }

    /// <summary>
    /// Commits all but the deletions, which may not fit into the -wal file together, and then those in steps. The streams' descriptions
    /// say what the file holds, so a crash in between only wastes the space of some rows until their stream is removed.
    /// </summary>
    private void WriteOnFullDisk(DurableBatch batch, Instant now)
    {
        var bytes = batch.Added.Select(entry => entry.Bytes.Length).Concat(batch.Streams.Values.Select(each => each?.Length ?? 0))
            .Sum(length => RowBytes + SizeOf(length));
        var reserve = batch.Added.Count > 0 ? DurableTables.ReserveBytes : 0;
        space.RewindWal();
        MakeSpaceFor(bytes, now, reserve);
        tables.Commit(batch with { Removed = [] }, now, overwrites: false);

        var added = batch.Added.Select(entry => (entry.Stream, entry.Last));
        try
        {
            foreach (var step in batch.Removed.ExceptBy(added, entry => (entry.Stream, entry.Last)).Chunk(RowsPerStep))
                RemoveOnFullDisk(step, now);
        }
        catch (SqliteException failure)
        {
            warn("not deleted", $"could not free the space of some confirmed messages: {failure.Message}");
        }
    }

    /// <summary>Overwriting takes space in the -wal file. An entry that is too large for that must still go, to free space.</summary>
    private void RemoveOnFullDisk(LogEntry[] entries, Instant now)
    {
        var batch = new DurableBatch([], entries, ReadOnlyDictionary<StreamId, byte[]?>.Empty);
        space.RewindWal();
        try
        {
            tables.Commit(batch, now);
        }
        catch (SqliteException failure) when (entries.Length > 1 && space.IsCauseOf(failure))
        {
            foreach (var entry in entries)
                RemoveOnFullDisk([entry], now);
        }
        catch (SqliteException failure) when (space.IsCauseOf(failure))
        {
            tables.Commit(batch, now, overwrites: false);
            warn("not overwritten", "has no space to overwrite a large message that it has deleted. VACUUM removes its bytes.");
        }
    }

    private void WriteInParts(LogBatch batch, Instant now)
    {
        var bytes = SizeOf(batch);
        var canSplit = BatchParts.Count(batch) > 1;
        var shouldTryWhole = !canSplit || bytes <= Math.Min(space.WalBytes, space.FileBytes) / 2;
        if (shouldTryWhole && TryCommit(batch, bytes, canSplit, now))
            return;

        var (first, second) = BatchParts.Halve(batch);
        WriteInParts(first, now);
        WriteInParts(second, now);
    }

    /// <summary>
    /// Frees space and commits a batch, or drops it with a warning if it is one entry that is known to be too large. Returns false if the
    /// batch has to be split.
    /// </summary>
    private bool TryCommit(LogBatch batch, long bytes, bool canSplit, Instant now)
    {
        space.RewindWal();
        MakeSpaceFor(bytes, now);
        try
        {
            tables.Commit(batch, now, StepBytes);
            return true;
        }
        catch (SqliteException failure) when ((canSplit || IsKnownTooLarge(batch)) && space.IsCauseOf(failure))
        {
            if (canSplit)
                return false;

            warn("too large", $"leaves out a message of {batch.Entries[0].Bytes.Length} bytes, which is too large for the full disk. " +
                "Free some space.");
            return true;
        }
    }

    /// <summary>Whether the batch is a single large entry that has failed before, although the file has space for small entries.</summary>
    private bool IsKnownTooLarge(LogBatch batch) => batch.Entries is [var entry] && _refused.Contains((entry.Stream, entry.Last))
        && space.WalBytes >= DiskSpace.MinWalBytes && space.FileBytes >= MinFileBytes;

    private void MakeSpaceFor(long bytes, Instant now, long reserve = 0)
    {
        var needed = bytes + SlackBytes + reserve;
        if (space.TryGrow(tables.Bytes + needed) || (space.TryShrinkWal() && space.TryGrow(tables.Bytes + needed)))
            return;

        // Delete nothing for a batch that would not fit anyway.
        if (space.FileBytes < MinFileBytes || needed > space.FileBytes * 3 / 4 || bytes + (SlackBytes / 2) > space.WalBytes)
            return;

        var evictableBytes = space.FileBytes - tables.Durable.Bytes;
        if (bytes + reserve > evictableBytes)
            return;

        // Free more than this batch needs, so that most of the following commits succeed at once.
        var target = space.FileBytes - needed - Math.Min(evictableBytes / 32, Retention.MaxStepBytes);
        while (tables.Bytes > target && tables.RemoveOldest(Math.Min(StepBytes, tables.Bytes - target)))
        {
            WarnOfDeleting(now);
            space.RewindWal();
        }
    }

    private void WarnOfDeleting(Instant now)
    {
        if (_warnedAt is { } last && (now - last).Duration() < WarningInterval)
            return;

        _warnedAt = now;
        warn("full disk", $"is on a full disk, so it deletes its oldest messages and keeps only {space.FileBytes >> 10} KiB, " +
            "less than keep-bytes. Free disk space, or lower hypertoken.log.keep-bytes.");
    }

    /// <summary>Returns an upper estimate of the space that a batch takes.</summary>
    private long SizeOf(LogBatch batch) => (BatchParts.Count(batch) * (long)RowBytes) + batch.Entries.Select(entry => entry.Bytes.Length)
        .Concat(batch.Cursors.Values.Concat(batch.MemberCursors.Values).Select(cursor => cursor.Length))
        .Concat(batch.Heads.Select(head => head.EvictionNotes?.Length ?? 0))
        .Sum(SizeOf);

    /// <summary>A value can waste its own size, but at most a page.</summary>
    private long SizeOf(int bytes) => bytes + Math.Min(bytes, space.PageBytes);
}
