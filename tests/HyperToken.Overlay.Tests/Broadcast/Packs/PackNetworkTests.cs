using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Packs;

public sealed class PackNetworkTests
{
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(RoutingStrategy.Kademlia, 1)]
    [InlineData(RoutingStrategy.Kademlia, 2)]
    [InlineData(RoutingStrategy.Hybrid, 3)]
    [InlineData(RoutingStrategy.Supernode, 4)]
    public void Everybody_should_get_each_message_once_in_spite_of_loss_and_a_cut(RoutingStrategy strategy, ulong seed)
    {
        const int Messages = 3_000;
        var network = new VirtualNetwork(new PeerSettings { Strategy = strategy, Supernode = SupernodePreset.Quick.Settings }, seed);
        network.JoinAll(40, every: TimeSpan.FromMilliseconds(200));
        network.RunFor(TimeSpan.FromSeconds(30));
        var (speaker, cut, frames) = (network.Nodes[^1], network.Nodes[^2], 0);
        network.Sent = (_, frame) => frames += frame is BroadcastFrame ? 1 : 0;
        network.LossPercent = 5;
        network.CanReach = (from, to) => from != cut && to != cut;

        for (var i = 0; i < Messages; i++)
        {
            speaker.Do(peer => peer.BroadcastPacked("line", new byte[20], network.Now));
            network.RunFor(TimeSpan.FromMicroseconds(200));
        }

        network.RunFor(TimeSpan.FromSeconds(20));
        network.CanReach = static (_, _) => true;
        network.RunFor(TimeSpan.FromSeconds(90));

        Assert.All(
            network.Nodes.SkipLast(1),
            node => Assert.Equal(Enumerable.Range(1, Messages), node.Delivered.Select(body => (int)body.Sequence).Order()));
        Assert.InRange(frames, 1, Messages * network.Nodes.Count / 10);
    }
}
