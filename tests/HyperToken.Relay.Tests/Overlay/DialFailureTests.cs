using System.Net;
using System.Net.Sockets;
using HyperToken.Relay.Clients;
using HyperToken.Transport;
using HyperToken.Transport.Sockets;

namespace HyperToken.Relay.Tests.Overlay;

/// <summary>A dial that fails names the true cause.</summary>
public sealed class DialFailureTests
{
    [Fact]
    public async Task A_wrong_secret_should_not_be_blamed_on_the_other_side()
    {
        await using var healthy = await NetworkPeer.StartAsync("hypertoken.network-secret = the-secret-of-a-network");
        await using var wrong = await NetworkPeer.StartAsync("hypertoken.network-secret = the-secret-of-last-year");

        Assert.Contains("it and this peer do not have the same secret", await FailureAsync(wrong, healthy.Address));
    }

    [Fact]
    public async Task An_address_with_the_wrong_scheme_should_be_told_the_right_one()
    {
        using var certificate = new TestCertificate();
        await using var encrypted = await RelayServer.StartAsync(new IPEndPoint(IPAddress.Loopback, 0), certificate.Files);
        await using var plain = await NetworkPeer.StartAsync();

        Assert.Contains($"write wss://NAME:{encrypted.Endpoint.Port}", await FailureAsync(plain, $"{encrypted.Endpoint}"));
        Assert.Contains("write ws://", await FailureAsync(plain, $"wss://{plain.Listener.Endpoint}"));
        Assert.DoesNotContain("write ws://", await FailureAsync(plain, $"wss://{encrypted.Endpoint}"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_handshake_timeout_should_begin_after_name_resolution()
    {
        await using var peer = await NetworkPeer.StartAsync("hypertoken.link.handshake-timeout = 5 s");
        await using var named = await NetworkPeer.StartAsync();
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var resolved = new TaskCompletionSource<IPAddress[]>();
        var dialler = DiallerOf(peer, new TcpDialler(TimeSpan.FromSeconds(5)) { Resolve = (_, _) => resolved.Task });

        // The name server answers only when a later dial has run out of time.
        var dialling = dialler.DialAsync($"ws://slow.test:{named.Listener.Endpoint.Port}/overlay", expected: null, default);
        Assert.Contains("it did not answer within 5 s", await FailureAsync(peer, $"{silent.LocalEndpoint}"));
        resolved.SetResult([IPAddress.Loopback]);

        var (channel, remote) = await dialling;
        channel.Close(LinkCloseReason.Leaving);
        Assert.Equal(named.Peer.Id, remote);
    }

    [Fact]
    public async Task Silent_name_servers_should_not_be_taken_for_a_silent_peer()
    {
        await using var peer = await NetworkPeer.StartAsync();
        var dialler = DiallerOf(
            peer,
            new TcpDialler(Poll.Timeout)
            {
                Resolve = (_, _) => new TaskCompletionSource<IPAddress[]>().Task,
                ResolveTimeout = TimeSpan.Zero,
            });

        var failure = await Assert.ThrowsAsync<DialException>(() => dialler.DialAsync("ws://slow.test/overlay", expected: null, default));
        Assert.Contains("no name server has answered for slow.test", failure.Message);
    }

    private static UrlDialler DiallerOf(NetworkPeer peer, TcpDialler tcp) =>
        new(peer.Peer.Connections.Authentication, peer.Peer.Settings.Link) { Tcp = tcp };

    private static async Task<string> FailureAsync(NetworkPeer from, string address) =>
        (await Assert.ThrowsAsync<DialException>(() => from.Peer.IntroduceAsync(address))).Message;
}
