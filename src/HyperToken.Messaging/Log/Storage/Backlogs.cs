using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Log;

/// <summary>A snapshot of the messages that a set of cursors has yet to read, by topic.</summary>
internal sealed class Backlogs(IEnumerable<CursorCopy> copies)
{
    private readonly Dictionary<string, TopicBacklog> _topics = copies.Select(copy => copy.Cursor).Where(cursor => !cursor.IsDeleted)
        .GroupBy(cursor => cursor.Name.Topic).ToDictionary(topic => topic.Key, topic => new TopicBacklog(topic.Key, [.. topic]));

    public IReadOnlyCollection<TopicBacklog> All => _topics.Values;

    public TopicBacklog? Of(string topic) => _topics.GetValueOrDefault(topic);

    public ulong FirstUnreadOf(StreamId stream) => All.Select(each => each.FirstUnreadOf(stream)).DefaultIfEmpty(ulong.MaxValue).Min();

    /// <summary>Whether a subscription has yet to read a part of a range, whatever topics that part has.</summary>
    public bool HasUnread(StreamId stream, ulong first, ulong last)
    {
        foreach (var backlog in _topics.Values)
        {
            if (!backlog.FinishedOf(stream).Contains(first, last))
                return true;
        }

        return false;
    }

    /// <summary>Returns the last message of an entry that a subscription waits for, or null.</summary>
    public AwaitedMessage? FindAwaited(LogEntry entry)
    {
        var messages = HasUnread(entry.Stream, entry.First, entry.Last) ? entry.DecodeMessages() ?? [] : [];
        for (var i = messages.Length - 1; i >= 0; i--)
        {
            foreach (var backlog in _topics.Values)
            {
                if (backlog.Filter.Wants(messages[i]) && backlog.HasUnread(entry.Stream, messages[i].Sequence))
                    return new AwaitedMessage(backlog.Topic, messages[i].Sequence);
            }
        }

        return null;
    }
}

/// <summary>The messages that the subscriptions to one topic or pattern have yet to read.</summary>
internal sealed class TopicBacklog(string topic, Cursor[] cursors)
{
    private static readonly RangeSet Nothing = new();

    private readonly Dictionary<StreamId, RangeSet> _finished = cursors.SelectMany(cursor => cursor.Streams)
        .GroupBy(saved => saved.Stream.ToStreamId(), SavedTrack.FinishedOf).Where(stream => stream.Count() == cursors.Length)
        .ToDictionary(stream => stream.Key, stream => stream.Aggregate((common, next) => common.Intersect(next)));

    public string Topic => topic;

    public MessageFilter Filter { get; } = new(topic);

    /// <summary>Returns the messages that all of the subscriptions have finished with.</summary>
    public RangeSet FinishedOf(StreamId stream) => _finished.GetValueOrDefault(stream, Nothing);

    public ulong FirstUnreadOf(StreamId stream) => (FinishedOf(stream).EndOfRangeWith(1) ?? 0) + 1;

    public bool HasUnread(StreamId stream, ulong number) => !FinishedOf(stream).Contains(number, number);

    /// <summary>Returns the name of a cursor that has not read a message.</summary>
    public CursorName ReaderOf(StreamId stream, ulong number) => cursors.First(cursor =>
        !SavedTrack.FinishedOf(cursor.Streams.FirstOrDefault(saved => saved.Stream.ToStreamId() == stream)).Contains(number, number)).Name;
}

/// <summary>The reason for keeping an entry. Checking that it still holds needs no decoding.</summary>
internal readonly record struct AwaitedMessage(string Topic, ulong Number);
