using HyperToken.Overlay.Broadcast;

namespace HyperToken.Overlay.Peer;

/// <summary>The last step of a whole direct message.</summary>
internal static class DirectDelivery
{
    /// <summary>Gives a message to the application, or to the <see cref="RequestExchange"/>.</summary>
    public static void Deliver(EnvelopeBody message, int hops, Turn turn)
    {
        if (message.Request is null)
            turn.Output.Deliver(message, hops);
        else
            turn.Signal(new RequestPartArrived(message));
    }
}
