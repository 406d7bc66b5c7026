using System.Text.Json;
using Microsoft.EntityFrameworkCore;

namespace Shop;

/// <summary>The database that all nodes share: PostgreSQL if the connection string names a host, and otherwise SQLite.</summary>
internal sealed class ShopDb(string connection) : DbContext
{
    public DbSet<Order> Orders => Set<Order>();

    public DbSet<OutboxRow> Outbox => Set<OutboxRow>();

    public DbSet<Bill> Bills => Set<Bill>();

    /// <summary>Commits an order and its messages in one transaction.</summary>
    public async Task PlaceAsync(Order order, TimeSpan remindAfter)
    {
        var json = JsonSerializer.Serialize(order, JsonSerializerOptions.Web);
        Orders.Add(order);
        Outbox.Add(new(Order.Topic, json, Due: DateTime.UtcNow));
        Outbox.Add(new(Reminders.Topic, json, Due: DateTime.UtcNow + remindAfter));
        await SaveChangesAsync();
    }

    /// <summary>Returns false if the order already has a bill. The primary key decides, even if two nodes try at once.</summary>
    public async Task<bool> TryBillAsync(Order order, decimal amount, CancellationToken stop) => await Database.ExecuteSqlAsync(
        $"""INSERT INTO "Bills" ("Id", "Amount") VALUES ({order.Id}, {amount}) ON CONFLICT DO NOTHING""", stop) == 1;

    protected override void OnConfiguring(DbContextOptionsBuilder optionsBuilder)
    {
        if (connection.Contains("Host=", StringComparison.OrdinalIgnoreCase))
            optionsBuilder.UseNpgsql(connection);
        else
            optionsBuilder.UseSqlite(connection);
    }
}

/// <summary>A message that is to be published once it is due.</summary>
[Index(nameof(Due))]
internal sealed record OutboxRow(string Topic, string Json, DateTime Due)
{
    public long Id { get; init; }
}

/// <summary>A bill has the id of its order.</summary>
internal sealed record Bill(Guid Id, decimal Amount);
