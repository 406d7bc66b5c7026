using HyperToken.Overlay.Broadcast;
using HyperToken.Peers;

namespace HyperToken.Runtime;

/// <summary>
/// Keeps a channel's messages for the first reader of their type. Other members may broadcast as soon as they see this one, which is
/// before its join completes, and so before it can open a reader.
/// </summary>
internal sealed class UnreadMessages(UnreadPool pool)
{
    /// <summary>Some types are never read. One message may be larger.</summary>
    private const int MaxBytes = 1 << 20;

    /// <summary>Senders can invent any number of types. The drops of further ones are reported to every other first reader.</summary>
    private const int MaxCountedTypes = 64;

    private const int MaxLosses = 16;

    private readonly HashSet<string> _readTypes = [];
    private readonly LinkedList<(EnvelopeBody Body, int Hops)> _messages = [];
    private readonly Dictionary<string, int> _dropped = [];
    private readonly Queue<IPeerEvent> _losses = [];
    private int _droppedOfOtherTypes;

    public long Bytes { get; private set; }

    public void Add(EnvelopeBody body, int hops)
    {
        if (_readTypes.Contains(body.Type))
            return;

        _messages.AddLast((body, hops));
        Count(BacklogLimit.BytesOf(body));
        while (Bytes > MaxBytes && _messages.Count > 1)
            DropOldest();

        pool.Trim();
    }

    /// <summary>Keeps the latest reports of losses in the network, which may be of any type.</summary>
    public void Add(IPeerEvent loss)
    {
        _losses.Enqueue(loss);
        if (_losses.Count > MaxLosses)
            _losses.Dequeue();
    }

    public void DropOldest()
    {
        var type = _messages.First!.Value.Body.Type;
        if (_dropped.Count < MaxCountedTypes || _dropped.ContainsKey(type))
            _dropped[type] = int.CreateSaturating(_dropped.GetValueOrDefault(type) + 1L);
        else
            _droppedOfOtherTypes = int.CreateSaturating(_droppedOfOtherTypes + 1L);

        Remove(_messages.First);
    }

    /// <summary>Gives the messages of a type to a reader, if it is the first. Returns the number of those that were dropped.</summary>
    public int HandTo(IRecipient reader, string type)
    {
        if (!_readTypes.Add(type))
            return 0;

        foreach (var loss in _losses)
            reader.Tell(loss);

        var dropped = _dropped.GetValueOrDefault(type, _droppedOfOtherTypes);
        if (dropped > 0)
            reader.Tell(new MessagesMissed(Origin: null, First: 0, Last: 0, dropped) { IsSubscriberTooSlow = true });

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
        return dropped;
    }

    public void Clear()
    {
        _messages.Clear();
        Count(-Bytes);
    }

    private void Remove(LinkedListNode<(EnvelopeBody Body, int Hops)> node)
    {
        _messages.Remove(node);
        Count(-BacklogLimit.BytesOf(node.Value.Body));
    }

    private void Count(long bytes)
    {
        Bytes += bytes;
        pool.OnChanged(this, bytes);
    }
}
