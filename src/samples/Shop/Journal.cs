using HyperToken;

namespace Shop;

/// <summary>Records every order on this node. Its subscription has a name, so it also gets those that came while it was away.</summary>
internal sealed class Journal(IConfiguration settings) : ITopicHandler<Order>
{
    public static readonly SubscriptionOptions<Order> Options = new() { Name = "journal", OnGap = Console.WriteLine };

    public Task HandleAsync(Confirmable<Order> message, CancellationToken cancellationToken) => message.Message.IsPacked
        ? Task.CompletedTask
        : Console.Out.WriteLineAsync($"{settings["name"]} records {Order.Describe(message)}");
}
