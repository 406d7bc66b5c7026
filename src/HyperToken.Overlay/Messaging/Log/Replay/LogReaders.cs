namespace HyperToken.Overlay.Log;

/// <summary>Creates the readers of one log, and notifies them when a stream changes.</summary>
internal sealed class LogReaders
{
    private readonly List<LogReader> _readers = [];
    private readonly StreamCatalog _catalog;
    private readonly Func<ReaderStart, Action<LogGap>, LogReader> _create;

    public LogReaders(
        LogContext context, StreamCatalog catalog, LocalLog local, LogPartners partners, PageFetcher fetcher, ChunkCollector chunks)
    {
        _catalog = catalog;
        _create = (start, onGap) => new LogReader(context, local, partners, fetcher, chunks, start, onGap);
        catalog.Changed += stream => _readers.ForEach(reader => reader.Follow(stream));
        catalog.Forgotten += stream => _readers.ForEach(reader => reader.OnForgotten(stream));
    }

    public LogReader Open(ReaderStart start, Action<LogGap> onGap)
    {
        var reader = _create(start, onGap);
        foreach (var stream in _catalog.All)
            reader.Follow(stream);

        _readers.Add(reader);
        return reader;
    }

    public void Close(LogReader reader) => _readers.Remove(reader);

    public void OnBroadcast(LogStream stream, LogEntry entry)
    {
        foreach (var reader in _readers)
            reader.OnBroadcast(stream, entry);
    }
}
