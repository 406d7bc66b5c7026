using HyperToken;

namespace Shop;

/// <summary>Stands in for a database session, such as a <c>DbContext</c>. It is scoped, so each message gets its own.</summary>
internal sealed class Ledger(IConfiguration settings)
{
    /// <summary>
    /// Prints the charge for an order. An order can be redelivered after a crash, so a real ledger uses the order id as a unique key, and
    /// no customer pays twice.
    /// </summary>
    public Task ChargeAsync(Confirmable<Order> message, decimal amount, CancellationToken cancellationToken)
    {
        var order = message.Message;
        var line = FormattableString.Invariant(
            $"{settings["name"]} bills {order.Customer}: {amount:0.00} for {order.Article} ({Order.Describe(message)})");
        return Console.Out.WriteLineAsync(line.AsMemory(), cancellationToken);
    }
}
