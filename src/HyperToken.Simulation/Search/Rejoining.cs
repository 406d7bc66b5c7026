using HyperToken.Overlay.Identity;
using HyperToken.Simulation.Peers;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Search;

/// <summary>Stands in for a live peer's bootstrap, which keeps trying. A simulated peer tries its bootstrap peers once.</summary>
internal static class Rejoining
{
    /// <summary>Whether a peer runs, but knows nobody.</summary>
    public static bool IsStranded(SimulatedPeer peer) =>
        peer is { IsUp: true, Local.Peer.Neighbours: { Table.Count: 0, Role: null or { Supernodes.Count: 0 } } };

    /// <summary>Starts some peers anew, with all others as their bootstrap peers.</summary>
    public static void Restart(SimulationWorld world, Func<SimulatedPeer, bool> isChosen)
    {
        Contact[] dialable = [.. world.Contacts.Where((_, index) => world.Firewalls?.IsBehindNat(index) != true)];
        foreach (var peer in world.Peers.Where(isChosen))
        {
            if (peer.IsUp)
                world.Commands.Add(peer.Index, world.Loop.Now, PeerCommand.Crash.Instance);

            var join = new PeerCommand.Join(Array.FindAll(dialable, other => other != peer.Contact));
            world.Commands.Add(peer.Index, world.Loop.Now + TimeSpan.FromSeconds(1), join);
        }
    }
}
