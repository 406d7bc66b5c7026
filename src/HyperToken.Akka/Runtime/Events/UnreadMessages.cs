using HyperToken.Overlay.Broadcast;
using HyperToken.Peers;

namespace HyperToken.Runtime;

/// <summary>
/// Keeps a channel's messages for the first reader of their type. Other members may broadcast as soon as they see this one, which is
/// before its join completes, and so before it can open a reader.
/// </summary>
internal sealed class UnreadMessages
{
    /// <summary>Some types are never read, and a peer may be in a thousand channels. One message may be larger.</summary>
    private const int MaxBytes = 1 << 20;

    private readonly HashSet<string> _readTypes = [];
    private readonly LinkedList<(EnvelopeBody Body, int Hops)> _messages = [];

    // By a hash of the type, because senders can invent any number of those.
    private readonly long[] _dropped = new long[64];

    private long _bytes;

    public void Add(EnvelopeBody body, int hops)
    {
        if (_readTypes.Contains(body.Type))
            return;

        _messages.AddLast((body, hops));
        _bytes += BacklogLimit.BytesOf(body);
        while (_bytes > MaxBytes && _messages is { Count: > 1, First: { } oldest })
        {
            _dropped[SlotOf(oldest.Value.Body.Type)]++;
            Remove(oldest);
        }
    }

    /// <summary>Gives the messages of a type to a reader, if it is the first.</summary>
    public void HandTo(IRecipient reader, string type)
    {
        if (!_readTypes.Add(type))
            return;

        if (_dropped[SlotOf(type)] is > 0 and var count)
            reader.Tell(new MessagesMissed(Origin: null, First: 0, Last: 0, count) { IsSubscriberTooSlow = true });

        for (var node = _messages.First; node is not null;)
        {
            var next = node.Next;
            if (node.Value.Body.Type == type)
            {
                reader.Deliver(node.Value.Body, node.Value.Hops);
                Remove(node);
            }

            node = next;
        }

        reader.Flush();
    }

    private int SlotOf(string type) => (int)((uint)type.GetHashCode() % _dropped.Length);

    private void Remove(LinkedListNode<(EnvelopeBody Body, int Hops)> node)
    {
        _bytes -= BacklogLimit.BytesOf(node.Value.Body);
        _messages.Remove(node);
    }
}
