using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Log;

/// <summary>Tells the memory and the file which broadcasts the known subscriptions wait for, and takes notes of what they evict.</summary>
internal sealed class BacklogGuard(LogContext context, StreamCatalog catalog, KeptCursors cursors, LogFile? file) : IEvictionPolicy
{
    /// <summary>
    /// For each stream and topic, the ranges in which the file has only awaited entries, so that it reads them only once.
    /// </summary>
    private readonly Dictionary<StreamId, Dictionary<string, RangeSet>> _kept = [];

    private Backlogs _backlogs = new([]);
    private (long Version, int Count) _backlogsOf;
    private bool _mayBeStale = true;

    /// <summary>The backlogs as of this tick. It stays the same object until a cursor changes.</summary>
    public Backlogs Backlogs
    {
        get
        {
            if (_mayBeStale)
                Refresh();
            return _backlogs;
        }
    }

    public void OnTick()
    {
        _mayBeStale = true;
        foreach (var (id, byTopic) in _kept)
        {
            if (catalog.Find(id) is { } stream && byTopic.Count > 0)
                catalog.Remember(stream);
            else
                _kept.Remove(id);
        }
    }

    public bool HasUnread(StreamId stream, ulong first, ulong last) => Backlogs.HasUnread(stream, first, last);

    public ulong SkipKept(StreamId stream, ulong after)
    {
        if (_mayBeStale)
            Refresh();
        while (_kept.GetValueOrDefault(stream)?.Values.Max(ranges => ranges.EndOfRangeWith(after + 1)) is { } end)
            after = end;
        return after;
    }

    public bool TryKeep(LogEntry entry, ulong after)
    {
        if (Backlogs.FindAwaited(entry) is not var (topic, _))
            return false;
        var byTopic = _kept.GetValueOrDefault(entry.Stream) ?? (_kept[entry.Stream] = []);
        (byTopic.GetValueOrDefault(topic) ?? (byTopic[topic] = new RangeSet())).Add(after + 1, entry.Last);
        return true;
    }

    public void OnEvicted(LogEntry entry)
    {
        if (!HasUnread(entry.Stream, entry.First, entry.Last) || catalog.Find(entry.Stream) is not { } stream)
            return;

        var messages = entry.DecodeMessages() ?? [];
        foreach (var backlog in Backlogs.All)
        {
            stream.EvictionNotes.ForgetBefore(backlog.Topic, backlog.FirstUnreadOf(stream.Id));
            foreach (var message in messages.Where(each => !backlog.Filter.Wants(each) && backlog.HasUnread(stream.Id, each.Sequence)))
                stream.EvictionNotes.Add(backlog.Topic, message.Sequence, message.Sequence);
        }

        if (!stream.EvictionNotes.IsSaved)
            file?.Save(stream);
    }

    private void Refresh()
    {
        // Where addresses change, every restart leaves a cursor behind, and those must not keep messages for ever.
        CursorCopy[] known =
            [.. cursors.Known.Where(copy => !copy.Cursor.Name.IsNamedByAddress() || context.Now - copy.At < context.Settings.KeepFor)];
        _mayBeStale = false;
        if (_backlogsOf == (cursors.Version, known.Length))
            return;

        var before = _backlogs;
        _backlogs = new Backlogs(known);
        _backlogsOf = (cursors.Version, known.Length);
        foreach (var (stream, byTopic) in _kept)
        {
            foreach (var (topic, ranges) in byTopic.ToArray())
            {
                if (_backlogs.Of(topic)?.FinishedOf(stream) is { } finished && !ranges.Except(finished).IsEmpty)
                    byTopic[topic] = ranges.Except(finished.Except(before.Of(topic)!.FinishedOf(stream)));
                else
                    byTopic.Remove(topic);
            }
        }
    }
}
