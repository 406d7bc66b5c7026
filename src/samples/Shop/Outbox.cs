using System.Text.Json;
using HyperToken.Topics;
using Microsoft.EntityFrameworkCore;

namespace Shop;

/// <summary>Publishes the rows that are due. It runs on every node, and deletes a row only when a durable topic has the message.</summary>
internal sealed class Outbox(IServiceScopeFactory scopes, ITopics topics) : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200), RetryAfter = TimeSpan.FromSeconds(5);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            try
            {
                if (!await PublishDueAsync(stoppingToken))
                    await Task.Delay(PollInterval, stoppingToken);
            }
            catch (Exception failure) when (!stoppingToken.IsCancellationRequested)
            {
                Console.WriteLine($"The outbox will try again: {failure.Message}");
                await Task.Delay(TimeSpan.FromSeconds(1), stoppingToken);
            }
        }
    }

    private async Task<bool> PublishDueAsync(CancellationToken stop)
    {
        await using var scope = scopes.CreateAsyncScope();
        var outbox = scope.ServiceProvider.GetRequiredService<ShopDb>().Outbox;
        var now = DateTime.UtcNow;
        var rows = await outbox.AsNoTracking().Where(row => row.Due <= now).OrderBy(row => row.Due).Take(100).ToListAsync(stop);
        foreach (var row in rows)
        {
            // Postponing a row claims it. If this node dies or pauses, the row becomes due again, which a lock would prevent.
            var retryAt = DateTime.UtcNow + RetryAfter;
            var same = outbox.Where(each => each.Id == row.Id);
            if (await same.Where(each => each.Due <= now).ExecuteUpdateAsync(set => set.SetProperty(each => each.Due, retryAt), stop) == 0)
                continue;

            var order = JsonSerializer.Deserialize<Order>(row.Json, JsonSerializerOptions.Web)!;
            await topics.PublishAsync(row.Topic, order, new PublishOptions { CallerId = $"{row.Id}" }, stop);
            await same.ExecuteDeleteAsync(stop);
        }

        return rows.Count > 0;
    }
}
