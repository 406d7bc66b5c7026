using Google.Protobuf;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Remembers which evicted messages of a stream were of no interest to the subscriptions that had yet to read them. All topics share a
/// publisher's sequence numbers, so without these notes a subscription would report other topics' messages as its gap.
/// </summary>
internal sealed class EvictionNotes
{
    /// <summary>Beyond this many ranges, or topics, gaps count too many messages.</summary>
    public const int MaxRanges = 16_384, MaxTopics = 256;

    private readonly Dictionary<string, RangeSet> _foreign = [];
    private int _rangeCount;

    /// <summary>Unless it is 0, the <see cref="LogContext.DurableTopicsId"/> of topics that the whole stream lacks.</summary>
    public ulong WithoutTopics { get; set; }

    public bool IsEmpty => _rangeCount == 0;

    public bool IsSaved { get; set; } = true;

    /// <summary>Returns the evicted messages that a subscription to a topic does not want, as far as they are known.</summary>
    public RangeSet? ForeignTo(string topic) => _foreign.GetValueOrDefault(topic);

    public void Add(string topic, ulong first, ulong last)
    {
        if (ForeignTo(topic) is null && _foreign.Count < MaxTopics)
            _foreign[topic] = new RangeSet();
        if (ForeignTo(topic) is not { } ranges || (_rangeCount >= MaxRanges && !ranges.Overlaps(first - 1, last + 1)))
            return;
        _rangeCount -= ranges.Ranges.Count;
        ranges.Add(first, last);
        _rangeCount += ranges.Ranges.Count;
        IsSaved = false;
    }

    /// <summary>Drops the notes that all subscriptions to a topic have read past.</summary>
    public void ForgetBefore(string topic, ulong number)
    {
        if (ForeignTo(topic) is not { } ranges || ranges.First >= number)
            return;
        _rangeCount -= ranges.Ranges.Count;
        ranges.Remove(1, number - 1);
        _rangeCount += ranges.Ranges.Count;
    }

    /// <summary>Returns the notes about a range, or null if there are none.</summary>
    public ForeignRanges? Between(ulong first, ulong last, int maxBytes)
    {
        var notes = new ForeignRanges();
        var bytesPerRange = 2 * CodedOutputStream.ComputeUInt64Size(last);
        foreach (var (topic, ranges) in _foreign.Where(each => first <= last && each.Value.Overlaps(first, last)))
        {
            var room = ((maxBytes / _foreign.Count) - CodedOutputStream.ComputeStringSize(topic)) / bytesPerRange;
            if (room > 0)
                notes.ByTopic[topic] = new NumberList { Numbers = { ranges.Between(first, last).Bounds.Take(2 * room) } };
        }

        return notes.ByTopic.Count > 0 ? notes : null;
    }

    public void Merge(ForeignRanges notes)
    {
        foreach (var (topic, ranges) in notes.ByTopic)
        {
            foreach (var range in ranges.Numbers.Chunk(2))
                Add(topic, range[0], range[1]);
        }
    }

    public byte[]? ToBytes() => IsEmpty && WithoutTopics == 0
        ? null
        : new ForeignRanges(Between(1, long.MaxValue, int.MaxValue) ?? new()) { WithoutTopics = WithoutTopics }.ToByteArray();

    public void Restore(byte[]? bytes)
    {
        if (bytes is null || ProtobufReader.TryParse(ForeignRanges.Parser, bytes) is not { } notes || !LogFrame.IsValid(notes))
            return;
        Merge(notes);
        WithoutTopics = notes.WithoutTopics;
        IsSaved = true;
    }
}
