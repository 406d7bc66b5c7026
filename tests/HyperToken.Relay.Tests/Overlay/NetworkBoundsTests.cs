using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using HyperToken.Relay.Overlay;

namespace HyperToken.Relay.Tests.Overlay;

/// <summary>Limits on the time and the resources that strangers can take from a peer.</summary>
public sealed class NetworkBoundsTests
{
    private const string Hasty = "hypertoken.link.handshake-timeout = 200 ms";

    [Fact]
    public async Task A_silent_connection_should_be_closed()
    {
        await using var peer = await NetworkPeer.StartAsync(Hasty);
        using var silent = await ConnectAsync(peer);
        await EndedAsync(silent);
    }

    [Fact]
    public async Task An_address_where_nobody_says_anything_should_be_given_up()
    {
        await using var peer = await NetworkPeer.StartAsync(Hasty);
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var address = $"ws://{silent.LocalEndpoint}/overlay";
        var failure = await Assert.ThrowsAsync<DialException>(() => peer.Peer.IntroduceAsync(address));
        Assert.Equal($"{address} cannot be reached: it did not answer within 0.2 s.", failure.Message);
    }

    [Theory]
    [InlineData(1, 64, 128, "503")]
    [InlineData(64, 1, 128, "429")]
    [InlineData(64, 64, 1, "503")]
    public async Task Connections_beyond_a_limit_should_be_refused_until_one_ends(
        int all, int fromOneAddress, int handshakes, string status)
    {
        var settings =
            new OverlayListenerSettings { MaxConnections = all, MaxConnectionsPerAddress = fromOneAddress, MaxHandshakes = handshakes };
        await using var peer = await NetworkPeer.StartAsync("hypertoken.link.handshake-timeout = 1 m", settings: settings);
        using (var first = await ConnectAsync(peer))
        {
            var refused = await Assert.ThrowsAsync<WebSocketException>(() => ConnectAsync(peer));
            Assert.Contains(status, refused.Message);
        }

        await using var other = await NetworkPeer.StartAsync();
        await Poll.UntilAsync(
            async () =>
            {
                try
                {
                    return (await other.Peer.IntroduceAsync(peer.Address)).Id == peer.Peer.Id;
                }
                catch (DialException)
                {
                    return false;
                }
            },
            "there is room again");
    }

    [Fact]
    public async Task A_link_that_nothing_uses_should_be_closed_and_opened_again_by_the_next_message()
    {
        await using var a = await NetworkPeer.StartAsync("hypertoken.link.idle-timeout = 200 ms");
        await using var b = await NetworkPeer.StartAsync();
        await b.JoinAsync(a);
        await Poll.UntilAsync(async () => (await b.Peer.InspectAsync()).Links.Count == 0, "the link is closed");
        await b.BroadcastAsync("again");
        await Poll.UntilAsync(() => a.Received.Contains("again"), "the message has opened another");
    }

    private static async Task<ClientWebSocket> ConnectAsync(NetworkPeer peer)
    {
        var socket = new ClientWebSocket();
        try
        {
            await socket.ConnectAsync(new Uri(peer.Address), default);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static async Task EndedAsync(ClientWebSocket socket)
    {
        using var limit = new CancellationTokenSource(Poll.Timeout);
        var buffer = new byte[4096];
        try
        {
            while ((await socket.ReceiveAsync(buffer, limit.Token)).MessageType != WebSocketMessageType.Close)
            {
                // The challenge of the other side.
            }
        }
        catch (WebSocketException)
        {
            // An aborted connection counts as ended too.
        }
    }
}
