using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Peer;
using HyperToken.Peers;

namespace HyperToken.Runtime;

/// <summary>
/// Lets subscribers read large messages while these arrive. It copies nothing: the parts are those that the peer keeps anyway.
/// </summary>
internal sealed class ArrivingMessages
{
    private readonly Dictionary<MessageId, ArrivingContent> _contents = [];

    /// <summary>Adds a part. The first part of a message announces the message to the subscribers.</summary>
    public void Add(PartReceived part, IReadOnlyCollection<IRecipient> subscribers)
    {
        if (!_contents.TryGetValue(part.Id, out var content))
        {
            if (subscribers.Count == 0)
                return;

            content = new ArrivingContent();
            _contents.Add(part.Id, content);
            foreach (var subscriber in subscribers)
                subscriber.Tell(new MessageArriving(part.Id, part.Origin, part.Type, part.Length, new ContentStream(content)));
        }

        content.Add(part.Offset, part.Bytes);
    }

    /// <summary>Gives the readers of a large message its complete content. Does nothing for other messages.</summary>
    public void Complete(EnvelopeBody message)
    {
        if (_contents.Count > 0 && _contents.Remove(message.Id, out var content))
            content.Complete(message.Payload);
    }

    /// <summary>Fails the readers of a message that will never be complete.</summary>
    public void GiveUp(in MessageId id)
    {
        if (_contents.Remove(id, out var content))
            content.Fail("The rest of the message cannot be found.");
    }

    /// <summary>Fails all readers, because the peer has crashed or stopped.</summary>
    public void FailAll(string reason)
    {
        foreach (var content in _contents.Values)
            content.Fail(reason);

        _contents.Clear();
    }
}
