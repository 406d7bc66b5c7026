using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using HyperToken.Overlay.Identity;
using HyperToken.Peers;
using HyperToken.Topics;
using HyperToken.Transport;
using HyperToken.Transport.Tls;

namespace HyperToken.Relay.Tests.Overlay;

/// <summary>The promises of docs/explanation/security.md: what somebody between two peers sees and achieves.</summary>
public sealed class EncryptionTests
{
    private const string Secret = "hypertoken.network-secret = the-secret-of-a-network";
    private const string Off = "hypertoken.link.encryption = off";
    private const string Required = "hypertoken.link.encryption = required";

    public static TheoryData<SslProtocols, bool> Ways =>
        new() { { SslProtocols.None, false }, { SslProtocols.Tls12, false }, { SslProtocols.None, true } };

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task A_listener_should_see_no_payload_type_or_topic(SslProtocols tls, bool isProxy)
    {
        await using var a = await NetworkPeer.StartAsync(Secret, tls: tls);
        await using var b = await NetworkPeer.StartAsync(Secret);
        await using var wire = new Wire(a.Listener.Endpoint) { RefusesTls = isProxy };

        Assert.Empty(await OverheardAsync(a, b, wire));
        Assert.Matches(
            $"^{(isProxy ? "webSocket" : "tcp")} {(tls == SslProtocols.Tls12 ? "tls1.2" : "tls1.[23]")}$",
            Assert.Single(await b.CarriersAsync()));
        Assert.Equal(await a.CarriersAsync(), await b.CarriersAsync());
    }

