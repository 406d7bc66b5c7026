using Akka.Actor;
using HyperToken.Clustering;

namespace Shop;

/// <summary>Receives the orders of all nodes, and keeps the latest for pages that are opened later. Runs on every node.</summary>
internal sealed class OrderBook : ReceiveActor
{
    private readonly Queue<Order> _heard = [];

    public OrderBook(string node)
    {
        Receive<Order>(order =>
        {
            Console.WriteLine($"{node} hears: {order.Article} {(order.IsPacked ? "is packed" : $"was ordered at {order.TakenBy}")}");
            _heard.Enqueue(order);
            if (_heard.Count > 100)
                _heard.Dequeue();
        });
        Receive<Recall>(_ => Sender.Tell(_heard.ToArray()));
    }

    protected override void PreStart() => ClusterPeer.Of(Context.System).Topics.Subscribe(Order.Topic, Self);

    /// <summary>Requests the latest orders.</summary>
    public sealed record Recall;
}
