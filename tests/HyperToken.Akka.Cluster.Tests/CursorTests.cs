using Akka.Actor;
using Akka.Cluster;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace HyperToken.Clustering.Tests;

/// <summary>Members keep each other's cursors. The multi-node specs restart whole processes.</summary>
public sealed class CursorTests
{
    private const string Named = "hypertoken.log.node-name = billing-0";

    [Fact]
    public async Task A_node_should_go_on_at_another_address_under_its_name()
    {
        await using var publisher = await ClusterNode.StartAsync();
        await using (var first = await ClusterNode.StartAsync(publisher, config: Named))
        {
            var next = await SubscribeAsync(first);
            await publisher.PublishAsync("before");
            (await next).Confirm();
            await first.Peer.DisposeAsync();
        }

        await publisher.PublishAsync("meanwhile");
        await using var second = await ClusterNode.StartAsync(publisher, config: Named);
        Assert.Equal("meanwhile", (await await SubscribeAsync(second)).Message);
    }

    [Fact]
    public async Task Both_nodes_of_one_name_should_be_told()
    {
        await using var one = await ClusterNode.StartAsync(config: Named);
        await using var other = await ClusterNode.StartAsync(one, config: Named);
        _ = await SubscribeAsync(other);
        await Task.WhenAll(new[] { one, other }.Select(node => node.Log.WaitForTextAsync("Another live node is named 'billing-0'")));
    }

    [Fact]
    public async Task A_member_without_a_peer_should_hold_up_no_subscription()
    {
        await using var node = await ClusterNode.StartAsync();
        using var lighthouse = ActorSystem.Create("shop", ClusterNode.Config);
        await Cluster.Get(lighthouse).JoinAsync(node.Address).WaitAsync(Poll.Timeout);

        var next = await SubscribeAsync(node);
        await node.PublishAsync("own");
        Assert.Equal("own", (await next).Message);
    }

    /// <summary>Begins a subscription, and returns the task of its first message.</summary>
    private static async Task<Task<Confirmable<string>>> SubscribeAsync(ClusterNode node)
    {
        var (begun, first) = node.Peer.Topics.NamedSource<string>("topic", "billing", SubscriptionStart.Now, gap => Assert.Fail($"{gap}"))
            .ToMaterialized(Sink.First<Confirmable<string>>(), Keep.Both).Run(node.System.Materializer());
        await begun.WaitAsync(Poll.Timeout);
        return first.WaitAsync(Poll.Timeout);
    }
}
