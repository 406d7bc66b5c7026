using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Identity;

namespace HyperToken.Messaging.Topics;

/// <summary>
/// The services that a <see cref="TopicRouter"/> needs from its own node. Implementations must not call back into the router.
/// </summary>
internal interface IRouterOutput
{
    /// <summary>Sends a packet over a link, or through other peers if there is none. It may get lost.</summary>
    void Send(PeerId to, SessionPacket packet);

    /// <summary>Opens a link, unless there is one.</summary>
    void Connect(Contact to);

    /// <summary>Broadcasts a message that this node has published a moment ago.</summary>
    void Broadcast(ReadOnlyMemory<byte> payload);

    /// <summary>Hands a message to the subscribers of its topic.</summary>
    void Deliver(TopicMessage message);

    /// <summary>Hands a message to one or all of the actors under a registration of this node.</summary>
    void Deliver(TopicMessage message, Registration to, bool isForAll);

    /// <summary>Returns the group member that this node has registered.</summary>
    IGroupMember MemberOf(Registration member);
}
