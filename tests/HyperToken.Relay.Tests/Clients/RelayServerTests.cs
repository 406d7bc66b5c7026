using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Akka.Actor;
using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Relaying;
using HyperToken.Peers;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Tests.Overlay;
using HyperToken.Relay.Tests.Protocol;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;

namespace HyperToken.Relay.Tests.Clients;

/// <summary>Clients of one relay, over sockets.</summary>
public sealed class RelayServerTests
{
    [Fact]
    public async Task A_hundred_clients_should_hear_each_other_in_both_formats()
    {
        await using var relay = await TestRelay.StartAsync(
            TestRelay.Relaxed with { Relay = new RelaySettings { Codec = MessageFormat.Binary } });
        var clients = new List<RawClient>();
        for (var i = 0; i < 100; i++)
            clients.Add(await relay.ConnectAsync());

        // {type: "a"} in MessagePack, after a flags byte: every other client speaks it from now on, and is spoken to in it.
        byte[] binary = [0x00, 0x81, 0xa4, .. "type"u8, 0xa1, (byte)'a'];
        for (var i = 0; i < clients.Count; i++)
            await (i % 2 == 0 ? clients[i].SendAsync("{\"type\":\"a\"}") : clients[i].SendAsync(Opcode.Binary, binary));

        await Task.WhenAll(clients.Select(async client =>
        {
            var senders = new HashSet<string>();
            while (senders.Count < 99)
            {
                var text = Encoding.Latin1.GetString((await client.ReadAsync()).Content);
                if (text.Contains("fromPeerId", StringComparison.Ordinal))
                    Assert.True(senders.Add(text[text.LastIndexOf("peer-", StringComparison.Ordinal)..][..30]));
            }

            Assert.DoesNotContain(client.Id, senders);
        }));
        clients.ForEach(client => client.Dispose());
        await Poll.UntilAsync(() => relay.Relay.Clients == 0, "all have left");
    }

    [Fact]
    public async Task The_content_of_ping_and_close_frames_should_be_echoed()
    {
        await using var relay = await TestRelay.StartAsync();
        using var client = await relay.ConnectAsync();
        await client.SendAsync(Opcode.Ping, "are you there"u8.ToArray());
        Assert.Equal(
            (Opcode.Pong, "are you there"),
            await client.ReadAsync() is var (opcode, content) ? (opcode, Encoding.UTF8.GetString(content)) : default);

        using var frozen = new FrozenClock(relay.Relay);
        await client.SendAsync(Opcode.Close, [0x0f, 0xa0, .. "done"u8]);
        Assert.Equal((4000, "done"), await client.ReadCloseAsync());
        await Poll.UntilAsync(() => relay.Counters.ClosedCount(CloseReason.Client) == 1, "the reason is counted");
    }

    [Fact]
    public async Task A_client_that_violates_the_WebSocket_protocol_should_be_closed_with_1002()
    {
        await using var relay = await TestRelay.StartAsync();
        using var client = await relay.ConnectAsync();
        await client.SendAsync((Opcode)7, [1, 2, 3]);
        var (opcode, content) = await client.ReadAsync();
        Assert.Equal((Opcode.Close, 0x03, 0xea), (opcode, content[0], content[1]));
        await Poll.UntilAsync(() => relay.Counters.ClosedCount(CloseReason.ProtocolViolation) == 1, "the reason is counted");
    }

    [Theory]
    [InlineData((int)Opcode.Text, new byte[] { 0x22, 0xff, 0x22 }, 1007)]
    [InlineData((int)Opcode.Close, new byte[] { 0x03 }, 1002)]
    [InlineData((int)Opcode.Close, new byte[] { 0x03, 0xed }, 1002)]
    [InlineData((int)Opcode.Close, new byte[] { 0x03, 0xe8, 0xff, 0xfe }, 1002)]
    public async Task A_client_that_sends_an_invalid_frame_should_get_a_close_frame(int opcode, byte[] content, int status)
    {
        await using var relay = await TestRelay.StartAsync();
        using var client = await relay.ConnectAsync();
        using var frozen = new FrozenClock(relay.Relay);
        await client.SendAsync((Opcode)opcode, content);
        Assert.Equal(status, (await client.ReadCloseAsync()).Status);
    }

