using HyperToken.Messaging.Payloads;

namespace HyperToken.Messaging.Topics;

/// <summary>Gets the objects of a topic, a pattern or a name as they come. Equal values are the same receiver.</summary>
internal interface IReceiver
{
    void Receive(TopicMessage message, ReadObject read);

    void Receive(OwnObject own);
}

/// <summary>A request to subscribe a receiver.</summary>
internal sealed record ReceiverRequest(Registration Registration, IReceiver Receiver)
{
    /// <summary>Whether it receives objects without waiting for earlier ones.</summary>
    public bool IsUnordered { get; init; }

    /// <summary>Whether it first receives the objects that the peer still retains.</summary>
    public bool ReplaysRecent { get; init; }
}
