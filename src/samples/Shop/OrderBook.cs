using Akka.Actor;
using HyperToken.Clustering;

namespace Shop;

/// <summary>Receives the orders of all nodes, and keeps the latest for web pages that are opened later. Runs on every node.</summary>
internal sealed class OrderBook : ReceiveActor
{
    private readonly Queue<Order> _recent = [];

    public OrderBook(string node)
    {
        Receive<Order>(order =>
        {
            Console.WriteLine($"{node} hears: {order.Article} {(order.IsPacked ? "is packed" : $"was ordered at {order.TakenBy}")}");
            _recent.Enqueue(order);
            if (_recent.Count > 100)
                _recent.Dequeue();
        });
        Receive<GetRecentOrders>(_ => Sender.Tell(_recent.ToArray()));
    }

    protected override void PreStart() => ClusterPeer.Of(Context.System).Topics.Subscribe(Order.NewsTopic, Self);

    /// <summary>Requests the latest orders.</summary>
    public sealed record GetRecentOrders;
}
