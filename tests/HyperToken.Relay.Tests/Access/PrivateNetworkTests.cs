using System.Collections.Concurrent;
using HyperToken.Peers;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Tests.Clients;
using HyperToken.Relay.Tests.Protocol;

namespace HyperToken.Relay.Tests.Access;

/// <summary>A network's secret keeps strangers from its peers' messages, so its relays must not hand these to any visitor.</summary>
public sealed class PrivateNetworkTests : IAsyncLifetime
{
    private const string Secret = "hypertoken.network-secret = the-secret-of-our-own-peers";
    private const string PublicLobby = "hypertoken.relay.public-lobby = on";
    private const string Token = "a-token-that-all-clients-share";

    private readonly ConcurrentQueue<string> _heardByPeer = new();

    /// <summary>A relay that takes anybody.</summary>
    private TestRelay _entrance = null!;

    /// <summary>A relay that requires the token. An application listens at its peer.</summary>
    private TestRelay _service = null!;

    private ProtocolClient _visitor = null!;
    private ProtocolClient _employee = null!;

    public async Task InitializeAsync()
    {
        _entrance = await TestRelay.StartAsync(config: Secret);
        _service = await TestRelay.StartAsync(new ClientSettings { ClientToken = Token }, seed: _entrance, config: Secret);
        await _service.Peer.SubscribeAsync(peerEvent =>
        {
            if (peerEvent is MessageReceived message)
                _heardByPeer.Enqueue(message.Body.Type);
        });
        _visitor = await ConnectAsync(_entrance);
        _employee = await ConnectAsync(_service, $"&token={Token}");
        await _visitor.NextAsync();
        await _employee.NextAsync();
    }

    public async Task DisposeAsync()
    {
        _visitor.Dispose();
        _employee.Dispose();
        await _service.DisposeAsync();
        await _entrance.DisposeAsync();
    }

    [Fact]
    public async Task Only_an_authenticated_client_gets_the_broadcasts_of_peers()
    {
        await _service.Peer.BroadcastAsync("remote-price", "3"u8.ToArray());
        Assert.Contains("remote-price", await _employee.NextAsync());
        await _entrance.Peer.BroadcastAsync("own-price", "4"u8.ToArray());
        Assert.Contains("own-price", await _employee.NextAsync());

        await _employee.SendAsync("""{"type":"hello"}""");

        Assert.Contains("hello", await _visitor.NextAsync());
        await WithheldAsync(2);
    }

    [Fact]
    public async Task A_visitor_s_broadcast_reaches_the_lobby_of_other_relays_but_no_peer()
    {
        await _visitor.SendAsync("""{"type":"order"}""");

        Assert.Equal($$"""{"type":"order","fromPeerId":"{{_visitor.Id}}"}""", await _employee.NextAsync());
        await _entrance.Peer.BroadcastAsync("the-end", "0"u8.ToArray());
        await Poll.UntilAsync(() => _heardByPeer.Contains("the-end"), "the peer has heard the relay's next broadcast");
        Assert.Equal(["the-end"], _heardByPeer);
    }

    [Fact]
    public async Task A_visitor_and_a_peer_exchange_no_direct_messages()
    {
        await _visitor.SendAsync($$"""{"type":"order","targetPeerId":"{{_service.Peer.Id}}"}""");
        await _visitor.SendAsync($$"""{"type":"echo","targetPeerId":"{{_visitor.Id}}"}""");
        Assert.Contains(PublicLobby, await _visitor.NextAsync());
        await _visitor.NextAsync();

        await _service.Peer.SendToClientAsync(_visitor.Id, "receipt", "thank you"u8.ToArray());

        await WithheldAsync(2);
        await _employee.AssertNothingMoreSentToAsync(_visitor);
        Assert.Empty(_heardByPeer);
    }

    [Theory]
    [InlineData("relay:claim")]
    [InlineData("relay:find")]
    [InlineData("relay:contradictions")]
    public async Task Only_an_authenticated_client_uses_the_claims_of_the_network(string type)
    {
        var request = $$"""{"type":"{{type}}","request":1,"key":"{{new string('a', 64)}}"}""";

        await _visitor.SendAsync(request);
        await _employee.SendAsync(request);

        Assert.Contains(PublicLobby, await _visitor.NextAsync());
        Assert.DoesNotContain(PublicLobby, await _employee.NextAsync());
    }

    [Fact]
    public async Task The_welcome_names_the_line_that_lets_visitors_exchange_messages_with_peers()
    {
        Assert.Contains(PublicLobby, _visitor.Welcome.GetRawText());
        Assert.DoesNotContain(PublicLobby, _employee.Welcome.GetRawText());
        await using var relay = await TestRelay.StartAsync(seed: _service, config: $"{Secret}\n{PublicLobby}");
        using var visitor = await ConnectAsync(relay);

        await visitor.SendAsync("""{"type":"order"}""");
        await _service.Peer.BroadcastAsync("price", "3"u8.ToArray());

        await Poll.UntilAsync(() => _heardByPeer.Contains("order"), "the peer gets the order");
        await Poll.UntilAsync(async () => (await visitor.NextAsync()).Contains("price"), "the visitor gets the price");
    }

    private static Task<ProtocolClient> ConnectAsync(TestRelay relay, string query = "") =>
        ProtocolClient.ConnectAsync(new Uri($"ws://{relay.Endpoint}/?hypertoken-claims=1{query}"));

    private Task WithheldAsync(int count) => Poll.UntilAsync(
        () => RelayView.Of(_entrance.Relay).Counters["messageWithheld"] == count, "the relay counts what it has withheld");
}
