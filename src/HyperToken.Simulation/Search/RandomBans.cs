using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Simulation.Peers;
using HyperToken.Simulation.Runs;
using HyperToken.Simulation.Validation;

namespace HyperToken.Simulation.Search;

/// <summary>Draws bans in a network that has just been built, mostly between peers that depend on each other.</summary>
internal sealed class RandomBans(SimulationWorld world, RandomSource random, TimeSpan span)
{
    private readonly List<SimulatedBan> _bans = [];

    public SimulatedBans Draw()
    {
        for (var count = 1 + random.Next(6); count > 0; count--)
        {
            var peer = world.Peers[random.Next(world.Peers.Length)];
            var neighbours = peer.Local!.Peer.Neighbours;
            switch (random.Next(4))
            {
                case 0 when neighbours.Role?.Primary is { } primary:
                    Add(peer.Index, IndexOf(primary));
                    break;
                case 1 when neighbours.Role?.Primary is { } primary:
                    Add(IndexOf(primary), peer.Index);
                    break;
                case 0 or 1 or 2 when neighbours.Table.Closest(peer.Contact.Id, 1) is [var nearest]:
                    Add(peer.Index, IndexOf(nearest));
                    break;
                default:
                    LetManyBan(neighbours.Role?.Primary is { } supernode && random.Next(2) == 0 ? IndexOf(supernode) : peer.Index);
                    break;
            }
        }

        return new SimulatedBans(_bans, world.Contacts);
    }

    private int IndexOf(Contact contact) => world.Directory.IndexOf(contact.Id);

    private void LetManyBan(int banned)
    {
        var percent = 10 + random.Next(91);
        foreach (var peer in world.Peers.Where(peer => peer.Index != banned && random.Next(100) < percent))
            Add(peer.Index, banned);
    }

    private void Add(int by, int banned)
    {
        var from = world.Loop.Now + (span * (1 + random.Next(999)) / 1_000);
        var until = random.Next(3) == 0 ? from + (span * (1 + random.Next(999)) / 1_000) : Instant.Never;
        var ban = new SimulatedBan(by, banned, from, until, IsUndone: until != Instant.Never && random.Next(2) == 0);
        if (!_bans.Exists(other => other.By == by && other.Banned == banned) && LeavesServers(banned))
            _bans.Add(ban);
    }

    /// <summary>Whether most peers that forward stay without a ban. Nothing is promised to a network that bans all of them.</summary>
    private bool LeavesServers(int banned)
    {
        SimulatedPeer[] servers = [.. world.Peers.Where(peer => !peer.IsLeaf)];
        return 2 * servers.Count(peer => peer.Index == banned || _bans.Exists(ban => ban.Banned == peer.Index)) <= servers.Length;
    }
}
