using System.Runtime.InteropServices;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>
/// The messages and bytes that may be resent in one second, to each neighbour and to all together. A <see cref="TokenBucket"/> does not
/// fit here: its rate is fixed, and this one depends on the line and on the message's age.
/// </summary>
internal sealed class ResendBudget(RepairSettings settings)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);
    private Dictionary<PeerId, Usage>? _used;
    private Instant _since;
    private Usage _total;

    /// <summary>
    /// Takes one message from the budget of a neighbour. Returns false if the budget is spent. The neighbour's limit and the total limit
    /// each allow their first message in a second, whatever its size.
    /// </summary>
    public bool TryConsume(in PeerId neighbour, int bytes, long lineRate, Instant now)
    {
        if (now - _since >= Period)
        {
            _since = now;
            _total = default;
            _used = null;
        }

        _used ??= [];
        ref var used = ref CollectionsMarshal.GetValueRefOrAddDefault(_used, neighbour, out _);
        if (!used.HasCapacity(bytes, settings.MaxServed, settings.MaxServedBytes)
            || !_total.HasCapacity(bytes, settings.MaxServedTotal, Math.Min(settings.MaxServedTotalBytes, lineRate)))
            return false;

        used.Add(bytes);
        _total.Add(bytes);
        return true;
    }

    private struct Usage
    {
        private long _messages;
        private long _bytes;

        public readonly bool HasCapacity(int bytes, int maxMessages, long maxBytes) =>
            _messages == 0 || (_messages < maxMessages && _bytes + bytes <= maxBytes);

        public void Add(int bytes)
        {
            _messages++;
            _bytes += bytes;
        }
    }
}
