using System.Collections.Concurrent;
using HyperToken.Topics;

namespace HyperToken.Sqlite.Tests;

/// <summary>The backlog of an ordinary topic, in files that another topic fills many times over.</summary>
public sealed class NoisyTopicTests : LogPeerTest
{
    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Waiting_and_parked_orders_should_survive_the_noise_and_a_restart_without_a_gap(bool isGroup, bool isRemote)
    {
        FileBudget = 1 << 20;
        var (heard, gaps) = (new ConcurrentQueue<string>(), new ConcurrentQueue<SubscriptionGap>());
        var options = new SubscriptionOptions<string>
        {
            Group = isGroup ? "billing" : null,
            Name = isGroup ? null : "billing",
            MaxAttempts = 1,
            OnGap = gaps.Enqueue,
        };
        var id = isGroup ? SubscriptionId.Group("orders", "billing") : SubscriptionId.Named("orders", "billing");
        string[] orders = [.. Enumerable.Range(0, 105).Select(number => $"order {number:000}")];

        var peer = await StartAsync("log");
        var topics = await HyperTokenTopics.StartAsync(peer);
        await using (await topics.HandleAsync("orders", options, (_, _) => throw new InvalidOperationException("A bug.")))
        {
            await PublishAmidNoiseAsync(topics, orders[..5]);
            await Poll.UntilAsync(
                async () => (await topics.Subscriptions.FailedAsync(id)).Count(each => each.IsParked) == 5, "five orders are parked");
        }

        await PublishAmidNoiseAsync(topics, orders[5..]);
        await StopAsync(peer);
        Assert.InRange(new FileInfo(PathOf("log")).Length, 0, 2 << 20);

        peer = await StartAsync("log");
        topics = await HyperTokenTopics.StartAsync(isRemote ? await StartAsync("other", peer) : peer);
        await using var handler = await topics.HandleAsync("orders", options, (order, _) =>
        {
            heard.Enqueue(order.Message);
            return Task.CompletedTask;
        });
        await Poll.UntilAsync(() => heard.Contains(orders[^1]) || !gaps.IsEmpty, "the backlog is worked off");
        await topics.Subscriptions.RetryParkedAsync(id);
        await topics.PublishAsync("orders", "the last");
        await Poll.UntilAsync(() => heard.Count > orders.Length || !gaps.IsEmpty, "the parked orders are handled");

        Assert.Empty(gaps);
        Assert.Equal([.. orders, "the last"], heard.Order());
    }

    private static async Task PublishAmidNoiseAsync(HyperTokenTopics topics, string[] orders)
    {
        foreach (var order in orders)
        {
            await topics.PublishAsync("noise", new byte[50_000]);
            await topics.PublishAsync("orders", order);
        }
    }
}
