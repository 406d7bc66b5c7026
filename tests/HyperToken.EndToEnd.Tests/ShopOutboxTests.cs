using System.Collections.Concurrent;
using System.Data.Common;
using System.Text.Json;
using Microsoft.Data.Sqlite;
using Npgsql;

namespace HyperToken.EndToEnd.Tests;

/// <summary>The Shop sample's outbox, while its nodes are paused and killed.</summary>
[Trait("Run", "Nightly")]
public sealed class ShopOutboxTests : IDisposable
{
    private const string LongAgo = "'2000-01-01 00:00:00'";

    private readonly string _folder = Directory.CreateTempSubdirectory().FullName;
    private readonly ConcurrentQueue<string> _lines = [];
    private readonly ConcurrentQueue<string> _accepted = [];
    private DbDataSource _database = null!;

    [UnixFact]
    public Task Exactly_the_orders_committed_to_SQLite_should_be_billed_once() =>
        RunAsync(SqliteFactory.Instance, $"Data Source={_folder}/shop.db");

    [PostgresFact]
    public Task Exactly_the_orders_committed_to_PostgreSQL_should_be_billed_once() =>
        RunAsync(NpgsqlFactory.Instance, $"{PostgresFactAttribute.Server};Database=shop_{Guid.NewGuid():N}");

    public void Dispose()
    {
        _database?.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static string IdOf(string order) => JsonElement.Parse(order).GetProperty("id").GetString()!;

    private async Task RunAsync(DbProviderFactory provider, string database)
    {
        _database = provider.CreateDataSource(database);
        using ShopNode first = new(_folder, _lines), second = new(_folder, _lines), third = new(_folder, _lines);
        await first.StartAsync(database, seed: first);
        await Task.WhenAll(second.StartAsync(database, first), third.StartAsync(database, first));

        // The index makes the database roll back a customer's second order.
        await QueryAsync("""CREATE UNIQUE INDEX one_each ON "Orders" ("Customer")""");
        var order = await first.OrderAsync("Ada");
        Assert.NotNull(order);
        Assert.Null(await first.OrderAsync("Ada"));

        // A node that dies between publishing a row and deleting it leaves this behind.
        await QueryAsync($"""INSERT INTO "Outbox" ("Topic", "Json", "Due") VALUES ('orders', '{order}', {LongAgo})""");
        await UntilAsync(async () => LinesWith($"has already billed order {IdOf(order)}").Any());

        var others = Task.CompletedTask;
        await OrderDuringAsync(second, async () =>
        {
            second.Signal("STOP");
            others = Task.WhenAll(OrderAsync(first), OrderAsync(third));

            // The others may not finish during the pause, because the paused node may hold SQLite's lock.
            await Task.WhenAny(others, Task.Delay(TimeSpan.FromSeconds(3)));
            second.Signal("CONT");
        });
        await others;
        await OrderDuringAsync(third, async () => third.Kill());
        await third.StartAsync(database, first);

        await UntilAsync(async () => await QueryAsync("""SELECT "Id" FROM "Outbox" WHERE "Topic" = 'orders'""") is []);
        await UntilAsync(async () => await QueryAsync("""SELECT "Id" FROM "Orders" EXCEPT SELECT "Id" FROM "Bills";""") is []);
        var committed = await QueryAsync("""SELECT "Id" FROM "Orders" ORDER BY 1""");
        Assert.Equal(committed, await QueryAsync("""SELECT "Id" FROM "Bills" ORDER BY 1"""));
        Assert.Empty(_accepted.Except(committed, StringComparer.OrdinalIgnoreCase));
        Assert.Distinct(LinesWith(" bills ").Select(line => line.Split(' ')[2]));

        Assert.Empty(LinesWith(" reminds "));
        await QueryAsync($"""UPDATE "Outbox" SET "Due" = {LongAgo} WHERE "Json" LIKE '%{IdOf(order)}%'""");
        await UntilAsync(async () => LinesWith(" reminds Ada").Any());
    }

    /// <summary>Causes a fault while a node has requests and rows in flight.</summary>
    private async Task OrderDuringAsync(ShopNode node, Func<Task> fault)
    {
        var before = _accepted.Count;
        var ordering = Task.WhenAll(OrderAsync(node), OrderAsync(node), OrderAsync(node));
        await UntilAsync(async () => _accepted.Count >= before + 20);
        await fault();
        await ordering;
    }

    private async Task OrderAsync(ShopNode node)
    {
        for (var count = 0; count < 20 && await node.OrderAsync($"{Guid.NewGuid()}") is { } order; count++)
            _accepted.Enqueue(IdOf(order));
    }

    private IEnumerable<string> LinesWith(string text) => _lines.Where(line => line.Contains(text, StringComparison.Ordinal));

    private Task UntilAsync(Func<Task<bool>> condition) => Poll.UntilAsync(condition, () => string.Join('\n', _lines));

    private async Task<List<string>> QueryAsync(string sql)
    {
        await using var command = _database.CreateCommand(sql);
        await using var reader = await command.ExecuteReaderAsync();
        List<string> column = [];
        while (await reader.ReadAsync())
            column.Add($"{reader[0]}");

        return column;
    }
}

/// <summary>A test that needs the server of <c>.ci/with-postgres</c>.</summary>
public sealed class PostgresFactAttribute : FactAttribute
{
    public PostgresFactAttribute() => Skip = Server is null ? "Run it with .ci/with-postgres." : null;

    internal static string? Server => Environment.GetEnvironmentVariable("TEST_POSTGRES");
}
