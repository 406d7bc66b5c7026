namespace HyperToken.Messaging.Log;

/// <summary>Reads all streams on behalf of the log file, and so fetches the entries that the file lacks.</summary>
internal sealed class FileBackfill
{
    private readonly LogFile _file;
    private readonly LogReader _reader;

    public FileBackfill(LogContext context, LogFile file, LogReaders readers)
    {
        _file = file;
        var start = new ReaderStart(Instant.Max(Instant.Zero, context.Now - context.Settings.KeepFor), context.Now);
        _reader = readers.Open(topic: null, start, onGap: static _ => { });
        foreach (var track in _reader.Tracks)
            track.MarkRead(track.Stream.FileCompleteUpTo);
    }

    /// <summary>Returns true if more work is ready.</summary>
    public bool Advance()
    {
        for (var budget = LogComponent.EntriesPerTurn; budget > 0; budget--)
        {
            if (_file.Failure is not null || _reader.Peek() is not var (track, entry))
                return false;

            // Entries are appended when they reach the log. Only those that a failing file may have dropped are appended again.
            if (entry.First <= track.Stream.LastDropped)
                _file.Append(track.Stream, entry);

            track.Stream.FileCompleteUpTo = entry.Last;
            track.MarkRead(entry.Last);
            _file.Save(track.Stream);
        }

        return true;
    }
}