    [Fact]
    public async Task A_document_of_ten_megabytes_should_reach_the_clients_of_all_relays()
    {
        await using var relay = await TestRelay.StartAsync(TestRelay.Relaxed);
        await using var other = await TestRelay.StartAsync(TestRelay.Relaxed, seed: relay);
        await Poll.UntilAsync(() => relay.Relay.Report.Relays == 1 && other.Relay.Report.Relays == 1, "the relays know each other");
        using var near = await ProtocolClient.ConnectAsync(new Uri($"ws://{relay.Endpoint}"));
        using var far = await ProtocolClient.ConnectAsync(new Uri($"ws://{other.Endpoint}"));
        await near.NextAsync();
        using var sender = await ProtocolClient.ConnectAsync(new Uri($"ws://{relay.Endpoint}"));
        await near.NextAsync();
        await far.NextAsync();
        await far.NextAsync();

        var document = new string('x', 10 << 20);
        await sender.SendAsync($$"""{"type":"document","payload":"{{document}}"}""");

        var expected = $$"""{"type":"document","payload":"{{document}}","fromPeerId":"{{sender.Id}}"}""";
        Assert.Equal(expected, await near.NextAsync());
        Assert.Equal(expected, await far.NextAsync());
    }

    [Fact]
    public async Task A_document_too_long_for_other_relays_should_reach_local_clients_and_the_sender_be_notified()
    {
        const string config = "hypertoken.broadcast.max-payload = 1 MiB";
        await using var relay = await TestRelay.StartAsync(config: config);
        await using var other = await TestRelay.StartAsync(seed: relay, config: config);
        using var sender = await ProtocolClient.ConnectAsync(new Uri($"ws://{relay.Endpoint}"));
        using var receiver = await ProtocolClient.ConnectAsync(new Uri($"ws://{relay.Endpoint}"));
        await Poll.UntilAsync(() => relay.Relay.Report.Relays == 1, "the relays know each other");
        await sender.NextAsync();
        await receiver.NextAsync();

        var document = new string('x', 1 << 20);
        await sender.SendAsync($$"""{"type":"document","payload":"{{document}}"}""");

        Assert.Equal($$"""{"type":"document","payload":"{{document}}","fromPeerId":"{{sender.Id}}"}""", await receiver.NextAsync());
        Assert.Contains("too long for clients of other relays", await sender.NextAsync(), StringComparison.Ordinal);
        await Poll.UntilAsync(() => relay.Relay.Report.Counters.TooLong == 1, "it is counted");
    }

    [Fact]
    public async Task The_first_subprotocol_that_a_client_offers_should_be_answered()
    {
        await using var relay = await TestRelay.StartAsync();
        using var client = new ClientWebSocket();
        client.Options.AddSubProtocol("anything");
        client.Options.AddSubProtocol("else");
        await client.ConnectAsync(new Uri($"ws://{relay.Endpoint}"), default).WaitAsync(Poll.Timeout);
        Assert.Equal("anything", client.SubProtocol);
    }

    [Fact]
    public async Task A_client_whose_connection_broke_should_come_back_as_the_same_and_find_other_relays()
    {
        await using var relay = await TestRelay.StartAsync();
        await using var other = await TestRelay.StartAsync(seed: relay);
        await Poll.UntilAsync(() => relay.Relay.Report.Relays == 1, "the relays know each other");
        var address = new Uri($"ws://{relay.Endpoint}/?hypertoken-session=a-long-secret-of-its-own");
        using var witness = await ProtocolClient.ConnectAsync(new Uri($"ws://{relay.Endpoint}"));
        string id;
        using (var before = await ProtocolClient.ConnectAsync(address))
        {
            id = before.Id;
            Assert.Equal($"ws://{other.Endpoint}", Assert.Single(before.Welcome.GetProperty("relays").EnumerateArray()).GetString());
        }

        using var after = await ProtocolClient.ConnectAsync(address);
        Assert.Equal(id, after.Id);
        Assert.Equal($"{{\"type\":\"peer:joined\",\"peerId\":\"{id}\"}}", await witness.NextAsync());
        await after.LeaveAsync();
        Assert.Equal($"{{\"type\":\"peer:left\",\"peerId\":\"{id}\"}}", await witness.NextAsync());
    }