    [Fact]
    public async Task A_listener_should_see_everything_if_both_peers_turn_encryption_off()
    {
        await using var a = await NetworkPeer.StartAsync($"{Secret}\n{Off}");
        await using var b = await NetworkPeer.StartAsync($"{Secret}\n{Off}");
        await using var wire = new Wire(a.Listener.Endpoint);

        Assert.Equal(["the payload", "the type", "the topic"], await OverheardAsync(a, b, wire));
        Assert.Equal(["webSocket none"], await b.CarriersAsync());
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public Task A_changed_byte_should_end_the_link_and_nothing_else(SslProtocols tls, bool isProxy) =>
        TamperAsync(tls, isProxy, bytes => [.. bytes[..^1], (byte)(bytes[^1] ^ 1)]);

    [Theory]
    [MemberData(nameof(Ways))]
    public Task Repeated_bytes_should_end_the_link_and_nothing_else(SslProtocols tls, bool isProxy) =>
        TamperAsync(tls, isProxy, bytes => [.. bytes, .. bytes]);

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task A_recorded_connection_should_get_no_link(SslProtocols tls, bool isProxy)
    {
        await using var a = await NetworkPeer.StartAsync(tls: tls);
        await using var wire = new Wire(a.Listener.Endpoint) { RefusesTls = isProxy };
        await using (var b = await NetworkPeer.StartAsync())
        {
            await b.Peer.JoinAsync(await b.Peer.IntroduceAsync(wire.Address));
            await b.Peer.LeaveAsync();
        }

        await Poll.UntilAsync(async () => await a.CarriersAsync() is [], "the link has closed");
        var links = 0;
        await a.Peer.SubscribeAsync(peerEvent => links += peerEvent is MembershipChanged { Change: MembershipChange.LinkOpened } ? 1 : 0);
        using var replay = new TcpClient();
        await replay.ConnectAsync(a.Listener.Endpoint);
        await replay.GetStream().WriteAsync(wire.ToListener.SelectMany(piece => piece).ToArray());

        var closed = replay.GetStream().CopyToAsync(Stream.Null);
        await Poll.UntilAsync(() => closed.IsCompleted, "the peer has hung up");
        Assert.Empty(await a.CarriersAsync());
        Assert.Equal(0, links);
    }

    [Fact]
    public async Task Removing_the_offer_of_TLS_should_leave_no_link()
    {
        await using var a = await NetworkPeer.StartAsync();
        await using var b = await NetworkPeer.StartAsync();
        var removed = 0;
        await using var wire = new Wire(a.Listener.Endpoint) { RefusesTls = true, Change = Strip };

        await Assert.ThrowsAsync<DialException>(() => b.Peer.IntroduceAsync(wire.Address));

        // The first side that misses the offer hangs up, maybe before its own challenge has passed.
        Assert.InRange(removed, 1, 2);
        Assert.Empty(await a.CarriersAsync());

        byte[] Strip(byte[] bytes)
        {
            // The dialler masks its WebSocket messages with the four bytes after their length.
            var plain = bytes is [0x82, 0xFE, ..] ? [.. bytes.Select((each, i) => (byte)(each ^ bytes[4 + (i % 4)]))] : bytes;
            if (plain.AsSpan().IndexOf("HT-TLS1"u8) is not (>= 0 and var mark))
                return bytes;

            bytes[mark] ^= 1;
            Interlocked.Increment(ref removed);
            return bytes;
        }
    }

    [Fact]
    public async Task A_man_in_the_middle_that_terminates_TLS_should_not_impersonate_either_peer()
    {
        await using var a = await NetworkPeer.StartAsync(Secret);
        await using var b = await NetworkPeer.StartAsync(Secret);
        using var keys = KeyPair.Generate();
        using var middle = new TcpListener(IPAddress.Loopback, 0);
        using var onward = new TcpClient();
        middle.Start();
        var introduced = b.Peer.IntroduceAsync($"ws://{middle.LocalEndpoint}");

        var tls = new TlsHandshake(keys, a.Peer.Settings.Link);
        var near = await tls.OpenAsync((await middle.AcceptTcpClientAsync()).GetStream(), "b", isDialler: false, default);
        await onward.ConnectAsync(a.Listener.Endpoint);
        var far = await tls.OpenAsync(onward.GetStream(), "a", isDialler: true, default);
        await Task.WhenAll(near.Input.CopyToAsync(far.Output), far.Input.CopyToAsync(near.Output)).WaitAsync(Poll.Timeout);
        near.Close(LinkCloseReason.Gone);
        far.Close(LinkCloseReason.Gone);

        Assert.Contains("it does not hold the key that it shows", (await Assert.ThrowsAsync<DialException>(() => introduced)).Message);
        Assert.Empty(await a.CarriersAsync());
    }

    [Theory]
    [InlineData("")]
    [InlineData(Required)]
    public async Task A_peer_should_refuse_one_without_encryption_whoever_dials(string setting)
    {
        await using var peer = await NetworkPeer.StartAsync(setting);
        await using var plain = await NetworkPeer.StartAsync(Off);
        await using var usual = await NetworkPeer.StartAsync();
        await using var proxy = new Wire(peer.Listener.Endpoint) { RefusesTls = true };

        Assert.Contains(Off, (await Assert.ThrowsAsync<DialException>(() => peer.JoinAsync(plain))).Message);
        Assert.Contains(Off, (await Assert.ThrowsAsync<DialException>(() => plain.JoinAsync(peer))).Message);
        Assert.Equal(peer.Peer.Id, (await usual.Peer.IntroduceAsync(proxy.Address)).Id);
    }

    [Theory]
    [InlineData("", false)]
    [InlineData(Off, true)]
    public async Task All_own_messages_of_a_neighbour_should_be_checked_before_delivery_only_without_TLS(string config, bool isChecked)
    {
        const int Messages = 20;
        await using var a = await NetworkPeer.StartAsync($"{config}\n{LongTimeouts.Lossless}");
        await using var b = await NetworkPeer.StartAsync($"{config}\n{LongTimeouts.Lossless}");
        await b.JoinAsync(a);
        for (var i = 0; i < Messages; i++)
            await b.Peer.BroadcastAcknowledgedAsync("text", new byte[1], TimeSpan.FromSeconds(20));

        await Poll.UntilAsync(() => a.Received.Count == Messages, "the messages have arrived");
        Assert.Equal(isChecked, (await a.Peer.InspectAsync()).Counters.SignatureChecks >= Messages);
    }

    /// <summary>Lets both peers publish over the wire, and returns the words that it has seen.</summary>
    private static async Task<string[]> OverheardAsync(NetworkPeer a, NetworkPeer b, Wire wire)
    {
        await b.Peer.JoinAsync(await b.Peer.IntroduceAsync(wire.Address));
        await Poll.UntilAsync(async () => (await a.Peer.InspectAsync()).Table.Count == 1, "the first peer knows the second");
        foreach (var (speaker, hearer) in ((NetworkPeer, NetworkPeer)[])[(a, b), (b, a)])
        {
            await (await HyperTokenTopics.StartAsync(speaker.Peer)).PublishAsync("the topic", new byte[1]);
            await speaker.Peer.BroadcastAsync("the type", "the payload"u8.ToArray());
            await Poll.UntilAsync(() => hearer.Received.Contains("the payload"), "the message has arrived");
        }

        return Array.FindAll(["the payload", "the type", "the topic"], wire.HasSeen);
    }

    private static async Task TamperAsync(SslProtocols tls, bool isProxy, Func<byte[], byte[]> change)
    {
        await using var a = await NetworkPeer.StartAsync(tls: tls);
        await using var b = await NetworkPeer.StartAsync();
        await using var bystander = await Neighbour.ConnectAsync(a.Peer, a.Address);
        await using var wire = new Wire(a.Listener.Endpoint) { RefusesTls = isProxy };
        await b.Peer.JoinAsync(await b.Peer.IntroduceAsync(wire.Address));
        var closed = new TaskCompletionSource<PeerId>(TaskCreationOptions.RunContinuationsAsynchronously);
        await a.Peer.SubscribeAsync(peerEvent =>
            _ = peerEvent is MembershipChanged { Change: MembershipChange.LinkClosed } link && closed.TrySetResult(link.Contact.Id));

        wire.ChangeOnce(change);
        await b.BroadcastAsync("intact");

        Assert.Equal(b.Peer.Id, await closed.Task.WaitAsync(Poll.Timeout));
        await Poll.UntilAsync(() => !a.Received.IsEmpty, "the message has come over another link");
        Assert.Equal(["intact"], a.Received);
        Assert.Empty((await a.Peer.InspectAsync()).FrameErrors);
        await bystander.ProbeAsync();
    }
}
