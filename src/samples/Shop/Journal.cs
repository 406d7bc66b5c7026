using HyperToken;

namespace Shop;

/// <summary>
/// Records every order on this node. The subscription is named, so it also receives orders published while the node was down.
/// </summary>
internal sealed class Journal(IConfiguration settings) : ITopicHandler<Order>
{
    public static readonly SubscriptionOptions<Order> Options = new() { Name = "journal", OnGap = Console.WriteLine };

    public Task HandleAsync(Confirmable<Order> message, CancellationToken cancellationToken) =>
        Console.Out.WriteLineAsync($"{settings["name"]} records {Order.Describe(message)}");
}
