using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Tools.PublishSubscribe;

namespace HyperToken.Clustering.Tests;

/// <summary>Every way to publish reaches a durable topic, and every call ends. The simulator tests the protocol itself.</summary>
public sealed class DurableTopicTests
{
    private const string Durable =
        $$"""hypertoken.topics.durable = [{topic = topic, {{ClusterNode.Anywhere}} }, {topic = other, {{ClusterNode.Anywhere}} }]""";

    private static readonly string[] Orders = [.. Enumerable.Range(0, 200).Select(number => $"order {number}")];

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Plain_subscribers_and_a_later_group_should_get_all_of_a_publisher_that_leaves()
    {
        await using var first = await ClusterNode.StartAsync(config: Durable);
        await using var second = await ClusterNode.StartAsync(first, config: Durable);
        await Poll.UntilAsync(async () => (await second.Peer.Topics.SubscribersAsync("topic")).Count == 2, "both subscribers are known");
        await second.PublishAsync(Orders[0]);
        await Task.WhenAll(
            [.. Orders[1..].Select(second.PublishAsync), second.Peer.Peer.Stop.StopAsync(Poll.Timeout, drainLimit: Poll.Timeout)]);
        await ExpectAsync(Orders, first.Received);
        await ExpectAsync(Orders, second.Received);
        await ExpectAsync(Orders, await JoinGroupAsync(first));
    }

    [Theory]
    [InlineData("")]
    [InlineData("hypertoken.topics.selective = [topic]")]
    public async Task Until_all_members_declare_the_topic_it_should_work_as_any_other(string config)
    {
        await using var first = await ClusterNode.StartAsync();
        await using var second = await ClusterNode.StartAsync(first, config: $"{Durable}\n{config}");
        var handled = await JoinGroupAsync(first);
        await Task.WhenAll(Orders.Select(second.PublishAsync));
        await ExpectAsync(Orders, first.Received);
        await ExpectAsync(Orders, second.Received);
        await ExpectAsync(Orders, handled);
    }

    [Fact]
    public async Task The_status_should_count_the_messages_of_durable_and_other_topics()
    {
        await using var node = await ClusterNode.StartAsync(config: Durable);

        await Task.WhenAll(Orders.Select(node.PublishAsync));
        await node.Peer.Topics.PublishAsync("prices", "tea");

        var counts = (await node.Peer.Status.AskAsync()).Nodes[0].PublishedByTopic;
        Assert.Equal(new Dictionary<string, long> { ["topic"] = Orders.Length, ["prices"] = 1 }, counts);
    }

    [Fact]
    public async Task The_mediator_and_requests_should_publish_durably()
    {
        await using var node = await ClusterNode.StartAsync(config: Durable);
        var mediator = HyperTokenPubSub.Get(node.System).Mediator;
        mediator.Tell(new Publish("topic", "told"));
        await mediator.Ask<PublishSucceeded>(new PublishWithAck("topic", "acknowledged", Poll.Timeout), Poll.Timeout);
        await node.Peer.Topics.AskAllAsync<string>("topic", "asked", TimeSpan.FromMilliseconds(1));
        await ExpectAsync(["told", "acknowledged", "asked"], await JoinGroupAsync(node));
        await ExpectAsync(["told", "acknowledged", "asked"], node.Received);
    }

