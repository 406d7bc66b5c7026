using HyperToken.Common;
using HyperToken.Peers;

namespace HyperToken.Actors;

/// <summary>Wraps an event for the actor of a protocol. That may stop before its peer, which must not log dead letters.</summary>
internal sealed record ProtocolEvent(IPeerEvent Event) : IInternalMessage
{
    public static ProtocolEvent Of(in DeliveredMessage delivery) =>
        new(new MessageReceived(delivery.Message.Id, delivery.Message, delivery.Hops));

    /// <summary>Returns the event in a message, or the message if it is something else.</summary>
    public static object Unwrap(object message) => message is ProtocolEvent wrapped ? wrapped.Event : message;
}
