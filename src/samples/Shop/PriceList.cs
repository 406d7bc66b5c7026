using System.Collections.Concurrent;
using HyperToken;

namespace Shop;

/// <summary>Published when the price of an article changes.</summary>
internal sealed record Price(string Article, decimal Amount) : IShopEvent
{
    public const string Topic = "prices";
}

/// <summary>This node's copy of the prices. It subscribes without a group, so every node gets every change.</summary>
internal sealed class PriceList : ITopicHandler<Price>
{
    private readonly ConcurrentDictionary<string, decimal> _prices = new() { ["Tea"] = 3, ["Bread"] = 2, ["Cake"] = 4, ["Flowers"] = 12 };

    public decimal Of(string article) =>
        _prices.TryGetValue(article, out var amount) ? amount : throw new KeyNotFoundException($"{article} has no price.");

    public Task HandleAsync(Confirmable<Price> message, CancellationToken cancellationToken)
    {
        _prices[message.Message.Article] = message.Message.Amount;
        return Task.CompletedTask;
    }
}
