using System.Text.Json.Serialization;
using HyperToken.Benchmarks.Cluster;
using NATS.Client.Core;

namespace HyperToken.Benchmarks.Publishing;

/// <summary>A client of core NATS. A subscription has one type, so records have a subject of their own.</summary>
internal static partial class NatsNode
{
    private static readonly NatsJsonContextSerializer<Payload.JsonOrder> Json = new(OrderJson.Default);

    public static async Task<Send> ConnectAsync(string url, string topic, IReadOnlyList<Inbox> inboxes)
    {
        // The client drops messages when a subscription's buffer is full, so the buffer must hold a whole window.
        var capacity = Math.Max(NatsOpts.Default.SubPendingChannelCapacity, 2 * Window.MaxMessages);
        var connection = new NatsConnection(NatsServer.ClientOptions(url) with { SubPendingChannelCapacity = capacity });
        await connection.ConnectAsync();
        foreach (var inbox in inboxes)
        {
            _ = ReadAsync(await connection.SubscribeCoreAsync(OrdersOf(inbox.Topic), serializer: Json), _ => inbox.Count());
            _ = ReadAsync(await connection.SubscribeCoreAsync<byte[]>(inbox.Topic), bytes => inbox.OnReceived(bytes));
        }

        var orders = OrdersOf(topic);
        return message => message is byte[] bytes
            ? connection.PublishAsync(topic, bytes)
            : connection.PublishAsync(orders, (Payload.JsonOrder)message, serializer: Json);
    }

    private static string OrdersOf(string topic) => $"{topic}.orders";

    private static async Task ReadAsync<T>(INatsSub<T> subscription, Action<T> onReceived)
    {
        await foreach (var message in subscription.Msgs.ReadAllAsync())
        {
            if (message.Data is { } data)
                onReceived(data);
        }
    }

    [JsonSerializable(typeof(Payload.JsonOrder))]
    private sealed partial class OrderJson : JsonSerializerContext;
}
