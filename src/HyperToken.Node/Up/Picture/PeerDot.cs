using HyperToken.Operations;
using HyperToken.Overlay.Strategy;

namespace HyperToken.Node.Up;

/// <summary>A peer on the ring.</summary>
/// <param name="Index">Its number in the run.</param>
/// <param name="Id">The first 16 digits of its id.</param>
/// <param name="Role">One of server, supernode, leaf and killed.</param>
/// <param name="Supernode">The primary supernode of a leaf.</param>
internal sealed record PeerDot(int Index, string Id, string Role, string? Supernode)
{
    public static PeerDot OfKilled(UpPeer peer) => OfLive(peer) with { Role = "killed" };

    public static PeerDot OfLive(UpPeer peer)
    {
        var id = TraceView.IdOf(peer.Id.Prefix);
        return peer.Peer.Memory.Role is { IsLeaf: true, Supernodes: var supernodes }
            ? new(peer.Index, id, "leaf", supernodes is [var primary, ..] ? TraceView.IdOf(primary.Id.Prefix) : null)
            : new(peer.Index, id, StrategyPlans.HasRoles(peer.Peer.Memory.Strategy) ? "supernode" : "server", Supernode: null);
    }
}
