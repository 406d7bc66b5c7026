using System.Text.Json;
using HyperToken.Operations;

namespace HyperToken.Clustering.Tests;

/// <summary>Answers name a member that does not respond. The simulator tests the rules, and these tests what operators see.</summary>
[Trait("Category", "Slow")]
public sealed class SilentMemberTests
{
    private const string NoDowning = "akka.cluster.downing-provider-class = \"\"";
    private const string Config = $"{NoDowning}\nhypertoken.topics.durable = [{{topic = orders, in-memory = on}}]";

    [Fact]
    public async Task Answers_about_subscriptions_should_name_a_silent_member()
    {
        await using var node = await ClusterNode.StartAsync(config: Config);
        await using var silent = await ClusterNode.StartAsync(node, config: Config);
        await node.Peer.Topics.HandleAsync("orders", new SubscriptionOptions<string> { Name = "audit" }, (_, _) => Task.CompletedTask);
        await node.Peer.Topics.PublishAsync("orders", "order");
        await Poll.UntilAsync(
            async () => !(await RunAsync(node, SubscriptionVerb.Failed, "audit")).TryGetProperty("warning", out _), "both respond");
        await node.BlackholeAsync(silent);

        await node.Peer.Topics.Subscriptions.ListAsync();
        await node.Log.WaitForTextAsync($"list of subscriptions may be incomplete or out of date, because {silent.Address}");

        var failed = await RunAsync(node, SubscriptionVerb.Failed, "audit");
        Assert.Contains("another subscription named 'audit'", failed.GetProperty("warning").GetString());
        Assert.Equal($"{silent.Address}", Assert.Single(failed.GetProperty("silentNodes").EnumerateArray()).GetString());

        var purged = await RunAsync(node, SubscriptionVerb.Purge, "orders");
        Assert.Contains("at least", purged.GetProperty("warning").GetString());
        Assert.Equal($"{silent.Address}", Assert.Single(purged.GetProperty("silentNodes").EnumerateArray()).GetString());

        // Nodes that cannot reach each other take long to leave.
        await node.PassThroughAsync(silent);
    }

    [Fact]
    public async Task Lists_of_subscribers_should_name_a_silent_member()
    {
        await using var node = await ClusterNode.StartAsync(config: NoDowning);
        await using var silent = await ClusterNode.StartAsync(node, config: NoDowning);
        await Poll.UntilAsync(async () => await InspectTopicsAsync() is { Subscribers.Count: 2, SilentNodes: [] }, "both respond");
        await node.BlackholeAsync(silent);

        Assert.Equal([$"{silent.Address}"], (await InspectTopicsAsync()).SilentNodes);
        await node.Peer.Topics.SubscribersAsync("topic");
        await node.Log.WaitForTextAsync($"list of subscribers may be incomplete or out of date, because {silent.Address}");

        await node.PassThroughAsync(silent);

        async Task<TopicsView> InspectTopicsAsync() =>
            (TopicsView)await new TopicsQuery(node.Peer.Peer).AnswerAsync("topic", CancellationToken.None);
    }

    private static async Task<JsonElement> RunAsync(ClusterNode node, SubscriptionVerb verb, string name)
    {
        var command = new SubscriptionCommand(verb, name, Value: "", Topic: "", Node: "");
        var answer = await new SubscriptionsQuery(node.Peer.Peer).RunAsync(command, CancellationToken.None);
        return JsonSerializer.SerializeToElement(answer, JsonSerializerOptions.Web);
    }
}
