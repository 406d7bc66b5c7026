using HyperToken;

namespace Shop;

/// <summary>Bills each order on one of the nodes. Returning confirms the order. After an exception, the order is redelivered.</summary>
internal sealed class Billing(PriceList prices, Ledger ledger) : ITopicHandler<Order>
{
    public const string Group = "billing";

    public static readonly SubscriptionOptions<Order> Options = new()
    {
        Group = Group,
        OrderBy = order => order.Customer,      // one customer's orders in sequence, different customers in parallel
        MaxAttempts = 3,                        // then the order is parked, and its customer's later orders continue
        OnGap = Console.WriteLine,              // reports missed orders that no peer retains
    };

    public Task HandleAsync(Confirmable<Order> message, CancellationToken cancellationToken) =>
        ledger.ChargeAsync(message, prices.Of(message.Message.Article), cancellationToken);
}
