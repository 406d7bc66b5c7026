namespace HyperToken.Messaging.Log;

/// <summary>Creates the readers of one log, and notifies them when a stream changes.</summary>
internal sealed class LogReaders
{
    private readonly List<LogReader> _readers = [];
    private readonly StreamCatalog _catalog;
    private readonly Func<string?, ReaderStart, Action<LogGap>, LogReader> _create;

    public LogReaders(
        LogContext context, StreamCatalog catalog, LocalLog local, LogPartners partners, PageFetcher fetcher, ChunkCollector chunks,
        DurableFetcher durable)
    {
        _catalog = catalog;
        _create = (topic, start, onGap) =>
            new LogReader(context, local, partners, fetcher, chunks, new DurableHoles(context, durable, onGap), topic, start, onGap);
        catalog.Changed += stream => _readers.ForEach(reader => reader.OnChanged(stream));
        catalog.Forgotten += stream => _readers.ForEach(reader => reader.OnForgotten(stream));
    }

    /// <summary>Opens a reader for a subscription's topic, or without a topic for the file.</summary>
    public LogReader Open(string? topic, ReaderStart start, Action<LogGap> onGap)
    {
        var reader = _create(topic, start, onGap);
        foreach (var stream in topic is null ? _catalog.All : _catalog.ReadBy(topic))
            reader.Follow(stream);

        _readers.Add(reader);
        return reader;
    }

    /// <summary>Creates a reader that follows no stream, and only reads the tracks that it is given. It needs no closing.</summary>
    public LogReader CreateDetached(string topic, Action<LogGap> onGap) => _create(topic, default, onGap);

    public void Close(LogReader reader) => _readers.Remove(reader);

    public void OnBroadcast(LogStream stream, LogEntry entry)
    {
        foreach (var reader in _readers)
            reader.OnBroadcast(stream, entry);
    }
}
