using System.Text.Json;
using HyperToken.Inspection;

namespace HyperToken.Clustering.Tests;

/// <summary>A service publishes to a topic that nobody reads. The core's tests have the rules.</summary>
[Trait("Category", "Slow")]
public sealed class MisspeltTopicTests
{
    [Fact]
    public async Task A_topic_that_resembles_a_durable_one_should_be_warned_of_once_and_shown_in_the_status()
    {
        const string Durable = "hypertoken.topics.durable = [{topic = orders, in-memory = on}]";
        await using var billing = await ClusterNode.StartAsync(config: Durable);
        await using var shop = await ClusterNode.StartAsync(billing, config: Durable);
        await billing.Peer.Topics.HandleAsync("orders", new SubscriptionOptions<string> { Group = "billing" }, (_, _) => Task.CompletedTask)
            .WaitAsync(Poll.Timeout);
        await NetworkStatus.StartAsync(shop.Peer.Peer);
        var status = await NetworkStatus.StartAsync(billing.Peer.Peer);

        for (var i = 0; i < 20; i++)
            await shop.Peer.Topics.PublishAsync("Orders", $"order {i}");
        await shop.Peer.Topics.PublishAsync("orders", "order 20");

        await shop.Log.WaitForTextAsync("Did you mean 'orders'?");
        Assert.Single(shop.Log.Warnings, warning => warning.Contains("'Orders'", StringComparison.Ordinal));
        var view = await status.AskAsync();
        await Poll.UntilAsync(async () => (view = await status.AskAsync()) is { IsWhole: true, Nodes.Count: 2 }, "both have answered");
        var network = JsonSerializer.SerializeToElement(view, JsonSerializerOptions.Web);
        var topic = Assert.Single(network.GetProperty("withoutSubscriber").EnumerateArray());
        Assert.Equal("Orders", topic.GetProperty("topic").GetString());
        Assert.Equal("orders", topic.GetProperty("similar").GetString());
        Assert.True(topic.GetProperty("isCertain").GetBoolean());
    }

    [Fact]
    public async Task A_cluster_that_only_broadcasts_should_warn_only_of_the_topic_that_no_node_reads()
    {
        await using var first = await ClusterNode.StartAsync();
        await using var second = await ClusterNode.StartAsync(first);
        await first.Peer.Topics.SubscribeAsync("topics", first.Subscriber);

        await second.Peer.Topics.PublishAsync("topics", "read on the other node");
        await second.Peer.Topics.PublishAsync("topic ", "read by nobody");

        await second.Log.WaitForTextAsync("'topic '");
        Assert.DoesNotContain(second.Log.Warnings, warning => warning.Contains("to 'topics'", StringComparison.Ordinal));
    }
}
