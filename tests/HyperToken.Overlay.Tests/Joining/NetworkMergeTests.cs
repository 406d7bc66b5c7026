using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Joining;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Joining;

public sealed class NetworkMergeTests
{
    public enum Bridge
    {
        /// <summary>A new peer joins through a bootstrap peer of each network.</summary>
        Newcomer,

        /// <summary>The same, but the second bootstrap peer responds later, so that the peer joins twice.</summary>
        NewcomerInTwoSteps,

        /// <summary>A peer of the first network joins the second.</summary>
        Member,
    }

    [Theory]
    [InlineData(100, 100, RoutingStrategy.Kademlia, Bridge.Newcomer)]
    [InlineData(100, 100, RoutingStrategy.Kademlia, Bridge.NewcomerInTwoSteps)]
    [InlineData(100, 100, RoutingStrategy.Kademlia, Bridge.Member)]
    [InlineData(100, 100, RoutingStrategy.Supernode, Bridge.Newcomer)]
    [InlineData(100, 100, RoutingStrategy.Supernode, Bridge.Member)]
    [InlineData(10, 10, RoutingStrategy.Auto, Bridge.Member)]
    public void Two_networks_should_be_one_within_a_minute(int first, int second, RoutingStrategy strategy, Bridge bridge) =>
        Assert.Equal((0, 0, 0), Merge(first, second, strategy, bridge).CountFailures());

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(1000, 1000, RoutingStrategy.Kademlia, Bridge.Newcomer)]
    [InlineData(1000, 30, RoutingStrategy.Kademlia, Bridge.Newcomer)]
    [InlineData(100, 100, RoutingStrategy.Auto, Bridge.Newcomer)]
    [InlineData(60, 60, RoutingStrategy.Auto, Bridge.Member)]
    public void Large_or_changing_networks_should_be_one_within_a_minute(int first, int second, RoutingStrategy strategy, Bridge bridge) =>
        Assert.Equal((0, 0, 0), Merge(first, second, strategy, bridge).CountFailures());

    [Theory]
    [InlineData(200, 5, RoutingStrategy.Kademlia)]
    [InlineData(5, 200, RoutingStrategy.Kademlia)]
    [InlineData(5, 200, RoutingStrategy.Supernode)]
    public void Unequal_networks_should_be_one_within_a_minute(int first, int second, RoutingStrategy strategy) =>
        Assert.Equal((0, 0, 0), Merge(first, second, strategy, Bridge.Member).CountFailures());

    [Fact]
    public void Leaves_should_be_found_after_many_servers_have_displaced_the_keepers_of_their_records()
    {
        var both = new TwoNetworks(200, 30, RoutingStrategy.Kademlia, strategyOfSecond: RoutingStrategy.Supernode);

        both.AnyOf(0).Do(peer => peer.Join([both.AnyOf(1).Contact], both.Network.Now));
        both.Network.RunFor(TimeSpan.FromMinutes(1));

        Assert.Equal(0, both.CountFailures().Sends);
    }

    [Fact]
    public void A_bootstrap_peer_that_misses_the_first_queries_should_be_compared_again()
    {
        var both = new TwoNetworks(100, 100, RoutingStrategy.Kademlia);
        var late = both.AnyOf(1);
        late.Drops = _ => true;
        both.Network.After(TimeSpan.FromSeconds(3), () => late.Drops = null);

        both.AnyOf(0).Do(peer => peer.Join([late.Contact], both.Network.Now));
        both.Network.RunFor(TimeSpan.FromMinutes(1));

        Assert.Equal((0, 0, 0), both.CountFailures());
    }

    [Fact]
    public void Bootstrap_peers_of_one_network_should_not_be_introduced()
    {
        var network = OneNetworkWithoutIntroductions();

        for (var i = 0; i < 10; i++)
        {
            network.Add().Do(peer => peer.Join([.. network.Nodes.Skip(6 * i).Take(6).Select(node => node.Contact)], network.Now));
            network.RunFor(TimeSpan.FromSeconds(5));
        }
    }

    [Fact]
    public void False_introductions_should_end_at_their_receiver_and_cost_it_few_lookups()
    {
        var network = OneNetworkWithoutIntroductions();
        var receiver = network.Nodes[0];
        var before = receiver.Counters.Lookups;

        for (var i = 0; i < 600; i++)
        {
            var introduction = Introduction.Of(network.Nodes[i % 100].Contact);
            receiver.Do(peer => peer.Receive(network.Nodes[1].Contact, introduction, network.Now));
            network.RunFor(TimeSpan.FromMilliseconds(100));
        }

        Assert.InRange(receiver.Counters.Lookups - before, 1, 6);
    }

    private static VirtualNetwork OneNetworkWithoutIntroductions()
    {
        var network = new VirtualNetwork();
        network.JoinAll(100, every: TimeSpan.FromMilliseconds(100));
        network.RunFor(TimeSpan.FromMinutes(8));
        network.Sent = (_, frame) => Assert.False(frame is FindNodeReplyFrame { Request: Introduction.Request });
        return network;
    }

    private static TwoNetworks Merge(int first, int second, RoutingStrategy strategy, Bridge bridge)
    {
        var both = new TwoNetworks(first, second, strategy);
        var network = both.Network;
        var node = bridge == Bridge.Member ? both.AnyOf(0) : network.Add();
        Contact[] seeds = bridge == Bridge.Member ? [both.AnyOf(1).Contact] : [both.AnyOf(0).Contact, both.AnyOf(1).Contact];
        if (bridge == Bridge.NewcomerInTwoSteps)
        {
            node.Do(peer => peer.Join(seeds[..1], network.Now));
            network.RunFor(TimeSpan.FromMilliseconds(300));
        }

        node.Do(peer => peer.Join(seeds, network.Now));
        network.RunFor(TimeSpan.FromMinutes(1));
        return both;
    }
}