    [Fact]
    public async Task A_relay_that_stops_should_tell_its_clients_and_leave_nothing_open()
    {
        var relay = await TestRelay.StartAsync();
        using var polite = await relay.ConnectAsync();
        using var rude = await relay.ConnectAsync();
        using var frozen = new FrozenClock(relay.Relay);
        var stopping = relay.DisposeAsync().AsTask();
        Assert.Equal((1012, "Relay is stopping"), await polite.ReadCloseAsync());
        frozen.Dispose();
        await stopping.WaitAsync(Poll.Timeout);
        await Assert.ThrowsAsync<SocketException>(() => RawClient.OpenAsync(relay.Endpoint));
    }

    [Fact]
    public async Task A_relay_that_crashes_should_have_its_clients_forgotten_by_the_others_and_then_begin_anew()
    {
        await using var relay = await TestRelay.StartAsync();
        await using var other = await TestRelay.StartAsync(seed: relay);
        using var witness = await other.ConnectAsync();
        using var before = await relay.ConnectAsync();
        await witness.ReadUntilAsync($"{{\"type\":\"peer:joined\",\"peerId\":\"{before.Id}\"}}");

        relay.Relay.Actor.Tell(new RelayMessages.Connected(null!), ActorRefs.NoSender);

        await witness.ReadUntilAsync($"{{\"type\":\"peer:left\",\"peerId\":\"{before.Id}\"}}");
        using var after = await relay.ConnectAsync();
        await witness.ReadUntilAsync($"{{\"type\":\"peer:joined\",\"peerId\":\"{after.Id}\"}}");
        await after.SendAsync($"{{\"targetPeerId\":\"{witness.Id}\"}}");
        await witness.ReadUntilAsync($"{{\"targetPeerId\":\"{witness.Id}\",\"fromPeerId\":\"{after.Id}\"}}");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_compressed_message_of_2_MiB_should_reach_the_clients_of_other_relays(bool isForOne)
    {
        await using var relay = await TestRelay.StartAsync(TestRelay.Relaxed);
        await using var other = await TestRelay.StartAsync(TestRelay.Relaxed, seed: relay);
        using var receiver = await other.ConnectAsync();
        using var sender = await relay.ConnectAsync();
        await sender.ReadUntilAsync(receiver.Id);
        var text = new string('x', 2 << 20);
        byte[] message =
        [
            0, 0x82, .. Binary.Text(isForOne ? "targetPeerId" : "type"), .. Binary.Text(receiver.Id),
            .. Binary.Text("payload"), 0xdb, 0, 0x20, 0, 0, .. Encoding.ASCII.GetBytes(text),
        ];

        await sender.SendAsync(Opcode.Binary, Binary.Compress(message));

        await receiver.ReadUntilAsync(text);
    }

    [Fact]
    public async Task Clients_that_break_while_they_are_written_to_should_disturb_nobody()
    {
        await using var relay = await TestRelay.StartAsync(TestRelay.Relaxed);
        using var steady = await relay.ConnectAsync();
        using var talker = await relay.ConnectAsync();
        for (var i = 0; i < 200; i++)
        {
            using (await relay.ConnectAsync())
                await talker.SendAsync("{\"type\":\"hello\"}");
        }

        await talker.SendAsync("{\"type\":\"last\"}");
        await steady.ReadUntilAsync("last");
    }

    [Fact]
    public async Task A_relay_that_has_stopped_should_not_say_that_it_is_ready()
    {
        await using var relay = await TestRelay.StartAsync();
        using var http = new HttpClient { BaseAddress = new Uri($"http://{relay.Endpoint}") };
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("/ready")).StatusCode);

