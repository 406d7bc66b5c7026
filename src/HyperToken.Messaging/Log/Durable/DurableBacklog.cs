using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Log;

/// <summary>A snapshot of what the subscriptions of a durable topic have finished with.</summary>
internal sealed class DurableBacklog
{
    private readonly (CursorName Name, MessageFilter Filter, Dictionary<StreamId, CursorStream> Streams)[] _subscriptions;
    private readonly Dictionary<CursorName, string> _unhandledTypes;

    public DurableBacklog(DurableTopic topic, IEnumerable<CursorCopy> copies)
    {
        _subscriptions =
        [
            .. from copy in copies
               where !copy.Cursor.IsDeleted
               let streams = copy.Cursor.Streams.ToDictionary(saved => saved.Stream.ToStreamId())
               select (copy.Cursor.Name, new MessageFilter(copy.Cursor.Name.Topic), streams),
        ];
        _unhandledTypes = copies.Select(copy => copy.Cursor).Where(cursor => cursor.UnhandledTypes.Count > 0)
            .ToDictionary(cursor => cursor.Name, cursor => cursor.UnhandledTypes.MaxBy(type => type.Count)!.Name);
        IsWhollyRead = Names.Any(name => topic.Declaration.IsWhollyReadBy(name.Topic));
    }

    /// <inheritdoc cref="DurableTopic.IsWhollyRead"/>
    public bool IsWhollyRead { get; }

    public IEnumerable<CursorName> Names => _subscriptions.Select(each => each.Name);

    /// <inheritdoc cref="DurableStream.Confirmed"/>
    public RangeSet ConfirmedOf(DurableStream stream) => _subscriptions.Length == 0
        ? new RangeSet()
        : _subscriptions.Select(each => SavedTrack.FinishedOf(each.Streams.GetValueOrDefault(stream.Id)))
            .Aggregate((all, next) => all.Intersect(next));

    /// <summary>Whether each message of an entry has a subscription to its own topic.</summary>
    public bool Claims(LogEntry entry) =>
        (entry.DecodeMessages() ?? []).All(message => _subscriptions.Any(each => each.Filter.Wants(message)));

    /// <summary>Says what keeps the most messages from being deleted.</summary>
    public string DescribeObstacle(IReadOnlyCollection<DurableStream> streams)
    {
        if (_subscriptions.Length == 0)
            return "it has no subscription yet";

        var (name, count) = _subscriptions
            .Select(each => (each.Name, Count: streams.Sum(
                stream => stream.Held.Except(SavedTrack.FinishedOf(each.Streams.GetValueOrDefault(stream.Id))).Count)))
            .MaxBy(each => each.Count);
        return streams.Sum(stream => stream.Unclaimed.Count) > count ? "some of its topics have no subscription yet"
            : count > 0 ? $"the {name.Describe()} has unconfirmed or parked messages{UnhandledOf(name)}"
            : "a new replica has yet to delete the confirmed messages";
    }

    private string UnhandledOf(CursorName name) =>
        _unhandledTypes.TryGetValue(name, out var type) ? $", and keeps each {type} for a handler" : "";
}
