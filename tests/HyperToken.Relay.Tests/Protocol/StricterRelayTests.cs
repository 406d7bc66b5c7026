using System.Net.WebSockets;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Tests.Clients;

namespace HyperToken.Relay.Tests.Protocol;

/// <summary>Rules that our relay enforces and other relays do not.</summary>
public sealed class StricterRelayTests
{
    [Fact]
    public async Task Ids_cannot_be_guessed()
    {
        await using var relay = await RelayUnderTest.StartOwnAsync(new ClientSettings());

        Assert.Matches("^peer-[0-9a-z]{25}$", (await relay.ConnectAsync()).Id);
    }

    [Theory]
    [InlineData("welcome")]
    [InlineData("peer:joined")]
    [InlineData("peer:left")]
    [InlineData("room:created")]
    [InlineData("room:joined")]
    [InlineData("room:left")]
    [InlineData("room:error")]
    public async Task Nobody_can_speak_as_the_relay(string type)
    {
        await using var relay = await RelayUnderTest.StartOwnAsync(new ClientSettings());
        var clients = await relay.ConnectManyAsync(3);

        await clients[0].SendAsync($$"""{"type":"{{type}}","peerId":"{{clients[1].Id}}"}""");
        await clients[0].SendAsync($$"""{"type":"{{type}}","peerId":"{{clients[1].Id}}","targetPeerId":"{{clients[2].Id}}"}""");

        Assert.StartsWith("""{"cmd":"error","message":""", await clients[0].NextAsync());
        Assert.StartsWith("""{"cmd":"error","message":""", await clients[0].NextAsync());
        await clients[0].AssertNothingMoreSentToAsync(clients);
    }

    [Fact]
    public async Task Messages_beyond_the_limit_can_be_dropped_instead()
    {
        await using var relay = await RelayUnderTest.StartOwnAsync(
            new ClientSettings { MessageLimit = new MessageLimit { MaxMessages = 2, Window = TimeSpan.FromHours(1), IsDropping = true } });
        var clients = await relay.ConnectManyAsync(2);

        for (var i = 0; i < 10; i++)
            await clients[0].SendAsync($$"""{"n":{{i}}}""");

        await clients[0].LeaveAsync();
        Assert.Equal($$"""{"n":0,"fromPeerId":"{{clients[0].Id}}"}""", await clients[1].NextAsync());
        Assert.Equal($$"""{"n":1,"fromPeerId":"{{clients[0].Id}}"}""", await clients[1].NextAsync());
        Assert.Equal($$"""{"type":"peer:left","peerId":"{{clients[0].Id}}"}""", await clients[1].NextAsync());
    }

    [Fact]
    public async Task A_message_that_is_too_long_ends_its_senders_connection()
    {
        await using var relay = await RelayUnderTest.StartOwnAsync(new ClientSettings { MaxMessageBytes = 1000 });
        var clients = await relay.ConnectManyAsync(2);

        await clients[0].SendAsync(new byte[1000]);
        Assert.StartsWith("""{"cmd":"error","message":""", await clients[0].NextAsync());
        await clients[0].SendAsync(new byte[1001]);

        await clients[0].ReadToEndAsync();
        Assert.Equal(WebSocketCloseStatus.MessageTooBig, clients[0].CloseStatus);
        Assert.Equal($$"""{"type":"peer:left","peerId":"{{clients[0].Id}}"}""", await clients[1].NextAsync());
    }

    [Fact]
    public async Task A_client_that_reads_no_direct_messages_is_disconnected_and_other_clients_lose_nothing()
    {
        await using var relay = await RelayUnderTest.StartOwnAsync(TestRelay.Relaxed with { QueueBytes = 1 << 16 });
        var clients = await relay.ConnectManyAsync(3);
        var text = new string('a', 1 << 14);

        // The system itself keeps some megabytes for a connection.
        var left = $$"""{"type":"peer:left","peerId":"{{clients[1].Id}}"}""";
        var sent = 0;
        for (var heard = ""; heard != left; sent++)
        {
            Assert.InRange(sent, 0, 5000);
            await clients[0].SendAsync($$"""{"targetPeerId":"{{clients[1].Id}}","text":"{{text}}"}""");
            await clients[0].SendAsync($$"""{"n":{{sent}},"targetPeerId":"{{clients[2].Id}}"}""");
            heard = await clients[2].NextAsync();
            if (heard == left)
                Assert.StartsWith($$"""{"n":{{sent}},""", await clients[2].NextAsync());
            else
                Assert.StartsWith($$"""{"n":{{sent}},""", heard);
        }

        Assert.InRange(await clients[1].ReadToEndAsync(), 1, sent - 1);
        Assert.Equal((WebSocketCloseStatus)1013, clients[1].CloseStatus);
    }

    [Fact]
    public async Task A_client_that_does_not_read_loses_broadcasts_but_stays_connected()
    {
        await using var relay = await RelayUnderTest.StartOwnAsync(TestRelay.Relaxed with { QueueBytes = 1 << 16 });
        var clients = await relay.ConnectManyAsync(3);
        var text = new string('a', 1 << 14);

        const int messages = 1000;
        for (var i = 0; i < messages; i++)
        {
            await clients[0].SendAsync($$"""{"n":{{i}},"text":"{{text}}"}""");
            Assert.StartsWith($$"""{"n":{{i}},""", await clients[2].NextAsync());
        }

        await clients[0].SendAsync($$"""{"type":"last","targetPeerId":"{{clients[1].Id}}"}""");
        var heard = 0;
        while (!(await clients[1].NextAsync()).StartsWith("""{"type":"last",""", StringComparison.Ordinal))
            heard++;

        Assert.InRange(heard, 1, messages - 1);
    }
}