        await relay.Peer.KillAsync();
        await Poll.UntilAsync(async () => (await http.GetAsync("/ready")).StatusCode == HttpStatusCode.ServiceUnavailable, "it says so");
        Assert.Equal("The relay has stopped.", await (await http.GetAsync("/health")).Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_relay_that_has_stopped_should_refuse_clients_so_that_a_load_balancer_tries_the_next()
    {
        await using var relay = await TestRelay.StartAsync();
        await relay.Relay.DisposeAsync();
        await Poll.UntilAsync(() => relay.Relay.Stopped.IsCancellationRequested, "it has stopped");

        using var late = await relay.ConnectAsync();

        Assert.Equal("HTTP/1.1 503 Service Unavailable", late.Status);
    }

    [Fact]
    public async Task A_relay_that_crashes_should_let_its_clients_go_and_take_them_again()
    {
        await using var relay = await TestRelay.StartAsync();
        using var before = await relay.ConnectAsync();
        relay.Relay.Actor.Tell(new RelayMessages.Connected(null!), ActorRefs.NoSender);
        await Poll.UntilAsync(() => relay.Relay.Clients == 0, "its client is gone");

        using var after = await relay.ConnectAsync();
        using var other = await relay.ConnectAsync();
        await other.SendAsync("{\"type\":\"again\"}");
        await after.ReadUntilAsync("again");
    }

    [Fact]
    public async Task Peers_that_are_no_relays_should_hear_clients_and_not_what_relays_say_to_each_other()
    {
        await using var relay = await TestRelay.StartAsync();
        await using var peer = await NetworkPeer.StartAsync();
        var heard = new System.Collections.Concurrent.ConcurrentQueue<MessageReceived>();
        await peer.Peer.SubscribeAsync(peerEvent =>
            (peerEvent as MessageReceived is { } message ? heard : []).Enqueue((peerEvent as MessageReceived)!));
        await peer.Peer.JoinAsync(await peer.Peer.IntroduceAsync(relay.Peer.Contact.Address));
        using var client = await relay.ConnectAsync();
        await client.SendAsync("{\"type\":\"chat\",\"payload\":1}");
        await Poll.UntilAsync(() => heard.Any(message => message.Body.Type == "chat"), "the peer hears the client");

        Assert.Equal(client.Id, Assert.Single(heard).Body.ClientId);
        await peer.Peer.BroadcastAsync("from a peer", "{\"type\":\"x\",\"payload\":2}"u8.ToArray());
        await client.ReadUntilAsync(peer.Peer.Id.ToString());
    }

    [Fact]
    public async Task A_relay_should_say_what_it_has_counted()
    {
        await using var relay = await TestRelay.StartAsync();
        using var client = await relay.ConnectAsync();
        await client.SendAsync("{\"type\":\"chat\"}");
        await Poll.UntilAsync(() => relay.Relay.Report.Counters.Broadcasts == 1, "the message is counted");

        var view = (RelayView)await new RelayQuery(relay.Relay).AnswerAsync("", default);
        Assert.Equal((relay.Peer.Id.ToString(), 1, 0, 0), (view.Id, view.Clients, view.Relays, view.RemoteClients));
        Assert.Equal(
            (1, 1, 0), (view.Counters["clientConnected"], view.Counters["messageBroadcasts"], view.Counters["clientClosedTooSlow"]));
    }

    [Fact]
    public async Task Clients_should_connect_by_TLS_where_there_is_a_certificate()
    {
        var folder = Directory.CreateTempSubdirectory("hypertoken-");
        try
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var request = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256);
            using var made = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
            using var renewed = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(2));
            var files = new ServerCertificate(Path.Combine(folder.FullName, "cert.pem"), Path.Combine(folder.FullName, "key.pem"));
            await File.WriteAllTextAsync(files.Path, made.ExportCertificatePem());
            await File.WriteAllTextAsync(files.KeyPath!, key.ExportPkcs8PrivateKeyPem());

