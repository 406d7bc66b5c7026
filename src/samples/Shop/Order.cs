using System.Text.Json;
using HyperToken;
using HyperToken.Topics;

namespace Shop;

/// <summary>Published when a customer orders an article, and again when the warehouse has packed it.</summary>
internal sealed record Order(Guid Id, string Article, string Customer, string TakenBy, bool IsPacked = false) : IShopEvent
{
    /// <summary>A durable topic with each order once. The cluster keeps an order until it is billed and recorded.</summary>
    public const string Topic = "orders";

    /// <summary>An ordinary topic with each change of an order, for all who listen, inside the cluster or outside.</summary>
    public const string NewsTopic = "order-news";

    /// <summary>
    /// Describes an order for the console. Includes a timestamp, because a container's log records only when a line was collected.
    /// </summary>
    public static string Describe(Confirmable<Order> message) =>
        $"order {message.Message.Id} at {DateTime.UtcNow:O}{(message.MayBeRepeated ? ", perhaps again" : "")}";

    /// <summary>Publishes the order as an object for subscribers, and as JSON for browsers, which cannot read .NET objects.</summary>
    public async Task AnnounceAsync(HyperTokenPeer peer, HyperTokenTopics topics)
    {
        await topics.PublishAsync(NewsTopic, this);
        await peer.BroadcastAsync("order", JsonSerializer.SerializeToUtf8Bytes(this, JsonSerializerOptions.Web));
    }
}
