using System.Collections.Concurrent;
using System.Text;
using Akka.Actor;
using HyperToken.Overlay.Peer;
using HyperToken.Peers;
using HyperToken.Relay.Tests.Clients;
using HyperToken.Relay.Tests.Protocol;

namespace HyperToken.Relay.Tests.Facade;

/// <summary>A .NET application and a client of HyperToken's TypeScript, each connected to another relay.</summary>
public sealed class ManagerAndClientTests
{
    [Fact]
    public async Task A_manager_and_a_client_should_hear_and_answer_each_other()
    {
        await using var first = await TestRelay.StartAsync();
        await using var second = await TestRelay.StartAsync(seed: first);
        using var client = await ProtocolClient.ConnectAsync(new Uri($"ws://{first.Endpoint}"));
        using var system = ActorSystem.Create("application", $"akka {{ loglevel = OFF, stdout-loglevel = OFF }}\n{LongTimeouts.Sockets}");
        await using var manager = new RoutedPeerManager(system, new RoutedPeerManagerOptions { Url = $"ws://{second.Endpoint}" });
        var heard = new ConcurrentQueue<MessageReceived>();
        manager.MessageReceived += (_, message) => heard.Enqueue(message);
        await manager.ConnectAsync();

        await manager.BroadcastAsync("price", """{"amount":3}"""u8.ToArray());
        Assert.Equal($$"""{"type":"price","payload":{"amount":3},"fromPeerId":"{{manager.LocalId}}"}""", await client.NextAsync());

        var order = $$"""{"type":"order","payload":{"count":2},"targetPeerId":"{{manager.LocalId}}"}""";
        await client.SendAsync(order);
        await Poll.UntilAsync(() => !heard.IsEmpty, "the order arrives");
        var received = Assert.Single(heard).Body;
        Assert.Equal(("order", client.Id, order), (received.Type, received.ClientId, Encoding.UTF8.GetString(received.Payload.Span)));

        Assert.Equal(SendOutcome.Delivered, await manager.SendToClientAsync(received.ClientId!, "receipt", "thank you"u8.ToArray()));
        Assert.Equal(
            $$"""{"type":"receipt","payload":"thank you","targetPeerId":"{{client.Id}}","fromPeerId":"{{manager.LocalId}}"}""",
            await client.NextAsync());
    }
}
