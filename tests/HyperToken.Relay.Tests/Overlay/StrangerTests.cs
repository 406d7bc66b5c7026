using System.Net;
using System.Net.WebSockets;
using Akka.Actor;
using HyperToken.Configuration;
using HyperToken.Overlay.Identity;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Overlay;
using Microsoft.AspNetCore.Builder;

namespace HyperToken.Relay.Tests.Overlay;

/// <summary>Without a secret, a list of peers or <c>hypertoken.open</c>, a peer admits only programs of its own machine.</summary>
public sealed class StrangerTests
{
    private const string BehindProxy = "wss://peer.example/overlay";

    [Theory]
    [InlineData("0.0.0.0", "ws://127.0.0.1:4100", "0.0.0.0:")]
    [InlineData("127.0.0.1", BehindProxy, BehindProxy)]
    public async Task A_peer_that_other_machines_can_reach_should_not_be_served(string listen, string address, string named)
    {
        using var system = ActorSystem.Create("test", LongTimeouts.Sockets);
        await using var listener = await OverlayListener.StartAsync(new IPEndPoint(IPAddress.Parse(listen), 0));
        var peer = await system.HyperToken().StartPeerAsync(new PeerOptions { Address = address });

        var refusal = Assert.Throws<HyperTokenConfigurationException>(() => listener.Serve(peer));

        Assert.Contains(named, refusal.Message);
        Assert.Contains("hypertoken.network-secret", refusal.Message);
        Assert.Contains("hypertoken.open = on", refusal.Message);
    }

    [Fact]
    public async Task A_web_application_should_not_map_a_peer_that_other_machines_can_reach()
    {
        using var system = ActorSystem.Create("test", LongTimeouts.Sockets);
        await using var application = WebApplication.CreateSlimBuilder().Build();
        var peer = await system.HyperToken().StartPeerAsync(new PeerOptions { Address = BehindProxy });

        Assert.Throws<HyperTokenConfigurationException>(() => application.MapHyperTokenOverlay(peer));
    }

    [Theory]
    [InlineData("hypertoken.open = on")]
    [InlineData("hypertoken.network-secret = the-secret-of-a-network")]
    [InlineData("hypertoken.allowed-peers = [VISITOR, HOST]")]
    public async Task Each_of_the_three_settings_should_admit_outside_peers(string setting)
    {
        using var hostKeys = KeyPair.Generate();
        var visitorKeys = KeyPair.Generate();
        setting = setting.Replace("VISITOR", $"\"{visitorKeys.Id}\"").Replace("HOST", $"\"{hostKeys.Id}\"");
        using var system = ActorSystem.Create("test", $"{LongTimeouts.Sockets}\n{setting}");
        await using var listener = await OverlayListener.StartAsync(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Serve(await system.HyperToken().StartPeerAsync(new PeerOptions { Keys = hostKeys, Address = BehindProxy }));
        await using var visitor = await NetworkPeer.StartAsync(setting, visitorKeys);

        Assert.Equal(hostKeys.Id, (await visitor.Peer.IntroduceAsync($"ws://{listener.Endpoint}")).Id);
    }

    [Theory]
    [InlineData("X-Forwarded-For", "203.0.113.7")]
    [InlineData("Forwarded", "for=203.0.113.7")]
    [InlineData("X-Real-IP", "203.0.113.7")]
    [InlineData("Host", "peer.example")]
    public async Task A_stranger_that_comes_through_a_local_proxy_should_be_refused(string header, string value)
    {
        await using var local = await NetworkPeer.StartAsync();
        await using var open = await NetworkPeer.StartAsync("hypertoken.open = on");

        Assert.Equal(HttpStatusCode.Forbidden, await StatusAtAsync(local, header, value));
        Assert.Equal(HttpStatusCode.SwitchingProtocols, await StatusAtAsync(open, header, value));
    }

    [Theory]
    [InlineData("", "https://evil.example")]
    [InlineData("", "null")]
    [InlineData("hypertoken.open = on", "http://localhost:8080")]
    public async Task A_browser_should_be_refused(string setting, string origin)
    {
        await using var peer = await NetworkPeer.StartAsync(setting);

        Assert.Equal(HttpStatusCode.Forbidden, await StatusAtAsync(peer, "Origin", origin));
    }

    [Fact]
    public async Task A_peer_should_lose_the_strangers_of_its_own_machine_when_it_starts_to_keep_rooms()
    {
        await using var host = await NetworkPeer.StartAsync(RecordedLog.Config);
        var log = RecordedLog.Start(host.System);
        await using var stranger = await NetworkPeer.StartAsync();
        await stranger.JoinAsync(host);

        await using var relay = await ClientRelay.StartAsync(host.Peer);

        await Poll.UntilAsync(async () => await stranger.CarriersAsync() is [], "the link is closed");
        await log.WaitForTextAsync("because it now keeps rooms");
        Assert.Contains("network-secret", (await Assert.ThrowsAsync<DialException>(() => stranger.JoinAsync(host))).Message);
    }

    [Fact]
    public async Task A_peer_without_a_key_should_not_join_one_that_would_refuse_its_messages()
    {
        await using var signing = await NetworkPeer.StartAsync();
        var keyless = await signing.System.HyperToken().StartPeerAsync();

        var refusal = await Assert.ThrowsAsync<ArgumentException>(() => keyless.JoinAsync(signing.Peer.Contact));

        Assert.Contains("PeerOptions.Keys", refusal.Message);
        await Assert.ThrowsAsync<ArgumentException>(() => signing.Peer.JoinAsync(keyless.Contact));
    }

    private static async Task<HttpStatusCode> StatusAtAsync(NetworkPeer peer, string header, string value)
    {
        using var socket = new ClientWebSocket();
        socket.Options.CollectHttpResponseDetails = true;
        socket.Options.SetRequestHeader(header, value);
        await socket.ConnectAsync(new Uri(peer.Address), CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return socket.HttpStatusCode;
    }
}
