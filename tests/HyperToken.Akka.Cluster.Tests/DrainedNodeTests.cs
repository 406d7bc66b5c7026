using System.Collections.Concurrent;
using HyperToken.Messaging.Status;

namespace HyperToken.Clustering.Tests;

/// <summary>The life cycle of live cluster nodes. The simulator tests its rules.</summary>
public sealed class DrainedNodeTests
{
    private const string Durable = $$"""hypertoken.topics.durable = [{topic = topic, {{ClusterNode.Anywhere}} }]""";

    private static readonly string[] Orders = [.. Enumerable.Range(0, 50).Select(number => $"order {number}")];

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_drained_node_should_be_shown_and_may_be_killed()
    {
        await using var old = await ClusterNode.StartAsync(config: Durable);
        await Task.WhenAll(Orders.Select(old.PublishAsync));
        await StatusSaysAsync(old, advice => advice.Summary.Contains("last copies of 50 durable messages", StringComparison.Ordinal));
        await using var next = await ClusterNode.StartAsync(old, config: Durable);
        await StatusSaysAsync(next, advice => advice is { IsSafe: true, Summary: "any one node may be stopped now", Notes: [] });

        await old.Peer.Peer.DrainAsync().WaitAsync(Poll.Timeout);

        await StatusSaysAsync(next, advice => advice is { IsSafe: false, Notes: [var note] }
            && note.StartsWith("drained: ", StringComparison.Ordinal));
        await old.Peer.Peer.KillAsync();
        var billed = new ConcurrentQueue<string>();
        await next.Peer.Topics.HandleAsync("topic", new SubscriptionOptions<string> { Group = "billing" }, (order, _) =>
        {
            billed.Enqueue(order.Message);
            return Task.CompletedTask;
        }).WaitAsync(Poll.Timeout);
        await Poll.UntilAsync(() => billed.Count == Orders.Length, "all orders are billed");
        Assert.DoesNotContain(old.Log.Errors, error => error.Contains("This node stops", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_only_node_should_not_be_drained_and_should_count_its_loss_when_it_stops()
    {
        await using var node = await ClusterNode.StartAsync(config: Durable);
        await Task.WhenAll(Orders.Select(node.PublishAsync));

        var failure = await Assert.ThrowsAsync<DrainException>(() => node.Peer.Peer.DrainAsync().WaitAsync(Poll.Timeout));
        Assert.Equal("The node is not drained: no other node stays that could take 50 durable messages.", failure.Message);
        await node.Peer.Peer.UndoDrainAsync();
        await node.PublishAsync("one more");
        await node.Peer.Peer.LeaveAsync();

        await node.Log.WaitForTextAsync("This node stops");
        Assert.StartsWith("This node stops with the last copies of 51 durable messages", Assert.Single(node.Log.Errors));
    }

    private static Task StatusSaysAsync(ClusterNode node, Func<StopAdvice, bool> isExpected) =>
        Poll.UntilAsync(async () => isExpected((await node.Peer.Status.AskAsync()).Stop!), "the status has the expected advice");
}
