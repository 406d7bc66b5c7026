using System.Threading.Channels;
using Akka.Actor;
using Akka.Cluster;
using HyperToken.Clustering;
using HyperToken.Topics;

namespace HyperToken.Node.Tests.ReleasedData;

/// <summary>A node goes on from the log file of every release: with its objects, cursors, parked and durable messages.</summary>
public sealed class ReleasedLogFileTests : IAsyncLifetime
{
    private const string Durable = "invoices";

    private static readonly DateTimeOffset Noon = new(2027, 1, 8, 12, 0, 0, TimeSpan.FromHours(1));

    private ReleasedFiles? _files;
    private ActorSystem? _system;
    private ClusterPeer? _peer;

    private ITopics Topics => _peer!.Topics;

    [Theory]
    [InlineData("5c140d6a", "orders", false)]
    [InlineData("2f6d450c", "orders", true)]
    [InlineData("f8387604", "orders", true)]
    [InlineData("f8387604", Durable, true)]
    [InlineData("6b3b4bc2", "orders", true)]
    [InlineData("6b3b4bc2", Durable, true)]
    [InlineData("9c241c00", "orders", true)]
    [InlineData("9c241c00", Durable, true)]
    public async Task Subscriptions_should_go_on_where_they_were(string commit, string topic, bool hasParked)
    {
        await StartAsync(commit);

        var replay = await SubscribeAsync(topic, new() { Name = "new", Start = SubscriptionStart.Beginning });
        var audit = await SubscribeAsync(topic, new() { Name = "audit" });
        var billing = await SubscribeAsync(topic, new() { Group = "billing" });

        // The node had two lives, and only the orders of one life have an order among each other.
        Assert.Equal(OrdersOf(1, 2, 3, 4, 5, 6), (await ReadAsync(replay, count: 6)).OrderBy(order => order.Number));
        Assert.Equal(OrdersOf(4, 5, 6), await ReadAsync(audit, count: 3));
        Assert.Equal(OrdersOf(4, 5, 6), await ReadAsync(billing, count: 3));
        if (hasParked)
            await RetryParkedOrderAsync(SubscriptionId.Group(topic, "billing"), billing);

        // A new order comes next, so no confirmed one was repeated.
        await Topics.PublishAsync(topic, OrderOf(7));
        foreach (var subscription in (ChannelReader<Order>[])[replay, audit, billing])
            Assert.Equal(OrdersOf(7), await ReadAsync(subscription, count: 1));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await (_system?.Terminate() ?? Task.CompletedTask);
        await (_peer?.Peer.Log.Closed ?? Task.CompletedTask);
        _files?.Dispose();
    }

    private static IEnumerable<Order> OrdersOf(params int[] numbers) => numbers.Select(OrderOf);

    private static Order OrderOf(int number) => number == 5
        ? new BinaryOrder(number, "süßer 茶", 2.50m, Noon, new Destination("Bern", 3000))
        : new Order(number, "süßer 茶", 2.50m, Noon, new Destination("Bern", 3000));

    private static async Task<Order[]> ReadAsync(ChannelReader<Order> orders, int count) =>
        await orders.ReadAllAsync().Take(count).ToArrayAsync().AsTask().WaitAsync(Poll.Timeout);

    private async Task StartAsync(string commit)
    {
        _files = new ReleasedFiles(commit);
        _system = ActorSystem.Create("shop", $$"""
            akka.loglevel = WARNING
            akka.actor.provider = cluster
            akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 }
            akka.extensions = ["HyperToken.Serializers.HyperionExtension, HyperToken.Akka.Hyperion"]
            hypertoken.hyperion.types = ["{{typeof(IBinary).AssemblyQualifiedName}}"]
            hypertoken.log.path = "{{_files.PathOf("log.db")}}"
            hypertoken.topics.durable = [{topic = {{Durable}}, min-copies = 1}]

            # The backlog in an old file waits this long for a node with a newer one.
            hypertoken.log.gap-timeout = 3 s
            """);
        _system.HyperToken().Clock.WallClock = new ClockFrom(Noon.AddHours(4));
        var cluster = Cluster.Get(_system);
        cluster.Join(cluster.SelfAddress);
        _peer = await ClusterPeer.StartAsync(_system);
    }

    private async Task<ChannelReader<Order>> SubscribeAsync(string topic, SubscriptionOptions<Order> options)
    {
        var orders = Channel.CreateUnbounded<Order>();
        await Topics.HandleAsync(
            topic,
            options with { OnGap = gap => orders.Writer.TryComplete(new InvalidDataException($"{gap}")) },
            (order, stop) => orders.Writer.WriteAsync(order.Message, stop).AsTask());
        return orders.Reader;
    }

    private async Task RetryParkedOrderAsync(SubscriptionId group, ChannelReader<Order> handled)
    {
        var parked = Assert.Single(await Topics.Subscriptions.FailedAsync(group));
        Assert.True(parked.IsParked);
        Assert.Equal("The card is blocked.", parked.Cause);

        Assert.Equal(1, await Topics.Subscriptions.RetryParkedAsync(group));
        Assert.Equal(OrdersOf(2), await ReadAsync(handled, count: 1));
    }
}
