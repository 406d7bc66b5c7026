using HyperToken.Messaging.Hosting;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Identity;

namespace HyperToken.Messaging.Topics;

/// <summary>The actor or the simulated process that runs the topics.</summary>
internal interface ITopicHost : IComponentHost
{
    /// <summary>Sends a packet for which there is no link. It may get lost.</summary>
    void SendThroughPeer(PeerId to, SessionPacket packet);

    void Broadcast(ObjectBroadcast broadcast);

    /// <summary>Deserializes an object from another node once, and hands it to its receivers.</summary>
    void Deliver(TopicMessage message, ReadOnlySpan<IReceiver> receivers);

    void Deliver(OwnObject own, ReadOnlySpan<IReceiver> receivers);
}

/// <summary>The broadcast of an object that otherwise goes only to nodes with subscribers. Logs need it.</summary>
/// <param name="Payload">The object.</param>
/// <param name="Receipt">If set, the host passes it to <see cref="PeerSide.OnBroadcastTaken"/> when the peer has the object.</param>
internal readonly record struct ObjectBroadcast(ReadOnlyMemory<byte> Payload, long? Receipt);
