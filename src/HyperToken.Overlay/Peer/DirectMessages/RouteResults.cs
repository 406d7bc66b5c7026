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
            SendOutcome.TooLong when Knows(LinkAbilities.RefusalCauses) => RouteOutcome.TooLong,
            SendOutcome.Busy when Knows(LinkAbilities.RefusalCauses) => RouteOutcome.Busy,
            SendOutcome.Rejected when Knows(LinkAbilities.Verdicts) => RouteOutcome.Rejected,
            SendOutcome.Undecided when Knows(LinkAbilities.Verdicts) => RouteOutcome.Undecided,
            _ => RouteOutcome.NoRoute,
        };
        turn.Send(to, new RouteResultFrame(id, onWire));

        bool Knows(LinkAbilities ability) => turn.Neighbours.AbilitiesOf(to.Id).HasFlag(ability);
    }
}
