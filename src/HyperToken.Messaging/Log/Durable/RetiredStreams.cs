using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Remembers which messages of a topic's forgotten streams are obsolete. No cursor lists these streams any more, so a file from the past
/// would otherwise bring their messages back as new ones.
/// </summary>
internal sealed class RetiredStreams
{
    /// <summary>A publisher begins a stream with each start, and after each pause of <see cref="DurablePublisher.MaxIdleTime"/>.</summary>
    public const int Capacity = 10_000;

    private readonly Dictionary<StreamId, (RetiredStream Record, ulong Version)> _streams = [];
    private readonly PriorityQueue<StreamId, long> _byAge = new();

    /// <summary>Grows with each change.</summary>
    public ulong Version { get; private set; }

    public RetiredStream? Find(StreamId id) => _streams.GetValueOrDefault(id).Record;

    public IEnumerable<(RetiredStream Record, ulong Version)> ChangedAfter(ulong version) =>
        version == Version ? [] : _streams.Values.Where(each => each.Version > version).OrderBy(each => each.Version);

    /// <summary>Merges a record, and returns the streams whose records have changed or had to make room.</summary>
    public StreamId[] Merge(RetiredStream record)
    {
        var id = record.Stream.ToStreamId();
        var known = Find(id);
        var before = RangeSet.Of(known?.Obsolete ?? []);
        var obsolete = before.Union(RangeSet.Of(record.Obsolete));

        // Without the check of its age, members would keep sending each other the records that they have dropped.
        if (obsolete.Count == before.Count || (known is null && IsTooOld(record)))
            return [];

        var merged = new RetiredStream { Stream = id.ToBytes(), Obsolete = { obsolete.Bounds }, At = (known ?? record).At };
        _streams[id] = (merged, ++Version);
        if (known is null)
            _byAge.Enqueue(id, record.At);
        if (_streams.Count <= Capacity)
            return [id];

        var oldest = _byAge.Dequeue();
        _streams.Remove(oldest);
        return [id, oldest];
    }

    private bool IsTooOld(RetiredStream record) =>
        _streams.Count == Capacity && _byAge.TryPeek(out _, out var oldest) && record.At <= oldest;
}
