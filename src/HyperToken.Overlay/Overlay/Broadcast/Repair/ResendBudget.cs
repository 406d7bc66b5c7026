using System.Runtime.InteropServices;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>The rate limits for resending messages: per second, for each neighbour and for all neighbours together.</summary>
internal sealed class ResendBudget
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);
    private readonly RepairSettings _settings;
    private Dictionary<PeerId, Usage>? _used;
    private Instant _since;
    private Usage _total;

    public ResendBudget(RepairSettings settings) => _settings = settings;

    /// <summary>Resets the limits if a new second has begun.</summary>
    public void Renew(Instant now)
    {
        if (now - _since >= Period)
            (_since, _total, _used) = (now, default, null);
    }

    /// <summary>Takes one request from a neighbour's budget. Returns false if the budget is spent.</summary>
    public bool TryAcceptRequest(in PeerId neighbour, Instant now)
    {
        Renew(now);
        ref var used = ref UsedBy(neighbour);
        if (used.Requests >= _settings.MaxFetches)
            return false;

        used.Requests++;
        return true;
    }

    /// <summary>
    /// Takes one message from the budget of a neighbour. Returns false if the budget is spent. The neighbour's limit and the total limit
    /// each allow their first message in a second, whatever its size.
    /// </summary>
    public bool TryConsume(in PeerId neighbour, int bytes, long lineRate = long.MaxValue)
    {
        ref var used = ref UsedBy(neighbour);
        if (!used.HasCapacity(bytes, _settings.MaxServed, _settings.MaxServedBytes)
            || !_total.HasCapacity(bytes, _settings.MaxServedTotal, Math.Min(_settings.MaxServedTotalBytes, lineRate)))
            return false;

        used.Add(bytes);
        _total.Add(bytes);
        return true;
    }

    private ref Usage UsedBy(in PeerId neighbour) => ref CollectionsMarshal.GetValueRefOrAddDefault(_used ??= [], neighbour, out _);

    private struct Usage
    {
        private long _messages;
        private long _bytes;

        public int Requests;

        public readonly bool HasCapacity(int bytes, int maxMessages, long maxBytes) =>
            _messages == 0 || (_messages < maxMessages && _bytes + bytes <= maxBytes);

        public void Add(int bytes)
        {
            _messages++;
            _bytes += bytes;
        }
    }
}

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
