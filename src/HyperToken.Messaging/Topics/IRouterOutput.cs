using HyperToken.Messaging.Wiring;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Topics;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Messaging.Topics;

/// <summary>
/// The services that a <see cref="TopicRouter"/> needs from its own node. Implementations must not call back into the router.
/// </summary>
internal interface IRouterOutput
{
    /// <inheritdoc cref="SendPacket"/>
    void Send(PeerId to, SessionPacket packet);

    /// <summary>Opens a link, unless there is one.</summary>
    void Connect(Contact to);

    /// <summary>Broadcasts a message that this node has published a moment ago.</summary>
    void Broadcast(ReadOnlyMemory<byte> payload);

    /// <summary>Hands a message to the subscribers of its topic.</summary>
    void Deliver(TopicMessage message);

    /// <summary>Hands a message to one or all of the actors under a registration of this node.</summary>
    void Deliver(TopicMessage message, Registration to, bool isForAll);

    /// <summary>Hands a message to a member of a group, and calls <see cref="GroupMembers.Settle"/> with the outcome.</summary>
    void Deliver(TopicMessage message, OpenTask task);

    /// <summary>Takes a message away from the member that has it.</summary>
    void Withdraw(OpenTask task);

    /// <inheritdoc cref="ITopicOutput.BeginSingleRun"/>
    void BeginSingleRun(OpenTask task);

    /// <inheritdoc cref="ITopicOutput.KeyOf"/>
    object? KeyOf(EnvelopeBody broadcast, HostHandle member);
}
