using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Log;

/// <summary>The messages that some cursors have yet to read, as of one moment.</summary>
internal sealed class Backlogs
{
    private readonly Cursor[] _cursors;
    private readonly Dictionary<StreamId, (ulong Next, int Cursors)> _streams = [];

    public Backlogs(IEnumerable<KeptCopy> copies)
    {
        _cursors = [.. copies.Select(copy => copy.Cursor)];
        foreach (var saved in _cursors.SelectMany(cursor => cursor.Streams))
        {
            var (next, cursors) = _streams.GetValueOrDefault(saved.Stream.ToStream(), (ulong.MaxValue, 0));
            _streams[saved.Stream.ToStream()] = (Math.Min(next, NextOf(saved)), cursors + 1);
        }
    }

    public bool IsEmpty => _cursors.Length == 0;

    /// <summary>Returns the first message of a stream that is unread. A cursor that does not know the stream has read none.</summary>
    public ulong FirstOf(StreamId stream) =>
        IsEmpty ? ulong.MaxValue : _streams.TryGetValue(stream, out var known) && known.Cursors >= _cursors.Length ? known.Next : 1;

    public bool Contains(LogEntry entry) => entry.Last >= FirstOf(entry.Stream);

    /// <summary>Returns a cursor that has not read an entry.</summary>
    public CursorName ReaderOf(LogEntry entry) =>
        _cursors.First(cursor => !cursor.Streams.Any(saved => saved.Stream.ToStream() == entry.Stream && NextOf(saved) > entry.Last)).Name;

    private static ulong NextOf(CursorStream saved) => new Position(saved.Read, saved.Skipped).Next;
}
