using HyperToken.Overlay;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Peers;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Tests.Runs;

/// <summary>Refreshes cost most in a young network, where they seem to find nothing. This is what they are needed for.</summary>
public sealed class MergeTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Two_quiet_networks_should_share_one_tree_three_minutes_after_some_peers_have_joined_both(ulong seed)
    {
        var options = new SimulationOptions { Peers = 60, Broadcasts = 30, Seed = seed, Threads = 1 };
        var run = new SimulationRun(options, progress: null, CancellationToken.None);
        var world = run.World;

        // Peers 0 and 1 each start a network, and the others join them in turn.
        for (var peer = 0; peer < options.Peers; peer++)
        {
            var join = new PeerCommand.Join(peer < 2 ? [] : [world.Contacts[peer % 2]]);
            world.Commands.Add(peer, Instant.Zero + TimeSpan.FromMilliseconds(125 * peer), join);
        }

        run.Idle(TimeSpan.FromMinutes(7));
        for (var peer = 0; peer < 10; peer += 2)
            world.Commands.Add(peer, world.Loop.Now, new PeerCommand.Join([world.Contacts[peer + 1]]));

        run.Idle(TimeSpan.FromMinutes(3));
        var result = run.Measure();

        Assert.Equal((1, 0), (result.DeliveryRate, result.RepairPayloadsPerPeer));
    }
}
