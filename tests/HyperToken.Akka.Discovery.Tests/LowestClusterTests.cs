using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Akka.Remote;
using HyperToken.Clustering;

namespace HyperToken.Discovery.Tests;

/// <inheritdoc cref="LowestHostingTests"/>
public sealed class LowestClusterTests : IAsyncLifetime
{
    private const string Config = """
        akka.loglevel = OFF
        akka.actor.provider = cluster
        akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 }
        akka.cluster { downing-provider-class = "", gossip-interval = 200 ms, leader-actions-interval = 200 ms }
        """;

    private readonly Cluster[] _nodes =
        [.. Enumerable.Range(0, 3).Select(_ => Cluster.Get(ActorSystem.Create("shop", ConfigurationFactory.ParseString(Config))))];

    public async Task InitializeAsync()
    {
        foreach (var node in _nodes)
            await node.JoinAsync(_nodes[0].SelfAddress).WaitAsync(Poll.Timeout);
    }

    public Task DisposeAsync() => Task.WhenAll(_nodes.Select(node => node.System.Terminate()));

    /// <summary>A paused node can find gossip about itself when it wakes. Its split-brain resolver then downs all members.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_node_that_knows_that_it_is_unreachable_should_shut_down_once_it_has_downed_all_members()
    {
        var (observer, messenger, node) = (_nodes[0], _nodes[1], _nodes[2]);
        await ClusterPeer.StartAsync(node.System);

        ((IRemoteActorRefProvider)observer.System.Provider).Quarantine(node.SelfAddress, node.SelfUniqueAddress.Uid);
        await Poll.UntilAsync(
            () => messenger.State is var state
                && state.Unreachable.Any(member => member.Address == node.SelfAddress) && state.SeenBy.Contains(node.SelfAddress),
            "the node has seen that it is unreachable");
        foreach (var member in _nodes)
            node.Down(member.SelfAddress);

        await node.System.WhenTerminated.WaitAsync(Poll.Timeout);
        Assert.IsType<CoordinatedShutdown.ClusterDowningReason>(CoordinatedShutdown.Get(node.System).ShutdownReason);
    }
}
