using HyperToken;

namespace Shop;

/// <summary>Records the bills. It is scoped like its <c>DbContext</c>, so each message gets its own.</summary>
internal sealed class Ledger(IConfiguration settings, ShopDb? database = null)
{
    /// <summary>Charges for an order. An order can arrive again after a crash, and only a database keeps it from a second bill.</summary>
    public async Task ChargeAsync(Confirmable<Order> message, decimal amount, CancellationToken cancellationToken)
    {
        var order = message.Message;
        if (database is not null && !await database.TryBillAsync(order, amount, cancellationToken))
        {
            Console.WriteLine($"The shop has already billed order {order.Id}");
            return;
        }

        var line = FormattableString.Invariant(
            $"{settings["name"]} bills {order.Customer}: {amount:0.00} for {order.Article} ({Order.Describe(message)})");
        await Console.Out.WriteLineAsync(line.AsMemory(), cancellationToken);
    }
}
