using FsCheck.Xunit;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Tree;

public sealed class RegionTests
{
    [Property(Replay = FixedSeed.Replay, MaxTest = 10)]
    public void A_broadcast_in_a_small_network_should_enter_each_region_once(ulong seed, byte size)
    {
        var network = Network(peers: 6 + (size % 15), seed, index => $"{index % 3}");

        AssertReachedWithoutRepair(network, publishers: 5);

        Assert.Equal(5 * 2, network.CrossingPayloads);
        Assert.Equal(0, network.Nodes.Sum(node => node.Counters.Duplicates));
    }

    /// <summary>The first two peers are alone in their regions, so their own trees need delegates from other regions everywhere.</summary>
    [Property(Replay = FixedSeed.Replay, MaxTest = 3)]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public void Regions_of_any_size_should_be_reached_without_repair(ulong seed)
    {
        var network = Network(200, seed, index => index switch
        {
            < 2 or 199 => $"alone {index}",
            _ when index % 12 == 2 => "small",
            _ => index % 3 == 0 ? "medium" : "large",
        });

        AssertReachedWithoutRepair(network, publishers: 5);

        // Without regions, over 100 copies of each broadcast would cross.
        Assert.InRange(network.CrossingPayloads, 5 * 5, 5 * 25);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(5)]
    [InlineData(30)]
    public void Peers_without_a_region_should_get_everything_and_never_a_scope(int oneIn)
    {
        var network = Network(150, seed: 1, index => index % oneIn == 1 ? null : $"{index % 3}");
        network.Sent = (to, frame) => Assert.False(!to.Region.IsSet && frame is BroadcastFrame { Header.Scope: not null });

        AssertReachedWithoutRepair(network, publishers: 10);

        // Less than one duplicate for each broadcast and peer without a region, and a few for delegates from other regions.
        Assert.InRange(network.Nodes.Sum(node => node.Counters.Duplicates), 0, 10 * ((150 / oneIn) + 2));
    }

    [Property(Replay = FixedSeed.Replay, MaxTest = 10)]
    public void The_last_peer_of_a_region_should_be_found_by_failover(ulong seed)
    {
        var network = Network(12, seed, index => $"{index % 3}");
        foreach (var index in (int[])[1, 4, 7])
            network.Nodes[index].IsAlive = false;

        network.CanReach = static (_, to) => to.IsAlive;
        AssertReachedWithoutRepair(network, publishers: 1);
    }

    [Fact]
    public void The_count_of_reached_peers_should_stay_exact()
    {
        var network = Network(100, seed: 1, index => $"{index % 12}");
        var publisher = network.Nodes[0];

        publisher.Do(peer => peer.BroadcastAcknowledged("line", new byte[10], TimeSpan.FromSeconds(30), network.Now));
        network.RunUntil(publisher.Has<ReachKnown>);

        Assert.Equal(99, publisher.Last<ReachKnown>().Reached);
    }

    private static VirtualNetwork Network(int peers, ulong seed, Func<int, string?> regionOf)
    {
        var network = new VirtualNetwork(seed: seed) { RegionOf = index => RegionId.Of(regionOf(index)) };
        network.JoinAll(peers, every: TimeSpan.FromMilliseconds(20));
        network.RunFor(TimeSpan.FromSeconds(5));
        return network;
    }

    private static void AssertReachedWithoutRepair(VirtualNetwork network, int publishers)
    {
        foreach (var publisher in network.Nodes.Take(publishers))
            publisher.Do(peer => peer.Broadcast("line", new byte[10], network.Now));

        network.RunFor(TimeSpan.FromSeconds(3));
        network.RunUntil(() => network.Alive.All(node => node.Peer.Peer.Features.Broadcasts.OpenRegions == 0));
        Assert.All(network.Alive, node => Assert.Equal(publishers, node.Delivered.Count + node.Counters.Published));
        Assert.Equal(0, network.Alive.Sum(node => node.Counters.Repaired));
    }
}
