using System.Net;
using System.Net.WebSockets;
using Akka.Actor;
using HyperToken.Operations;
using HyperToken.Overlay.Identity;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Overlay;
using HyperToken.Relay.Rooms;

namespace HyperToken.Clustering.Tests;

/// <summary>A cluster without a network secret shares its rooms among its members, and with nobody else.</summary>
public sealed class ClosedRoomTests
{
    [Fact]
    public async Task Members_should_share_rooms_over_direct_links()
    {
        await using var first = await ClusterNode.StartAsync(config: ClusterNode.Direct);
        await using var here = await first.Peer.Peer.JoinRoomAsync("PLAN");
        await using var second = await ClusterNode.StartAsync(first, config: ClusterNode.Direct);
        await using var there = await second.Peer.Peer.JoinRoomAsync("PLAN");
        await Poll.UntilAsync(
            async () => (await new PeerInspector(first.Peer.Peer).LinksAsync()).Links is [{ Transport: "tcp" }], "the link is direct");

        await here.SetAsync("score", 1);

        await Poll.UntilAsync(() => there.Get<int>("score") == 1, "the other member has the state");
    }

    [Fact]
    public async Task A_client_without_credentials_should_not_get_the_broadcasts_of_members()
    {
        await using var member = await ClusterNode.StartAsync();
        await using var server = await RelayServer.StartAsync(new IPEndPoint(IPAddress.Loopback, 0));
        var relay = await server.ServeAsync(member.Peer.Peer);
        using var visitor = new ClientWebSocket();
        await visitor.ConnectAsync(new Uri($"ws://{server.Endpoint}"), default);
        await visitor.ReceiveAsync(new byte[1], default).WaitAsync(Poll.Timeout);

        await member.Peer.Peer.BroadcastAsync("price", "3"u8.ToArray());

        await member.Log.WaitForTextAsync("hypertoken.relay.public-lobby = on");
        await Poll.UntilAsync(() => relay.Report.Counters.Withheld == 1, "the relay counts the broadcast");
    }

    [Fact]
    public async Task A_member_should_need_no_secret_for_its_listener_but_refuse_strangers_there()
    {
        await using var member = await ClusterNode.StartAsync();
        await using var listener = await OverlayListener.StartAsync(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Serve(member.Peer.Peer);
        using var outside = ActorSystem.Create("outside", LongTimeouts.Sockets);
        using var keys = KeyPair.Generate();
        var stranger = await outside.HyperToken().StartPeerAsync(new PeerOptions { Keys = keys });

        var refusal = await Assert.ThrowsAsync<DialException>(() => stranger.IntroduceAsync($"ws://{listener.Endpoint}"));

        Assert.Contains("network-secret", refusal.Message);
        await member.Log.WaitForTextAsync("network-secret");
    }

    [Fact]
    public async Task An_open_member_should_run_no_topics()
    {
        using var system = ActorSystem.Create("shop", $"{ClusterNode.Config}\nhypertoken.open = on");

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => ClusterPeer.StartAsync(system));

        Assert.Contains("hypertoken.network-secret", refusal.Message);
    }
}
