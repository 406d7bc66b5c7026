using System.Text;

namespace HyperToken.Relay.Tests.Protocol;

/// <summary>Messages in either encoding, to a relay that uses MessagePack with the clients that send it.</summary>
public sealed class MessagePackRelayTests : ProtocolTests
{
    [Fact]
    public async Task A_client_that_has_sent_MessagePack_receives_it_from_then_on()
    {
        var clients = await Relay.ConnectManyAsync(3);
        await clients[0].SendAsync(Binary.Chat);
        Assert.Equal(Binary.ChatFrom(clients[0]), await clients[1].NextAsync());

        await clients[1].SendAsync("""{"k":1}""");

        Assert.Equal(
            Convert.FromHexString("0082a16b01aa66726f6d506565724964").Concat(Binary.Text(clients[1].Id)),
            await clients[0].NextBytesAsync());
        Assert.Equal(Binary.ChatFrom(clients[0]), await clients[2].NextAsync());
        Assert.Equal($$"""{"k":1,"fromPeerId":"{{clients[1].Id}}"}""", await clients[2].NextAsync());
    }

    [Fact]
    public async Task A_MessagePack_client_receives_binary_notices_too()
    {
        var client = await Relay.ConnectAsync();
        await client.SendAsync(Binary.To(client));
        await client.NextBytesAsync();

        var newcomer = await Relay.ConnectAsync();

        Assert.Equal(
            Convert.FromHexString("0082a474797065ab706565723a6a6f696e6564a6706565724964").Concat(Binary.Text(newcomer.Id)),
            await client.NextBytesAsync());
        Assert.Equal($$"""{"type":"peer:joined","peerId":"{{client.Id}}"}""", await newcomer.NextAsync());
    }

    [Theory]
    [InlineData(900, 0)]
    [InlineData(1100, 1)]
    public async Task Long_messages_are_compressed(int length, byte flags)
    {
        var clients = await Relay.ConnectManyAsync(2);
        await clients[0].SendAsync(Binary.Chat);
        await clients[1].NextAsync();

        await clients[1].SendAsync($$"""{"text":"{{new string('a', length)}}"}""");

        var message = await clients[0].NextBytesAsync();
        Assert.Equal(flags, message[0]);
        var body = flags == 0 ? message[1..] : Binary.Decompress(message);
        Assert.Contains(new string('a', length), Encoding.Latin1.GetString(body));
        Assert.EndsWith(clients[1].Id, Encoding.Latin1.GetString(body));
    }

    [Fact]
    public async Task Health_reports_MessagePack_and_no_rate_limit()
    {
        var health = await Relay.HealthAsync();

        Assert.Equal("msgpack", health.GetProperty("protocol").GetString());
        Assert.Equal("null", health.GetProperty("rateLimit").GetRawText());
    }

    private protected override Task<RelayUnderTest> StartAsync() => RelayUnderTest.StartMessagePackAsync();
}
