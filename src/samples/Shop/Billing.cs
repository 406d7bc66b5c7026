using HyperToken;

namespace Shop;

/// <summary>Bills each order on one of the nodes. Returning confirms the order, and after an exception it comes again.</summary>
internal sealed class Billing(PriceList prices, Ledger ledger) : ITopicHandler<Order>
{
    public const string Group = "billing";

    public static readonly SubscriptionOptions<Order> Options = new()
    {
        Group = Group,
        OrderBy = order => order.Customer,      // one customer's orders in turn, different customers side by side
        MaxAttempts = 3,                        // then the order is parked, and its customer's next ones go on
        OnGap = Console.WriteLine,              // orders that nobody keeps any more
    };

    public async Task HandleAsync(Confirmable<Order> message, CancellationToken cancellationToken)
    {
        // The warehouse publishes each order a second time when it is packed.
        if (message.Message is { IsPacked: false } order)
            await ledger.ChargeAsync(message, prices.Of(order.Article), cancellationToken);
    }
}
