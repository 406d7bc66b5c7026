using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Tests.Strategy;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Supernode;

/// <summary>
/// Half of the supernodes crash during a burst of messages. Some leaves lose all three of theirs, and miss messages until they
/// have found others.
/// </summary>
public sealed class KilledSupernodesTests
{
    private static readonly PeerSettings Settings = new() { Strategy = RoutingStrategy.Hybrid, Supernode = SupernodePreset.Quick.Settings };

    [Theory]
    [InlineData(35)]
    [InlineData(45)]
    [Trait("Category", "Slow")]
    public void Every_leaf_should_get_every_message_within_seconds(ulong seed)
    {
        var network = new VirtualNetwork(Settings, seed);
        network.JoinAll(300, TimeSpan.FromMilliseconds(5));
        network.RunFor(TimeSpan.FromSeconds(20));
        var flow = new MessageFlow(network, TimeSpan.FromMilliseconds(5));
        network.RunFor(TimeSpan.FromMilliseconds(100));

        VirtualNode[] supernodes = [.. network.Alive.Where(node => Role(node).Role == PeerRole.Supernode)];
        network.Random.Shuffle(supernodes.AsSpan());
        foreach (var supernode in supernodes[..((supernodes.Length + 1) / 2)])
            supernode.Crash();

        Assert.Contains(
            network.Alive, node => Role(node).IsLeaf && Role(node).Supernodes.All(supernode => !network.Find(supernode.Id).IsAlive));
        network.RunFor(TimeSpan.FromSeconds(1));
        flow.Close();
        network.RunFor(TimeSpan.FromSeconds(10));
        Assert.Empty(flow.LaterThan(TimeSpan.FromSeconds(10)));
        Assert.Empty(flow.Repeated);
    }

    private static RoleSnapshot Role(VirtualNode node) => node.Peer.Peer.Neighbours.Role!;
}
