using Akka.Actor;
using HyperToken.Overlay.Topics;
using HyperToken.Topics;

namespace HyperToken.Handlers;

/// <summary>A message or a gap on its way to a subscriber.</summary>
internal sealed class Incoming(object content)
{
    /// <summary>Null unless <see cref="Content"/> is still the serialized message.</summary>
    private TopicReader? _reader;
    private bool _isUnreadable;

    /// <summary>Takes a message that is deserialized only by <see cref="TryRead"/>.</summary>
    public Incoming(TopicMessage message, TopicReader reader)
        : this(message, (message, null)) => _reader = reader;

    public Incoming(TopicMessage message, (object Content, IActorRef? Sender) read)
        : this(read.Content) =>
        (Sender, Topic, TraceParent, Metadata) = (read.Sender, message.Topic, message.TraceParent, message.Metadata);

    /// <summary>The object, the broadcast or the gap.</summary>
    public object Content { get; private set; } = content;

    public IActorRef? Sender { get; private set; }

    public string Topic { get; } = "";

    public ObjectStamp Stamp { get; init; }

    public string TraceParent { get; } = "";

    /// <inheritdoc cref="TopicMessage.Metadata"/>
    public byte[]? Metadata { get; }

    /// <summary>Null outside a group.</summary>
    public MemberLease? Lease { get; init; }

    /// <summary>Deserializes the message, unless that was done. Returns false if it cannot be read.</summary>
    public bool TryRead()
    {
        if (_reader is null)
            return !_isUnreadable;

        if (_reader.Read((TopicMessage)Content) is { } read)
            (Content, Sender) = read;
        else
            _isUnreadable = true;

        _reader = null;
        return !_isUnreadable;
    }
}
