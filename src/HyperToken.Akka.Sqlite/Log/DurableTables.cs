using HyperToken.Messaging.Log;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Sqlite.Log;

/// <summary>
/// The tables of durable topics, which a file gets with its first such topic. They are apart from those of broadcasts, so that
/// <see cref="Retention"/> never evicts these messages.
/// </summary>
internal sealed class DurableTables
{
    public const string EntryTableName = "durable_entries";

    /// <summary>
    /// New messages must leave this much of the disk. Otherwise they could leave no room for the cursors that allow their deletion.
    /// </summary>
    public const int ReserveBytes = 128 << 10;

    private const string Schema = $"""
        {MetadataTable.Schema}
        CREATE TABLE durable_streams {StreamBlobTable.Columns};
        CREATE TABLE {EntryTableName} {EntryTable.Columns};
        CREATE INDEX durable_entries_by_number ON {EntryTableName} {EntryTable.IndexColumns};
        """;

    private readonly Statements _sql;
    private readonly DiskSpace _space;
    private readonly MetadataTable _metadata;
    private readonly EntryTable _entries;
    private readonly StreamBlobTable _streams;
    private bool _exist;
    private bool _hasCommitted;

    public DurableTables(Statements sql, DiskSpace space, MetadataTable metadata, Action<string> onDamage)
    {
        _sql = sql;
        _space = space;
        _metadata = metadata;
        _entries = new EntryTable(sql, onDamage, EntryTableName);
        _streams = new StreamBlobTable(sql, "durable_streams", () => onDamage("the list of a publisher's durable messages"));
        _exist = sql.HasTable(EntryTableName);
        if (_exist)
            Bytes = metadata.Read(MetadataTable.DurableBytes) is { } bytes && bytes < space.ReadSize().Used ? bytes : EstimateBytes();
    }

    /// <summary>The size of these tables' pages. SQLite would have to read them all to tell, so each commit records its change.</summary>
    public long Bytes { get; private set; }

    /// <inheritdoc cref="IDurableStore.ReadStreams"/>
    public IReadOnlyList<byte[]> ReadStreams() => [.. _streams.ReadAll().Values];

    /// <inheritdoc cref="ILogStore.Read"/>
    public List<LogEntry> Read(StreamId stream, ulong from, int bytes) => _exist ? _entries.Read(stream, from, bytes) : [];

    /// <inheritdoc cref="ILogStore.LastBefore"/>
    public TimestampedSequence LastBefore(StreamId stream, Instant time) => _exist ? _entries.LastBefore(stream, time) : default;

    /// <summary>Applies a batch within a transaction, and returns the argument for <see cref="OnCommit"/>.</summary>
    /// <param name="batch">The changes.</param>
    /// <param name="now">The time.</param>
    /// <param name="usedBefore">The size of the whole file's content before the transaction.</param>
    public long Apply(DurableBatch batch, Instant now, long usedBefore)
    {
        if (!_exist)
            _sql.RunScript(Schema);
        if (!_hasCommitted)
            _entries.SeedIds(now);

        foreach (var stream in batch.Emptied)
            _entries.Remove(stream);
        foreach (var entry in batch.Removed)
            _entries.Remove(entry);
        foreach (var entry in batch.Added)
            _entries.Add(entry);
        foreach (var (stream, description) in batch.Streams)
            Save(stream, description);

        var used = _space.ReadSize().Used;
        if (used > usedBefore && batch.Added.Count > 0)
            _space.Require(used + ReserveBytes);

        // VACUUM changes the size behind this count's back, so it starts afresh whenever that is cheap.
        var bytes = used < usedBefore && _entries.ReadLastId() == 0 ? EstimateBytes() : Math.Max(0, Bytes + used - usedBefore);
        if (bytes != Bytes)
            _metadata.Save(MetadataTable.DurableBytes, bytes);
        return bytes;
    }

    public void OnCommit(long bytes)
    {
        Bytes = bytes;
        _exist = true;
        _hasCommitted = true;
    }

    public void OnRollback() => _entries.OnRollback();

    private void Save(StreamId stream, byte[]? description)
    {
        if (description is not null)
        {
            _streams.Save(stream, description);
            return;
        }

        _entries.Remove(stream);
        _streams.Remove(stream);
    }

    /// <summary>Adds up the rows, with about 100 bytes for an entry's other columns and its index.</summary>
    private long EstimateBytes() => _sql[$"SELECT sum(length(bytes) + 100) FROM {EntryTableName}"].Scalar()
        + _sql["SELECT sum(length(value)) FROM durable_streams"].Scalar();
}
