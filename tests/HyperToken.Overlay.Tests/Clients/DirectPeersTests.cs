using System.Text;
using HyperToken.Overlay.Clients;
using HyperToken.Rooms.Clients;

namespace HyperToken.Overlay.Tests.Clients;

/// <summary>
/// Clients with <c>hypertoken.js</c> list the clients that got a broadcast directly. Only relays receive this list.
/// </summary>
public sealed class DirectPeersTests
{
    [Theory]
    [InlineData("""{"type":"a","directPeerIds":["p","q"]}""", """{"type":"a","fromPeerId":"peer-1"}""")]
    [InlineData("""{"type":"a", "directPeerIds" : ["p","q"] , "b":1}""", """{"type":"a" , "b":1,"fromPeerId":"peer-1"}""")]
    [InlineData(
        """{"a":1,"direct\u0050eerIds":["p",{"x":[]},7,"\u0071"],"fromPeerId":"x","b":1}""", """{"a":1,"fromPeerId":"peer-1","b":1}""")]
    [InlineData("""{"fromPeerId":"x","directPeerIds":["p","q"],"b":1,"fromPeerId":"y"}""", """{"fromPeerId":"peer-1","b":1}""")]
    [InlineData("""{"a":1,"directPeerIds":["o"],"b":1,"directPeerIds":["p","q"]}""", """{"a":1,"b":1,"fromPeerId":"peer-1"}""")]
    [InlineData("""{"directPeerIds":["p","q"],"a":1}""", """{"directPeerIds":["p","q"],"a":1,"fromPeerId":"peer-1"}""")]
    public void Direct_peer_ids_are_read_from_JSON_and_removed_unless_they_come_first(string sent, string received)
    {
        var message = Read(Encoding.UTF8.GetBytes(sent));

        Assert.Equal(["p", "q"], message.DirectPeerIds!.Order());
        Assert.Equal(received, message.From("peer-1").Json());
    }

    [Theory]
    [InlineData("""{"directPeerIds":["p","q"],"a":1}""", """{"a":1,"fromPeerId":"peer-1"}""")]
    [InlineData("""{"a":1,"directPeerIds":["p","q"],"fromPeerId":"x","b":1}""", """{"a":1,"fromPeerId":"peer-1","b":1}""")]
    [InlineData("""{"a":1,"directPeerIds":["p",7,"q"]}""", """{"a":1,"fromPeerId":"peer-1"}""")]
    public void Direct_peer_ids_are_read_from_MessagePack_and_removed(string sent, string received)
    {
        var message = Read(new ServerMessage(MessageFormat.Json, Encoding.UTF8.GetBytes(sent)).In(MessageFormat.Binary));

        Assert.Equal(["p", "q"], message.DirectPeerIds!.Order());
        Assert.Equal(received, message.From("peer-1").Json());
    }

    [Theory]
    [InlineData("""{"a":1,"directPeerIds":null}""", 0)]
    [InlineData("""{"a":1,"directPeerIds":{"p":["q"]}}""", 0)]
    [InlineData("""{"a":1,"directPeerIds":[["p"],[],null]}""", 0)]
    public void Values_that_are_not_peer_ids_are_ignored(string sent, int count)
    {
        Assert.Equal(count, Read(Encoding.UTF8.GetBytes(sent)).DirectPeerIds!.Count);
        Assert.Equal(
            count, Read(new ServerMessage(MessageFormat.Json, Encoding.UTF8.GetBytes(sent)).In(MessageFormat.Binary)).DirectPeerIds!.Count);
    }

    [Fact]
    public void Too_many_are_ignored()
    {
        var ids = string.Join(',', Enumerable.Range(0, 5000).Select(id => $"\"{id}\""));

        var message = Read(Encoding.UTF8.GetBytes($$"""{"a":1,"directPeerIds":[{{ids}}]}"""));

        Assert.Equal(EnvelopeFields.MaxDirectPeers, message.DirectPeerIds!.Count);
        Assert.Equal("""{"a":1,"fromPeerId":"peer-1"}""", message.From("peer-1").Json());
    }

    [Fact]
    public void For_other_clients_it_is_a_field_like_any_other()
    {
        const string sent = """{"a":1,"directPeerIds":["p"]}""";

        Assert.Null(ClientText.Read(sent).DirectPeerIds);
        Assert.Equal("""{"a":1,"directPeerIds":["p"],"fromPeerId":"peer-1"}""", ClientText.Relayed(sent));
    }

    private static ClientMessage Read(ReadOnlyMemory<byte> bytes)
    {
        Assert.Null(ClientMessage.TryRead(bytes, ClientMessage.DefaultMaxBytes, hasModule: true, out var message));
        return message!;
    }
}
