using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Peer.Channels;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>The last step of a whole direct message.</summary>
internal static class DirectDelivery
{
    /// <summary>Gives a message to the application, or to the feature that it is for.</summary>
    public static void Deliver(EnvelopeBody message, int hops, Turn turn)
    {
        if (message.Request is not null)
            turn.Signal(new RequestPartArrived(message));
        else if (message.Type == InternalMessageTypes.Channel)
            turn.Signal(new RoutedFrameArrived(message));
        else
            turn.Output.Deliver(message, hops);
    }
}
