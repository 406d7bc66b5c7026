using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>Reports the outcome of a direct message to the contact that it came from, as exactly as that contact understands it.</summary>
internal static class RouteResults
{
    public static void Send(Contact to, MessageId id, SendOutcome outcome, Turn turn)
    {
        var onWire = outcome switch
        {
            SendOutcome.Delivered => RouteOutcome.Delivered,
            _ when !turn.Neighbours.AbilitiesOf(to.Id).HasFlag(LinkAbilities.RefusalCauses) => RouteOutcome.NoRoute,
            SendOutcome.TooLong => RouteOutcome.TooLong,
            SendOutcome.Busy => RouteOutcome.Busy,
            _ => RouteOutcome.NoRoute,
        };
        turn.Send(to, new RouteResultFrame(id, onWire));
    }
}
