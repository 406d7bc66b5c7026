using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Supernode;
using HyperToken.Simulation.Peers;
using HyperToken.Simulation.Results;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Measures;

/// <summary>Counts supernodes and leaves, and evaluates their attachments.</summary>
internal static class RoleStatistics
{
    /// <summary>Under a strategy without roles, a peer starts its role only when the first leaf asks for it.</summary>
    private static readonly RoleSnapshot WithoutRole = new(PeerRole.Supernode, [], [], []);

    public static RoleFigures Of(SimulationWorld world)
    {
        var supernodes = world.Alive.Where(IsSupernode).ToDictionary(peer => peer.Contact.Id);
        var leaves = world.Alive.Where(peer => !IsSupernode(peer)).ToArray();
        var wanted = Math.Min(world.Settings.Supernode.SupernodesPerLeaf, supernodes.Count);

        // A leaf without any supernode counts as unattached, even if there is none to attach to.
        var attached = leaves.Count(leaf => CountLiveSupernodesOf(leaf, supernodes) >= Math.Max(1, wanted));
        int[] loads = [.. supernodes.Values.Select(peer => RoleOf(peer).PrimaryLeaves.Count)];
        return new RoleFigures(
            supernodes.Count,
            leaves.Length == 0 ? null : (double)attached / leaves.Length,
            loads.Sum() == 0 ? null : loads.Max() / loads.Average());
    }

    /// <summary>
    /// Returns the share of the live supernodes that have low bandwidth (the <c>slowLines</c> setting of the run), or null if there is no
    /// supernode.
    /// </summary>
    public static double? SlowSupernodeShare(SimulationWorld world) =>
        world.Alive.Where(IsSupernode).Average(peer => (double?)(world.Links.HasSlowLine(peer.Index) ? 1 : 0));

    private static int CountLiveSupernodesOf(SimulatedPeer leaf, Dictionary<PeerId, SimulatedPeer> supernodes) =>
        RoleOf(leaf).Supernodes.Count(contact => supernodes.ContainsKey(contact.Id));

    private static bool IsSupernode(SimulatedPeer peer) => RoleOf(peer).Role == PeerRole.Supernode;

    private static RoleSnapshot RoleOf(SimulatedPeer peer) => peer.Local!.Peer.Neighbours.Role ?? WithoutRole;
}
