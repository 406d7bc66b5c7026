using System.Net.WebSockets;

namespace HyperToken.Relay.Tests.Protocol;

/// <summary>Messages in either encoding, to a relay that itself speaks JSON.</summary>
public class EncodingTests : ProtocolTests
{
    [Fact]
    public async Task MessagePack_reaches_others_as_JSON()
    {
        var clients = await Relay.ConnectManyAsync(2);

        await clients[0].SendAsync(Binary.Chat);

        Assert.Equal(Binary.ChatFrom(clients[0]), await clients[1].NextAsync());
    }

    [Fact]
    public async Task A_client_that_speaks_MessagePack_is_still_sent_JSON()
    {
        var clients = await Relay.ConnectManyAsync(2);
        await clients[0].SendAsync(Binary.Chat);
        await clients[1].NextAsync();

        await clients[1].AssertNothingMoreSentToAsync(clients[0]);
    }

    [Fact]
    public async Task MessagePack_names_its_target_too()
    {
        var clients = await Relay.ConnectManyAsync(3);

        await clients[0].SendAsync(Binary.To(clients[1]));

        Assert.Equal(
            $$"""{"type":"p2p","targetPeerId":"{{clients[1].Id}}","fromPeerId":"{{clients[0].Id}}"}""", await clients[1].NextAsync());
        await clients[0].AssertNothingMoreSentToAsync(clients);
    }

    [Fact]
    public async Task A_message_may_be_compressed_however_short_it_is()
    {
        var clients = await Relay.ConnectManyAsync(2);

        await clients[0].SendAsync(Binary.Compress(Binary.Chat));

        Assert.Equal(Binary.ChatFrom(clients[0]), await clients[1].NextAsync());
    }

    [Fact]
    public async Task Reserved_flags_are_ignored()
    {
        var clients = await Relay.ConnectManyAsync(2);

        await clients[0].SendAsync(Binary.WithFlags(Binary.Chat, 0x80));

        Assert.Equal(Binary.ChatFrom(clients[0]), await clients[1].NextAsync());
    }

    [Fact]
    public async Task Encrypted_messages_are_refused()
    {
        var clients = await Relay.ConnectManyAsync(2);

        await clients[0].SendAsync(Binary.WithFlags(Binary.Chat, 0x02));

        Assert.StartsWith("""{"cmd":"error","message":""", await clients[0].NextAsync());
        await clients[0].AssertNothingMoreSentToAsync(clients);
    }

    [Fact]
    public async Task JSON_may_come_in_a_binary_message()
    {
        var clients = await Relay.ConnectManyAsync(2);

        await clients[0].SendAsync("""{"type":"chat"}"""u8.ToArray(), WebSocketMessageType.Binary);

        Assert.Equal($$"""{"type":"chat","fromPeerId":"{{clients[0].Id}}"}""", await clients[1].NextAsync());
    }

    [Fact]
    public async Task JSON_with_a_leading_space_is_rejected()
    {
        var clients = await Relay.ConnectManyAsync(2);

        await clients[0].SendAsync(""" {"type":"chat"}""");

        Assert.StartsWith("""{"cmd":"error","message":""", await clients[0].NextAsync());
        await clients[0].AssertNothingMoreSentToAsync(clients);
    }

    [Fact]
    public async Task Values_without_a_JSON_equivalent_arrive_as_JavaScript_writes_them()
    {
        var clients = await Relay.ConnectManyAsync(2);

        // {bin: two bytes, nil: nil, day: 0 seconds as timestamp, big: 2^53 as uint64}
        await clients[0].SendAsync(Convert.FromHexString(
            "0084" + "a362696e" + "c4020709" + "a36e696c" + "c0" + "a3646179" + "d6ff00000000" + "a3626967" + "cf0020000000000000"));

        Assert.Equal(
            $$"""{"bin":{"0":7,"1":9},"nil":null,"day":"1970-01-01T00:00:00.000Z","big":9007199254740992,"fromPeerId":"{{clients[0].Id}}"}""",
            await clients[1].NextAsync());
    }
}
