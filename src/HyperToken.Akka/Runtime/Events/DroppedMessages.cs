using System.Runtime.InteropServices;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Peers;

namespace HyperToken.Runtime;

/// <summary>Sums up the messages that were dropped for a subscriber, until it is told of them.</summary>
internal sealed class DroppedMessages
{
    /// <summary>The messages of further senders are reported together, without an origin.</summary>
    private const int MaxSenders = 256;

    private readonly Dictionary<Sender, (ulong First, ulong Last, long Count)> _ranges = [];

    public bool IsEmpty => _ranges.Count == 0;

    public void Add(EnvelopeBody message)
    {
        var sender = new Sender(message.Origin, message.Incarnation, IsDirect: message.Target is not null);
        if (_ranges.Count >= MaxSenders && !_ranges.ContainsKey(sender))
            sender = default;

        ref var range = ref CollectionsMarshal.GetValueRefOrAddDefault(_ranges, sender, out var isKnown);
        range.First = isKnown ? Math.Min(range.First, message.Sequence) : message.Sequence;
        range.Last = Math.Max(range.Last, message.Sequence);
        range.Count++;
    }

    public MessagesMissed[] TakeReports()
    {
        MessagesMissed[] reports =
        [
            .. _ranges.Select(each =>
                new MessagesMissed(each.Key.Origin, each.Value.First, each.Value.Last, each.Value.Count) { IsSubscriberTooSlow = true }),
        ];
        _ranges.Clear();
        return reports;
    }

    /// <summary>Broadcasts and direct messages are numbered apart.</summary>
    private readonly record struct Sender(PeerId? Origin, ulong Incarnation, bool IsDirect);
}