    [Fact]
    public async Task An_acknowledged_message_should_be_durable_or_refused()
    {
        await using var node = await ClusterNode.StartAsync(config: $$"""
            hypertoken.topics.durable = [{topic = topic, keep-bytes = 1 MiB, {{ClusterNode.Anywhere}} }]
            hypertoken { publish.max-waiting = 0, broadcast.repair.max-bytes = 1 MiB }
            """);
        var accepted = new List<string>();

        await Assert.ThrowsAsync<PeerBusyException>(async () =>
        {
            foreach (var order in Orders.Select(each => each.PadRight(20_000)))
            {
                Assert.False((await node.Peer.Topics.PublishAcknowledgedAsync("topic", order, TimeSpan.FromSeconds(1))).IsComplete);
                accepted.Add(order);
            }
        });

        Assert.NotEmpty(accepted);
        await ExpectAsync([.. accepted], await JoinGroupAsync(node));
        Assert.DoesNotContain(node.Log.Warnings, warning => warning.Contains("no earlier cursor", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_mediator_should_refuse_groups()
    {
        await using var node = await ClusterNode.StartAsync(config: Durable);
        var mediator = HyperTokenPubSub.Get(node.System).Mediator;

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(
            () => mediator.Ask<SubscribeAck>(new Subscribe("topic", node.Subscriber, "billing"), Poll.Timeout));
        await mediator.Ask<PublishFailed>(new PublishWithAck("topic", "tea", Poll.Timeout, sendOneMessageToEachGroup: true), Poll.Timeout);

        Assert.Contains("Use a handler with a Group", refusal.Message);
    }

    [Fact]
    public async Task A_member_without_the_declaration_should_publish_durably_from_its_first_call_on()
    {
        await using var first = await ClusterNode.StartAsync(config: Durable);
        await first.PublishAsync(Orders[0]);
        var system = ActorSystem.Create("shop", ClusterNode.Config);
        try
        {
            var topics = (await ClusterPeer.StartAsync(system)).Topics;
            var publishing = Task.WhenAll(Orders[1..].Select(order => topics.PublishAsync("topic", order)));
            Cluster.Get(system).Join(first.Address);
            await publishing.WaitAsync(Poll.Timeout);
        }
        finally
        {
            await system.Terminate();
        }

        // A new group begins with the oldest message only if that is durable.
        await ExpectAsync(Orders, await JoinGroupAsync(first));
    }

    [Fact]
    public async Task Messages_of_a_type_without_a_handler_should_be_named_in_the_status_and_wait_for_one()
    {
        await using var node = await ClusterNode.StartAsync(config: Durable);
        var billed = await JoinGroupAsync(node);
        foreach (var (number, order) in Orders[..20].Index())
            await Task.WhenAll(node.PublishAsync(new Refund(number)), node.PublishAsync(order));

        await ExpectAsync(Orders[..20], billed);
        await Poll.UntilAsync(
            async () => (await node.Peer.Status.AskAsync()).Nodes[0].Troubles
                .Any(each => each.Contains($"keeps 20 messages of type {typeof(Refund)}", StringComparison.Ordinal)),
            "the status names the type");

        var refunded = new ConcurrentBag<int>();
        await node.Peer.Topics.HandleAsync<Refund>("topic", new() { Group = "billing" }, (refund, _) =>
        {
            refunded.Add(refund.Message.Number);
            return Task.CompletedTask;
        });
        await Poll.UntilAsync(() => refunded.Count >= 20, "all refunds are handled");
        Assert.Equal(Enumerable.Range(0, 20), refunded.Order());
    }

    [Fact]
    public async Task A_start_time_should_skip_the_backlog()
    {
        await using var node = await ClusterNode.StartAsync(config: Durable);
        await node.PublishAsync("before");
        var handled = await JoinGroupAsync(node, SubscriptionStart.At(DateTimeOffset.MaxValue));
        await node.PublishAsync("after");
        await ExpectAsync(["after"], handled);
    }

    [Fact]
    public async Task A_full_topic_should_refuse_and_leave_others_alone()
    {
        await using var node = await ClusterNode.StartAsync(config: $$"""
            hypertoken.topics.durable = [
              {topic = topic, keep-bytes = 1 MiB, {{ClusterNode.Anywhere}} }, {topic = other, {{ClusterNode.Anywhere}} }
            ]
            hypertoken.publish.max-waiting = 0
            """);
        var refusal = await Assert.ThrowsAsync<PeerBusyException>(async () =>
        {
            for (var i = 0; i < 100; i++)
                await node.PublishAsync(new byte[50_000]);
        });
        Assert.Contains("is full", refusal.Message);
        await node.Peer.Topics.PublishAsync("other", "fits");
    }

    [Fact]
    public async Task A_call_that_waits_for_a_file_should_time_out_or_end_with_the_peer()
    {
        await using var node = await ClusterNode.StartAsync(config: Durable);
        var topics = node.Peer.Topics;
        var waiting = topics.PublishStoredAsync("topic", "patient", copies: 1, TimeSpan.FromHours(1));
        await Assert.ThrowsAsync<TimeoutException>(() => topics.PublishStoredAsync("topic", "hasty", 1, TimeSpan.FromMilliseconds(1)));
        await node.Peer.Peer.KillAsync();
        await Assert.ThrowsAsync<PeerUnavailableException>(() => waiting.WaitAsync(Poll.Timeout));
        await Assert.ThrowsAsync<PeerUnavailableException>(() => node.PublishAsync("late").WaitAsync(Poll.Timeout));
    }

    private static async Task<ConcurrentQueue<object>> JoinGroupAsync(ClusterNode node, SubscriptionStart start = default)
    {
        var handled = new ConcurrentQueue<object>();
        await node.Peer.Topics.HandleAsync("topic", new SubscriptionOptions<string> { Group = "billing", Start = start }, (order, _) =>
        {
            handled.Enqueue(order.Message);
            return Task.CompletedTask;
        }).WaitAsync(Poll.Timeout);
        return handled;
    }

    private static async Task ExpectAsync(string[] expected, ConcurrentQueue<object> received)
    {
        await Poll.UntilAsync(() => received.Count >= expected.Length, "all messages have arrived");
        Assert.Equal(expected, received.Cast<string>());
    }

    public sealed record Refund(int Number);
}
