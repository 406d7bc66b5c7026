using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Log;

/// <summary>A snapshot of the messages that a set of cursors has yet to read.</summary>
internal sealed class Backlogs
{
    private readonly Cursor[] _cursors;
    private readonly Dictionary<StreamId, (RangeSet Unread, int Cursors)> _streams = [];

    public Backlogs(IEnumerable<CursorCopy> copies)
    {
        _cursors = [.. copies.Select(copy => copy.Cursor).Where(cursor => !cursor.IsDeleted)];
        foreach (var saved in _cursors.SelectMany(cursor => cursor.Streams))
        {
            var (unread, cursors) = _streams.GetValueOrDefault(saved.Stream.ToStreamId());
            _streams[saved.Stream.ToStreamId()] = (AddUnread(saved, unread ?? new RangeSet()), cursors + 1);
        }
    }

    public bool IsEmpty => _cursors.Length == 0;

    public ulong FirstUnreadOf(StreamId stream) => IsEmpty ? ulong.MaxValue : UnreadOf(stream)?.First ?? 1;

    public bool Contains(LogEntry entry) => !IsEmpty && UnreadOf(entry.Stream)?.Overlaps(entry.First, entry.Last) != false;

    /// <summary>Returns the name of a cursor that has not read an entry.</summary>
    public CursorName ReaderOf(LogEntry entry) => _cursors.First(cursor => cursor.Streams.All(
        saved => saved.Stream.ToStreamId() != entry.Stream || AddUnread(saved, new RangeSet()).Overlaps(entry.First, entry.Last))).Name;

    private static RangeSet AddUnread(CursorStream saved, RangeSet unread)
    {
        var next = new Position(saved.Read, saved.Skipped).Next;
        foreach (var (first, last) in SavedTrack.ConfirmedAheadOf(saved).Ranges)
        {
            unread.Add(next, first - 1);
            next = Math.Max(next, last + 1);
        }

        unread.Add(next, ulong.MaxValue);
        return unread;
    }

    /// <summary>Returns a stream's unread messages, or null if all are unread, because some cursor does not know the stream.</summary>
    private RangeSet? UnreadOf(StreamId stream) =>
        _streams.TryGetValue(stream, out var known) && known.Cursors >= _cursors.Length ? known.Unread : null;
}
