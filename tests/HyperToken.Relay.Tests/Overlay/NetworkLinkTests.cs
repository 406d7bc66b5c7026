using System.Net;
using System.Net.WebSockets;
using System.Text;
using Akka.Actor;
using HyperToken.Configuration;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using HyperToken.Relay.Tests.Clients;
using HyperToken.Transport;
using HyperToken.Transport.ByteStreams;

namespace HyperToken.Relay.Tests.Overlay;

/// <summary>Peers that reach each other over sockets.</summary>
public sealed class NetworkLinkTests : IAsyncLifetime
{
    private readonly List<NetworkPeer> _peers = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var peer in _peers)
            await peer.DisposeAsync();
    }

    [Fact]
    public async Task A_peer_that_comes_with_the_key_of_another_should_not_take_its_link()
    {
        using var keys = KeyPair.Generate();
        await using var middle = await NetworkPeer.StartAsync();
        await using var first = await NetworkPeer.StartAsync(keys: keys);
        await using var second = await NetworkPeer.StartAsync(keys: keys);
        await first.JoinAsync(middle);
        await second.Peer.IntroduceAsync(middle.Address);
        await Poll.UntilAsync(async () => (await second.Peer.InspectAsync()).Links.Count == 0, "the second is refused");

        await middle.BroadcastAsync("hello");
        await Poll.UntilAsync(() => !first.Received.IsEmpty, "the first still hears everything");
        Assert.Equal(first.Address, Assert.Single((await middle.Peer.InspectAsync()).Links).Address);
    }

    [Fact]
    public async Task Two_peers_should_join_broadcast_and_send()
    {
        var (a, b) = (await StartAsync(), await StartAsync());
        await b.JoinAsync(a);
        await a.BroadcastAsync("from a");
        await b.BroadcastAsync("from b");
        await Poll.UntilAsync(() => a.Received.Contains("from b") && b.Received.Contains("from a"), "both have the other's message");

        Assert.Equal(SendOutcome.Delivered, await a.Peer.SendAsync(b.Peer.Id, "text", "to b"u8.ToArray()));
        await Poll.UntilAsync(() => b.Received.Contains("to b"), "b has the message sent to it");
        Assert.Equal(b.Peer.Id, Assert.Single((await a.Peer.InspectAsync()).Links).Id);
    }

    [Fact]
    public async Task Peers_with_IPv4_and_IPv6_should_be_one_network()
    {
        await using var four = await NetworkPeer.StartAsync();
        await using var six = await NetworkPeer.StartAsync(address: IPAddress.IPv6Loopback);
        await six.JoinAsync(four);
        await using var third = await NetworkPeer.StartAsync(address: IPAddress.IPv6Loopback);
        await third.JoinAsync(six);

        await four.BroadcastAsync("hello");
        await Poll.UntilAsync(() => six.Received.Contains("hello") && third.Received.Contains("hello"), "both have the message");
        await third.BroadcastAsync("answer");
        await Poll.UntilAsync(() => four.Received.Contains("answer") && six.Received.Contains("answer"), "both have the answer");
    }

    [Theory]
    [InlineData("/relay")]
    [InlineData("/")]
    [InlineData("/a/b")]
    public async Task A_proxy_may_change_the_path_of_a_link(string path)
    {
        await using var relay = await TestRelay.StartAsync();
        using var client = await relay.ConnectAsync();
        await using var peer = await NetworkPeer.StartAsync();
        await peer.Peer.JoinAsync(await peer.Peer.IntroduceAsync($"ws://{relay.Endpoint}{path}"));

        await client.SendAsync("{\"type\":\"hello\"}");
        await Poll.UntilAsync(
            () => peer.Received.Any(text => text.Contains("hello", StringComparison.Ordinal)), "the peer has the client's message");
        Assert.Equal(1, relay.Relay.Clients);
    }

    [Fact]
    public async Task Only_peers_with_the_secret_should_join()
    {
        const string secret = "hypertoken.network-secret = the-secret-of-a-network";
        await using var a = await NetworkPeer.StartAsync(secret);
        await using var b = await NetworkPeer.StartAsync(secret);
        await using var stranger = await NetworkPeer.StartAsync();
        await b.JoinAsync(a);
        await a.BroadcastAsync("hello");
        await Poll.UntilAsync(() => b.Received.Contains("hello"), "b has the message");

        Assert.Contains(
            "it belongs to a network with a secret, and this peer has none",
            (await Assert.ThrowsAsync<DialException>(() => stranger.JoinAsync(a))).Message);
        Assert.Contains(
            "it and this peer do not have the same secret", (await Assert.ThrowsAsync<DialException>(() => a.JoinAsync(stranger))).Message);
        Assert.Single((await a.Peer.InspectAsync()).Links);
    }

    [Fact]
    public async Task A_secret_that_is_dropped_right_after_a_handshake_should_open_no_link()
    {
        await using var member = await NetworkPeer.StartAsync("hypertoken.network-secret = the-secret-that-leaked");
        using var keys = KeyPair.Generate();
        var (near, far) = PipeByteStream.CreatePair("member", "guest", bufferBytes: 1 << 16);
        var dialling = new PeerAuthentication(keys, member.Peer.Settings).RunAsync(far, isDialler: true, member.Peer.Id, default);
        var (accepted, guest) = await member.Peer.Connections.Authentication.RunAsync(near, isDialler: false, expected: null, default);

        member.Peer.Connections.ReloadAdmission(HyperTokenSettings.Create("hypertoken.network-secret = the-secret-from-now-on"));
        member.Peer.Actor.Tell(new TransportActor.InboundStream(accepted, guest), ActorRefs.NoSender);

        var reader = new FrameReader((await dialling).Stream.Input, FrameCodec.DefaultMaxFrameBytes);
        Assert.NotNull((await reader.NextAsync().AsTask().WaitAsync(Poll.Timeout)).End);
    }

    [Fact]
    public async Task Only_peers_on_the_allow_list_should_join()
    {
        using var keys = KeyPair.Generate();
        await using var a = await NetworkPeer.StartAsync($"hypertoken.allowed-peers = {keys.Id}");
        await using var guest = await NetworkPeer.StartAsync(keys: keys);
        await using var stranger = await NetworkPeer.StartAsync();
        await guest.JoinAsync(a);
        Assert.Contains("it may have refused this peer", (await Assert.ThrowsAsync<DialException>(() => stranger.JoinAsync(a))).Message);
        Assert.Equal(guest.Peer.Id, Assert.Single((await a.Peer.InspectAsync()).Links).Id);
        Assert.Contains(
            "which hypertoken.allowed-peers does not name", (await Assert.ThrowsAsync<DialException>(() => a.JoinAsync(stranger))).Message);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Twenty_peers_should_join_through_one_and_hear_each_other()
    {
        var first = await StartAsync();
        for (var i = 1; i < 20; i++)
            await (await StartAsync()).JoinAsync(first);

        foreach (var peer in _peers)
            await peer.BroadcastAsync(peer.Address);

        await Poll.UntilAsync(() => _peers.All(peer => peer.Received.Count == 19), "everybody has everything");
        Assert.All(_peers, peer => Assert.Equal(19, peer.Received.Distinct().Count()));
        var found = await _peers[7].Peer.FindNodeAsync(_peers[13].Peer.Id);
        Assert.Equal(_peers[13].Peer.Id, found.Closest[0].Id);
    }

    [Fact]
    public async Task Both_dialling_at_once_should_leave_one_link()
    {
        for (var round = 0; round < 5; round++)
        {
            var (a, b) = (await StartAsync(), await StartAsync());
            await Task.WhenAll(a.Peer.JoinAsync(b.Peer.Contact), b.Peer.JoinAsync(a.Peer.Contact));
            await a.BroadcastAsync("a");
            await b.BroadcastAsync("b");
            await Poll.UntilAsync(() => a.Received.Count == 1 && b.Received.Count == 1, "both have the other's message");
            Assert.Single((await a.Peer.InspectAsync()).Links);
            Assert.Single((await b.Peer.InspectAsync()).Links);
        }
    }

    [Fact]
    public async Task A_peer_that_vanishes_should_be_noticed_and_found_again_when_it_is_back()
    {
        var keys = KeyPair.Generate();
        var (a, b) = (await StartAsync(), await NetworkPeer.StartAsync(keys: keys));
        await b.JoinAsync(a);
        var port = b.Listener.Endpoint.Port;
        await b.CrashAsync();
        await Poll.UntilAsync(async () => (await a.Peer.InspectAsync()).Links.Count == 0, "a notices");

        var back = await NetworkPeer.StartAsync(keys: keys, port: port);
        _peers.Add(back);
        await back.JoinAsync(a);
        await a.BroadcastAsync("again");
        await Poll.UntilAsync(() => back.Received.Contains("again"), "the one that is back has the message");
        await b.DisposeAsync();
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(1)]
    public async Task A_peer_that_reconnects_should_replace_its_stale_link(int order)
    {
        var peer = await StartAsync();
        var keys = KeyPair.Generate();
        while (keys.Id.CompareTo(peer.Peer.Id) * order < 0)
            keys = KeyPair.Generate();

        await using var old = await Neighbour.ConnectAsync(peer.Peer, peer.Address, keys);
        await using var back = await Neighbour.ConnectAsync(peer.Peer, peer.Address, keys);
        Assert.Equal(LinkCloseReason.DuplicateLink, (await old.ReadToEndAsync()).Reason);
        Assert.Equal(keys.Id, Assert.Single((await peer.Peer.InspectAsync()).Links).Id);
    }

    [Fact]
    public async Task A_leaving_peer_should_first_send_all_its_messages()
    {
        var (a, b) = (await StartAsync(), await StartAsync());
        await b.JoinAsync(a);
        for (var i = 0; i < 200; i++)
            await b.BroadcastAsync($"{i}");

        await b.Peer.LeaveAsync();
        await Poll.UntilAsync(() => a.Received.Count == 200, "all is there");
    }

    [Fact]
    public async Task Dialling_a_dead_own_or_invalid_address_should_fail()
    {
        var (a, gone) = (await StartAsync(), await StartAsync());
        await gone.CrashAsync();
        var refused = await Assert.ThrowsAsync<DialException>(() => a.Peer.IntroduceAsync(gone.Address));
        Assert.StartsWith($"{gone.Address} cannot be reached: ", refused.Message);
        var self = await Assert.ThrowsAsync<DialException>(() => a.Peer.IntroduceAsync(a.Address));
        Assert.True(self.IsSelf, self.Message);
        await Assert.ThrowsAsync<DialException>(() => a.Peer.IntroduceAsync("http://127.0.0.1:1/overlay"));
    }

    [Fact]
    public async Task An_impostor_should_not_get_a_link()
    {
        var (a, b) = (await StartAsync(), await StartAsync());
        // The address of b under another id.
        var impostor = new Contact(PeerId.Derive(1, 1), b.Address);
        var joined = await a.Peer.JoinAsync(impostor);
        Assert.Equal(0, joined.Contacts);
        Assert.Empty((await b.Peer.InspectAsync()).Links);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_connection_with_another_protocol_should_be_closed(bool isText)
    {
        var a = await StartAsync();
        using var socket = new ClientWebSocket();
        await socket.ConnectAsync(new Uri(a.Address), default);
        await socket.SendAsync(
            Encoding.UTF8.GetBytes("{\"type\":\"hello\"}"),
            isText ? WebSocketMessageType.Text : WebSocketMessageType.Binary,
            true,
            default);
        using var limit = new CancellationTokenSource(Poll.Timeout);
        var buffer = new byte[4096];
        await Poll.UntilAsync(
            async () =>
            {
                try
                {
                    return (await socket.ReceiveAsync(buffer, limit.Token)).MessageType == WebSocketMessageType.Close;
                }
                catch (WebSocketException)
                {
                    return true;
                }
            },
            "the connection ends");
        Assert.Empty((await a.Peer.InspectAsync()).Links);
    }

    private async Task<NetworkPeer> StartAsync()
    {
        var peer = await NetworkPeer.StartAsync();
        _peers.Add(peer);
        return peer;
    }
}
