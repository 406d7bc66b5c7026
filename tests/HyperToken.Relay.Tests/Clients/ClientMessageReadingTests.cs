using System.Net.WebSockets;
using System.Text;
using HyperToken.Relay.Tests.Overlay;

namespace HyperToken.Relay.Tests.Clients;

/// <summary>A peer reads what a client sends in the lobby as its own class.</summary>
public sealed class ClientMessageReadingTests
{
    [Fact]
    public async Task A_reader_should_get_the_payload_and_skip_a_message_without_exactly_one()
    {
        await using var relay = await TestRelay.StartAsync(TestRelay.Relaxed);
        await using var node = await NetworkPeer.StartAsync(TestRelay.Open);
        await node.Peer.JoinAsync(await node.Peer.IntroduceAsync(relay.Peer.Contact.Address));
        var bets = node.Peer.ReadAsync<Bet>("bet");
        using var client = new ClientWebSocket { Options = { Proxy = null } };
        await client.ConnectAsync(new Uri($"ws://{relay.Endpoint}"), default);

        string[] messages =
        [
            """{"type":"bet","chips":999}""",
            """{"type":"bet","payload":{"chips":1,"chips":999}}""",
            """{"type":"bet","payload":{"chips":50},"chips":999}""",
        ];
        foreach (var message in messages)
            await client.SendAsync(Encoding.UTF8.GetBytes(message), WebSocketMessageType.Text, endOfMessage: true, default);

        var bet = await bets.FirstAsync().AsTask().WaitAsync(Poll.Timeout);
        Assert.Equal(new Bet(50), bet.Message);
        Assert.NotNull(bet.Body.ClientId);
    }

    public sealed record Bet(int Chips);
}
