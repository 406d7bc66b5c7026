namespace HyperToken.Messaging.Log;

/// <summary>Keeps the streams, entries and cursors of one log, in memory and in its file.</summary>
internal sealed class LogStorage
{
    private readonly BacklogGuard _backlogs;

    /// <exception cref="IOException">The store cannot be read.</exception>
    public LogStorage(LogContext context, ILogStore? store, IDurableStore durable, LogPartners partners)
    {
        Catalog = new StreamCatalog(context);
        File = store is null ? null : new LogFile(context, store, Catalog);
        Cursors = new KeptCursors(context, Catalog, File);
        _backlogs = new BacklogGuard(context, Catalog, Cursors, File);
        Catalog.HasBacklog = stream => _backlogs.HasUnread(stream.Id, first: 1, stream.Last);
        store?.EvictionPolicy = _backlogs;
        Durable = new DurableStorage(context, Catalog, durable, isFile: store is not null);
        new DurableRestore(context, Catalog, Cursors, Durable).Run(durable);
        Memory = new LogMemory(context, Catalog, _backlogs, partners, File);
        Entries = new LocalLog(context, Catalog, Memory, File, Durable);
        Chunks = new ChunkCollector(context);
    }

    public StreamCatalog Catalog { get; }

    public LogFile? File { get; }

    public KeptCursors Cursors { get; }

    public DurableStorage Durable { get; }

    public LogMemory Memory { get; }

    public LocalLog Entries { get; }

    public ChunkCollector Chunks { get; }

    /// <summary>The cause of the latest failed write, or null if the file works.</summary>
    public IOException? Failure => File?.Failure ?? Durable.Failure;

    /// <summary>Drops what is too old, or was kept only for a backlog that has been read. Call it at each tick.</summary>
    public void Expire()
    {
        _backlogs.OnTick();
        Catalog.Expire();
        Chunks.Expire();
        Memory.CheckBacklogs();
    }
}
