using System.Collections.Concurrent;
using Akka;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using HyperToken.Topics;
using Microsoft.Extensions.DependencyInjection;

namespace HyperToken.Clustering.Tests.Hosts;

/// <summary>The recipe "Sharded entities" of docs/recipes/consume.md.</summary>
public sealed class ShardingTests
{
    /// <summary>More than a node can have named subscriptions.</summary>
    private const int Customers = 300;

    private readonly ConcurrentDictionary<string, ConcurrentQueue<int>> _billed = [];

    [Fact]
    [Trait("Category", "Slow")]
    public async Task One_group_should_feed_the_entities_of_all_nodes_in_order_also_when_one_fails()
    {
        await using var first = await StartAsync(seed: null);
        await using var second = await StartAsync(first);
        var topics = first.Services.GetRequiredService<ITopics>();
        for (var order = 0; order < 3 * Customers; order++)
            await topics.PublishAsync("orders", new Order($"customer-{order % Customers}", Number: order / Customers));

        await Poll.UntilAsync(() => _billed.Count(each => each.Value.Contains(2)) == Customers, "each customer has its last order");
        Assert.All(_billed.Values, numbers => Assert.Equal([0, 1, 2], numbers));
    }

    private async Task<TestHost> StartAsync(TestHost? seed)
    {
        var options = new SubscriptionOptions<Order>
        {
            Group = "customers",
            OrderBy = order => order.Customer,
            Concurrency = 32,
            Start = SubscriptionStart.Beginning,
        };
        var host = new TestHost();
        host.AddAkka(
                "akka.cluster.sharding.state-store-mode = ddata",
                akka => akka.WithActors(StartRegionAsync).WithTopicHandler<CustomerFeed, Order>("orders", options))
            .AddHyperToken();
        await host.JoinAsync(seed);
        return host;
    }

    private async Task StartRegionAsync(ActorSystem system, IActorRegistry registry)
    {
        var extractor = HashCodeMessageExtractor.Create(10, message => (message as Bill)?.Order.Customer);
        registry.Register<Customer>(await ClusterSharding.Get(system)
            .StartAsync("customers", Props.Create<Customer>(_billed), ClusterShardingSettings.Create(system), extractor));
    }

    private sealed record Order(string Customer, int Number);

    private sealed record Bill(string MessageId, Order Order);

    private sealed class CustomerFeed(IRequiredActor<Customer> customers) : ITopicHandler<Order>
    {
        public async Task HandleAsync(Confirmable<Order> order, CancellationToken stop) =>
            await (await customers.GetAsync(stop)).Ask<Done>(new Bill(order.Id, order.Message), stop);
    }

    private sealed class Customer : ReceiveActor
    {
        private bool _hasFailed;

        public Customer(ConcurrentDictionary<string, ConcurrentQueue<int>> billed) => Receive<Bill>(bill =>
        {
            if (bill.Order == new Order("customer-7", Number: 1) && !_hasFailed)
            {
                _hasFailed = true;
                Sender.Tell(new Status.Failure(new InvalidOperationException("The ledger is busy.")));
                return;
            }

            billed.GetOrAdd(bill.Order.Customer, _ => []).Enqueue(bill.Order.Number);
            Sender.Tell(Done.Instance);
        });
    }
}
