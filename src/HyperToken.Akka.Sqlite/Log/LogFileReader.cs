using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Storage;
using Microsoft.Data.Sqlite;
using static SQLitePCL.raw;

namespace HyperToken.Sqlite.Log;

/// <summary>
/// Reads the messages in a log file, even while its peer runs. No read stays open while the caller handles a message: otherwise a caller
/// that waits, for example for a pager, would make the peer's -wal file grow without a limit.
/// </summary>
/// <param name="path">The file.</param>
/// <param name="since">Messages that arrived earlier are left out.</param>
/// <param name="onMessage">Receives each message with the time of its arrival.</param>
/// <param name="warn">Receives warnings about damaged rows.</param>
internal sealed class LogFileReader(string path, DateTimeOffset since, Action<EnvelopeBody, DateTime> onMessage, Action<string> warn)
{
    private const int MaxRecent = 1 << 16;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly string _path = Path.GetFullPath(path);
    private readonly Instant _since = Instant.Zero + (since - DateTimeOffset.UnixEpoch);

    // Recent messages, to skip duplicates. Entries overlap when a pack also arrives as single messages.
    private readonly HashSet<(StreamId, ulong)> _recent = [];
    private readonly Queue<(StreamId, ulong)> _recentInOrder = [];

    /// <summary>Reads the retained messages, the oldest first and in order for each publisher.</summary>
    /// <param name="follows">Whether to continue with new messages, in the order in which the peer writes them.</param>
    /// <param name="stop">Cancels the task.</param>
    /// <exception cref="LogFileException">The file cannot be read.</exception>
    public async Task ReadAsync(bool follows, CancellationToken stop)
    {
        if (!Path.Exists(_path))
            throw FileKind.Log.UnusableError(_path, "it does not exist. Name the file that a peer has as hypertoken.log.path.");

        try
        {
            using var connection = Connections.Create(_path, SqliteOpenMode.ReadOnly);
            using var sql = new Statements(connection);
            Open(connection, follows);
            var broadcasts = new EntryTable(sql, OnDamage);
            var durable = new EntryTable(sql, OnDamage, DurableTables.EntryTableName);
            var lastIds = new Dictionary<EntryTable, long> { [broadcasts] = broadcasts.ReadLastId() };
            if (sql.HasTable(DurableTables.EntryTableName))
                lastIds[durable] = durable.ReadLastId();

            EmitRetained(lastIds, stop);
            while (follows)
            {
                await Task.Delay(PollInterval, stop).ConfigureAwait(false);
                if (connection.HasMoved())
                    throw FileKind.Log.UnusableError(_path, "it was deleted, moved or replaced. Run the command again.");

                if (sql.HasTable(DurableTables.EntryTableName))
                    lastIds.TryAdd(durable, 0);
                foreach (var (table, lastId) in lastIds.ToArray())
                    lastIds[table] = EmitAfter(table, lastId, stop);
            }
        }
        catch (SqliteException failure)
        {
            throw FileKind.Log.UnusableError(_path, failure);
        }
    }

    private void Open(SqliteConnection connection, bool follows)
    {
        connection.Open();
        try
        {
            // Querying user_version forces a first read, so that a failure to access the file occurs here.
            connection.Run($"PRAGMA busy_timeout = {FileKind.LockTimeoutSeconds * 1000}; PRAGMA user_version");
        }
        catch (SqliteException failure)
            when (failure.SqliteErrorCode is SQLITE_CANTOPEN or SQLITE_READONLY && !follows && !File.Exists($"{connection.DataSource}-wal"))
        {
            // No peer runs, and the folder is read-only. SQLite wants to create a -wal file unless it knows that nothing changes.
            connection.Close();
            connection.ConnectionString = $"Data Source='file:{Uri.EscapeDataString(_path)}?immutable=1';Mode=ReadOnly;Pooling=False";
            connection.Open();
        }

        if (FileKind.Log.IsNew(connection, _path))
            throw FileKind.Log.UnusableError(_path, "it is empty. If it is a copy, copy the -wal file too.");
    }

    /// <summary>
    /// Passes on the rows of all tables up to the given ids, by time. Skips later rows, or a busy peer could keep this call from returning.
    /// </summary>
    private void EmitRetained(Dictionary<EntryTable, long> lastIds, CancellationToken stop)
    {
        var fronts = new PriorityQueue<(EntryTable Table, IEnumerator<EntryRow> Rows), Instant>();
        foreach (var (table, lastId) in lastIds)
        {
            var rows = table.OldestFirst((stream, after) => after > 0 ? after : table.LastBefore(stream, _since).Number);
            EnqueueNext(table, rows.Where(row => row.Id <= lastId).GetEnumerator());
        }

        while (fronts.TryDequeue(out var front, out _))
        {
            Emit(front.Table.Read(front.Rows.Current.Id), stop);
            EnqueueNext(front.Table, front.Rows);
        }

        void EnqueueNext(EntryTable table, IEnumerator<EntryRow> rows)
        {
            if (rows.MoveNext())
                fronts.Enqueue((table, rows), rows.Current.At);
        }
    }

    /// <summary>Passes on the new rows that exist now, so that a busy table cannot hold up the other. Returns the last id.</summary>
    private long EmitAfter(EntryTable table, long lastId, CancellationToken stop)
    {
        for (long id, end = table.ReadLastId(); lastId < end && (id = table.ReadIdAfter(lastId)) > lastId; lastId = id)
            Emit(table.Read(id), stop);

        return lastId;
    }

    private void OnDamage(string row) => warn($"The log file {_path} has a damaged row ({row}), which is left out.");

    private void Emit(LogEntry? entry, CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        if (entry is null || entry.At < _since)
            return;

        var messages = entry.DecodeMessages();
        if (messages is null)
            warn($"The log file {_path} has a row that this version cannot decode, which is left out.");

        var withContent = (messages ?? []).Where(each => !LateBroadcast.IsDroppedNotice(each));
        foreach (var message in withContent)
        {
            if (TryAddRecent((entry.Stream, message.Sequence)))
                onMessage(message, DateTime.UnixEpoch + (entry.At - Instant.Zero));
        }
    }

    private bool TryAddRecent((StreamId, ulong) message)
    {
        if (!_recent.Add(message))
            return false;

        _recentInOrder.Enqueue(message);
        if (_recentInOrder.Count > MaxRecent)
            _recent.Remove(_recentInOrder.Dequeue());

        return true;
    }
}