            await using var relay = await TestRelay.StartAsync(certificate: files);
            using var client = await ConnectAsync(
                new Uri($"wss://{relay.Endpoint}"), certificate => certificate?.GetCertHashString() == made.GetCertHashString());
            Assert.StartsWith("{\"type\":\"welcome\"", await ReadAsync(client));

            // The relay ignores a truncated certificate, and keeps serving the old one.
            await File.WriteAllTextAsync(files.Path, renewed.ExportCertificatePem()[..100]);
            (await ConnectAsync(
                new Uri($"wss://{relay.Endpoint}"), certificate => certificate?.GetCertHashString() == made.GetCertHashString())).Dispose();
            await File.WriteAllTextAsync(files.Path, renewed.ExportCertificatePem());
            await Poll.UntilAsync(async () => await ServedAsync(relay) == renewed.GetCertHashString(), "the renewed certificate is served");
            await client.SendAsync("{}"u8.ToArray(), WebSocketMessageType.Text, endOfMessage: true, default);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Theory]
    [InlineData(HttpProtocols.Http1)]
    [InlineData(HttpProtocols.Http2)]
    public async Task An_application_should_have_a_relay_in_its_own_web_server(HttpProtocols protocol)
    {
        await using var peer = await NetworkPeer.StartAsync();
        await using var relay = await ClientRelay.StartAsync(peer.Peer);
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.Protocols = protocol));
        await using var application = builder.Build();
        application.MapHyperTokenRelay("/chat", relay);
        await application.StartAsync();
        var address = new UriBuilder(application.Urls.First()) { Scheme = "ws", Path = "/chat" }.Uri;

        using var first = await ConnectAsync(address, protocol: protocol);
        using var second = await ConnectAsync(address, protocol: protocol);

        // The handshake ends before the relay knows the client. A client receives messages only after its welcome.
        Assert.StartsWith("{\"type\":\"welcome\"", await ReadAsync(second));
        await first.SendAsync("{\"type\":\"hello\"}"u8.ToArray(), WebSocketMessageType.Text, endOfMessage: true, default);
        while (!(await ReadAsync(second)).Contains("hello", StringComparison.Ordinal))
        {
            // Skip the notice of the first client.
        }

        await first.CloseAsync(WebSocketCloseStatus.NormalClosure, "bye", default).WaitAsync(Poll.Timeout);
        Assert.Equal("bye", first.CloseStatusDescription);
    }

    private static async Task<string> ServedAsync(TestRelay relay)
    {
        var served = "";
        (await ConnectAsync(
            new Uri($"wss://{relay.Endpoint}"), certificate => (served = certificate!.GetCertHashString()).Length > 0)).Dispose();
        return served;
    }

    private static async Task<ClientWebSocket> ConnectAsync(
        Uri address, Func<X509Certificate?, bool>? trusts = null, HttpProtocols protocol = HttpProtocols.Http1)
    {
        var client = new ClientWebSocket();
        if (trusts is not null)
            client.Options.RemoteCertificateValidationCallback = (_, certificate, _, _) => trusts(certificate);

        if (protocol == HttpProtocols.Http2)
            (client.Options.HttpVersion, client.Options.HttpVersionPolicy) = (HttpVersion.Version20, HttpVersionPolicy.RequestVersionExact);

        using var invoker = protocol == HttpProtocols.Http2
            ? new HttpMessageInvoker(new SocketsHttpHandler(), disposeHandler: false)
            : null;
        await client.ConnectAsync(address, invoker, default).WaitAsync(Poll.Timeout);
        return client;
    }

    private static async Task<string> ReadAsync(ClientWebSocket client)
    {
        var buffer = new byte[4096];
        var received = await client.ReceiveAsync(buffer, default).WaitAsync(Poll.Timeout);
        return Encoding.UTF8.GetString(buffer, 0, received.Count);
    }
}
