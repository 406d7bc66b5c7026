using System.Net;
using System.Net.WebSockets;
using System.Text;
using Akka.Actor;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Overlay;
using HyperToken.Seeds;

namespace HyperToken.Relay.Tests.Clients;

/// <summary>Some clients learn of other relays only from their welcome.</summary>
public sealed class FirstClientTests
{
    [Fact]
    public async Task A_relay_that_joins_should_name_the_others_to_a_client_that_has_come_before()
    {
        const string Other = "ws://other.example";
        var named = TestRelay.Relaxed.Relay with { Address = Other };
        await using var first = await TestRelay.StartAsync(TestRelay.Relaxed with { Relay = named });
        using var system = ActorSystem.Create("second", $"akka.loglevel = OFF\n{TestRelay.Open}\n{LongTimeouts.Sockets}");
        await using var server = await RelayServer.StartAsync(new IPEndPoint(IPAddress.Loopback, 0));
        var peer = await system.HyperToken().StartPeerAsync(new PeerOptions { Address = $"ws://{server.Endpoint}{OverlayListener.Path}" });
        peer.LifeCycle.SetCondition(ConditionSource.Bootstrap, SeedKeeper.NotTriedYet, blocksReadiness: true);
        await server.ServeAsync(peer, TestRelay.Relaxed with { Relay = TestRelay.Relaxed.Relay with { AloneTimeout = Poll.Timeout } });
        using var client = new ClientWebSocket { Options = { Proxy = null } };
        var connecting = client.ConnectAsync(new Uri($"ws://{server.Endpoint}?hypertoken-session=a-long-secret-of-its-own"), default);

        await peer.JoinAsync(await peer.IntroduceAsync(first.Peer.Contact.Address));
        peer.LifeCycle.SetCondition(ConditionSource.Bootstrap, null, blocksReadiness: true);

        await connecting;
        var welcome = new byte[4096];
        var length = (await client.ReceiveAsync(welcome, default)).Count;
        Assert.Contains($"\"relays\":[\"{Other}\"]", Encoding.UTF8.GetString(welcome, 0, length));
    }
}
