using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Strategy;

/// <summary>A growing network that changes its strategy while messages are sent.</summary>
public sealed class GrowingNetworkTests
{
    /// <summary>A message that takes longer would be considered lost.</summary>
    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Thresholds for a network that is small enough for a test.</summary>
    private static readonly PeerSettings Settings = new()
    {
        Strategy = RoutingStrategy.Auto,
        Supernode = SupernodePreset.Quick.Settings,
        Auto = new AutoSettings { Thresholds = new StrategyThresholds(15, 45), Dwell = TimeSpan.FromSeconds(5) },
    };

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public void It_should_change_its_strategy_on_the_way_up_and_down_and_lose_or_repeat_no_message()
    {
        var network = new VirtualNetwork(Settings);
        network.JoinAll(8, TimeSpan.FromMilliseconds(5));
        var flow = new MessageFlow(network, TimeSpan.FromMilliseconds(500));
        Settle(network, RoutingStrategy.Naive);
        foreach (var (size, strategy) in new[] { (26, RoutingStrategy.Supernode), (70, RoutingStrategy.Kademlia) })
        {
            while (network.Alive.Count() < size)
                Grow(network);

            Settle(network, strategy);
        }

        foreach (var (size, strategy) in new[] { (26, RoutingStrategy.Supernode), (8, RoutingStrategy.Naive) })
        {
            while (network.Alive.Count() > size)
                Shrink(network);

            Settle(network, strategy);
        }

        flow.Close();
        network.RunFor(DeliveryTimeout);
        Assert.Empty(flow.Repeated);
        Assert.Empty(flow.LaterThan(DeliveryTimeout));
    }

    [Fact]
    public void A_leaf_that_joins_again_should_stay_a_leaf()
    {
        var network = new VirtualNetwork(Settings);
        network.JoinAll(26, TimeSpan.FromMilliseconds(5));
        Settle(network, RoutingStrategy.Supernode);
        network.RunUntilSettled(() => network.Alive.Any(IsLeaf));
        var leaf = network.Alive.First(IsLeaf);
        var other = network.Alive.First(node => node != leaf);

        leaf.Do(peer => peer.Join([other.Contact], network.Now));
        network.RunFor(TimeSpan.FromSeconds(1));
        Assert.True(IsLeaf(leaf));

        static bool IsLeaf(VirtualNode node) => node.Peer.Role!.Role == PeerRole.Leaf;
    }

    private static void Settle(VirtualNetwork network, RoutingStrategy strategy) =>
        network.RunUntilSettled(() => network.Alive.All(node => node.Peer.Peer.Features.Strategy.Current == strategy));

    private static void Grow(VirtualNetwork network)
    {
        VirtualNode[] hosts = [.. network.Alive.Where(node => node.Has<JoinCompleted>())];
        var host = hosts[network.Random.Next(hosts.Length)].Contact;
        network.Add().Do(peer => peer.Join([host], network.Now));
        network.RunFor(TimeSpan.FromMilliseconds(250));
    }

    /// <summary>Crashes one peer in ten at the same time.</summary>
    private static void Shrink(VirtualNetwork network)
    {
        var alive = network.Alive.ToArray();
        network.Random.Shuffle(alive.AsSpan());
        foreach (var victim in alive[..Math.Max(1, alive.Length / 10)])
            victim.Crash();

        network.RunFor(TimeSpan.FromSeconds(1.5));
    }
}
