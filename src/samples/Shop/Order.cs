using System.Text.Json;
using HyperToken;
using HyperToken.Topics;

namespace Shop;

/// <summary>The processes of the shop tell each other that somebody has ordered an article, or that the warehouse has packed it.</summary>
internal sealed record Order(Guid Id, string Article, string Customer, string TakenBy, bool IsPacked = false) : IShopEvent
{
    public const string Topic = "orders";

    /// <summary>Has the time, because a container's log notes only when it has read a line.</summary>
    public static string Describe(Confirmable<Order> message) =>
        $"order {message.Message.Id} at {DateTime.UtcNow:O}{(message.MayBeRepeated ? ", perhaps again" : "")}";

    /// <summary>Tells everybody: actors get this object, and browsers, which cannot read .NET objects, get it as JSON.</summary>
    public async Task AnnounceAsync(HyperTokenPeer peer, HyperTokenTopics topics)
    {
        await topics.PublishAsync(Topic, this);
        await peer.BroadcastAsync("order", JsonSerializer.SerializeToUtf8Bytes(this, JsonSerializerOptions.Web));
    }
}
