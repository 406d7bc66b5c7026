using HyperToken.Actors;
using HyperToken.Inspection;
using HyperToken.Overlay.Identity;

namespace HyperToken.Operations;

/// <summary>Joins a channel for a command of the admin endpoint or of pbm.</summary>
internal static class OperatorSeat
{
    /// <exception cref="InspectionException">No channel can have the name, or no supernode carries it for this leaf.</exception>
    public static async Task<ChannelSeat> JoinAsync(HyperTokenPeer peer, string channel, CancellationToken stop)
    {
        if (ChannelId.FindProblem(channel) is { } problem)
            throw new InspectionException(problem);

        try
        {
            return await peer.Channels.JoinForOperatorAsync(channel, recipient: null, stop).ConfigureAwait(false);
        }
        catch (PeerBusyException refused)
        {
            throw new InspectionException(refused.Message);
        }
    }
}
