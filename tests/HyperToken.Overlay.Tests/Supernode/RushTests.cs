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
}
