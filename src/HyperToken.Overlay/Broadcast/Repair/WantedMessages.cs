using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>
/// The messages that a neighbour requests, prepared for lookups. If a stream is listed again, its ranges must lie above
/// its earlier ones. Otherwise they are ignored.
/// </summary>
internal readonly struct WantedMessages
{
    private readonly Dictionary<StreamId, List<SequenceRange>> _streams;

    private WantedMessages(Dictionary<StreamId, List<SequenceRange>> streams) => _streams = streams;

    public static WantedMessages Of(FetchFrame fetch)
    {
        var streams = new Dictionary<StreamId, List<SequenceRange>>(fetch.Streams.Count);
        foreach (var stream in fetch.Streams)
        {
            if (!streams.TryGetValue(stream.Stream, out var ranges))
                streams.Add(stream.Stream, [.. stream.Ranges]);
            else if (stream.Ranges.Count > 0 && stream.Ranges[0].First > ranges[^1].Last)
                ranges.AddRange(stream.Ranges);
        }

        return new WantedMessages(streams);
    }

    public bool AnyIn(HeldMessage message) =>
        _streams.TryGetValue(message.Stream, out var ranges) && AscendingRanges.Overlap(ranges, message.Range);
}
