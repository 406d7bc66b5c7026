using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Supernode;

public sealed class RushTests
{
    [Fact]
    public void Leaves_that_come_all_at_once_should_not_wait_many_evaluations_for_room()
    {
        var settings = new PeerSettings
        {
            Strategy = RoutingStrategy.Supernode,
            Supernode = new() { MaxLeaves = 10, LeavesPerSupernode = 7 },
        };
        var network = new VirtualNetwork(settings);

        network.JoinAll(peers: 200, every: TimeSpan.FromMilliseconds(10));

        Assert.InRange(network.Now - Instant.Zero, TimeSpan.Zero, 2 * settings.Supernode.EvaluationInterval);
    }

    [Theory]
    [InlineData(3, 1)]
    [InlineData(6, 3)]
    [InlineData(10, 5)]
    public void A_small_network_should_get_its_supernodes_without_waiting_for_an_evaluation(int peers, int supernodes)
    {
        var network = new VirtualNetwork(new PeerSettings { Strategy = RoutingStrategy.Supernode });

        network.JoinAll(peers, every: TimeSpan.FromMilliseconds(10));
        network.RunFor(TimeSpan.FromSeconds(10));

        Assert.Equal(supernodes, network.Nodes.Count(node => !node.Peer.Peer.Neighbours.IsLeaf));
    }
}
