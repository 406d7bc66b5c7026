using HyperToken.Benchmarks.Publishing;
using NATS.Client.Core;
using NATS.Client.JetStream;
using NATS.Client.JetStream.Models;
using NATS.Net;
using static HyperToken.Benchmarks.ReadmeSettings;

namespace HyperToken.Benchmarks.Orders;

/// <summary>The same service on JetStream: all nodes pull from one consumer, and acknowledge each order.</summary>
internal static class JetStreamShop
{
    /// <summary>Returns the call that publishes an order, once the consumer exists.</summary>
    public static async Task<Func<Order, Task>> StartAsync(OrderSystem system, NodeSetup setup, Ledger ledger)
    {
        var jetStream = new NatsClient(NatsServer.ClientOptions(setup.ServerUrl!)).CreateJetStreamContext();
        INatsJSConsumer? consumer = null;
        for (var attempts = 40; consumer is null; attempts--)
        {
            try
            {
                consumer = setup.Node == 0 ? await CreateAsync(jetStream, system) : await jetStream.GetConsumerAsync(Topic, Group);
            }
            catch (NatsException) when (attempts > 0)
            {
                // The servers respond only after they have elected a leader.
                await Task.Delay(1_000);
            }
        }

        _ = Task.Run(() => BillAsync(consumer, ledger));
        return async order => (await jetStream.PublishAsync(Topic, order)).EnsureSuccess();
    }

    private static async Task<INatsJSConsumer> CreateAsync(INatsJSContext jetStream, OrderSystem system)
    {
        var storage = system.HasFiles ? StreamConfigStorage.File : StreamConfigStorage.Memory;
        await jetStream.CreateStreamAsync(new(Topic, [Topic]) { NumReplicas = system.Servers, Storage = storage });
        return await jetStream.CreateOrUpdateConsumerAsync(Topic, new(Group) { MaxAckPending = 2 * OrdersNode.MaxBacklog });
    }

    private static async Task BillAsync(INatsJSConsumer consumer, Ledger ledger)
    {
        try
        {
            await foreach (var message in consumer.ConsumeAsync<Order>())
            {
                ledger.CountBilled(message.Data!);
                await message.AckAsync();
            }
        }
        catch (NatsException failure)
        {
            await Console.Error.WriteLineAsync($"A node has stopped billing: {failure}");
        }
    }
}
