using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Overlay;
using HyperToken.Transport;
using HyperToken.Transport.Tls;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;

namespace HyperToken.Relay.Tests.Overlay;

/// <summary>The servers that offer TLS to peers, and the certificates and connections that they must handle.</summary>
public sealed class TlsPortTests
{
    [Fact]
    public async Task A_relay_with_HTTPS_should_take_the_TLS_of_peers_at_the_same_port()
    {
        using var certificate = new TestCertificate();
        await using var server = await RelayServer.StartAsync(new IPEndPoint(IPAddress.Loopback, 0), certificate.Files);
        await using var relay = await NetworkPeer.StartAsync("hypertoken.open = on");
        await using var peer = await NetworkPeer.StartAsync();
        await server.ServeAsync(relay.Peer);

        await peer.Peer.JoinAsync(await peer.Peer.IntroduceAsync($"{server.Endpoint}"));
        Assert.StartsWith("tcp tls1.", Assert.Single(await peer.CarriersAsync()));
    }

    [Fact]
    public async Task The_server_of_an_application_should_carry_TLS_inside_a_WebSocket()
    {
        await using var service = await NetworkPeer.StartAsync();
        await using var peer = await NetworkPeer.StartAsync();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        await using var application = builder.Build();
        application.UseWebSockets();
        application.MapHyperTokenOverlay(service.Peer);
        await application.StartAsync();

        await peer.Peer.JoinAsync(await peer.Peer.IntroduceAsync(new Uri(application.Urls.First()).Authority));
        Assert.StartsWith("webSocket tls1.", Assert.Single(await peer.CarriersAsync()));
    }

    [Fact]
    public async Task TLS_should_vouch_for_a_neighbour_but_not_make_it_a_member()
    {
        await using var peer = await NetworkPeer.StartAsync();
        using var keys = KeyPair.Generate();
        var stream = Assert.IsType<TlsByteStream>(await Neighbour.DialAsync(peer.Peer, peer.Address, keys));
        stream.Close(LinkCloseReason.Gone);

        Assert.Equal((peer.Peer.Id, LinkTrust.Authenticated), (stream.Remote, stream.Trust));
    }

    [Fact]
    public async Task A_link_whose_other_side_stays_silent_should_be_closed()
    {
        await using var peer = await NetworkPeer.StartAsync("hypertoken.link.keep-alive = 1 s");
        using var keys = KeyPair.Generate();
        await using var silent = await Neighbour.ConnectAsync(peer.Peer, peer.Address, keys);

        Assert.Equal(LinkCloseReason.Gone, (await silent.ReadToEndAsync()).Reason);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_certificate_should_cause_no_request_to_the_address_of_its_issuer(bool isDialled)
    {
        await using var peer = await NetworkPeer.StartAsync();
        using var issuer = new TcpListener(IPAddress.Loopback, 0);
        using var own = new TcpListener(IPAddress.Loopback, 0);
        issuer.Start();
        own.Start();
        var certificate = CertificateOfIssuerAt($"http://{issuer.LocalEndpoint}/issuer");
        if (isDialled)
            _ = peer.Peer.IntroduceAsync($"{own.LocalEndpoint}");

        using var connection = isDialled ? await own.AcceptTcpClientAsync() : new TcpClient("127.0.0.1", peer.Listener.Endpoint.Port);
        await using var stream = new SslStream(connection.GetStream(), leaveInnerStreamOpen: false, IsOfPeer(peer));
        await (isDialled
            ? stream.AuthenticateAsServerAsync(new SslServerAuthenticationOptions
            {
                ServerCertificateContext = certificate,
                ClientCertificateRequired = true,
                ApplicationProtocols = [TlsHandshake.Protocol],
            })
            : stream.AuthenticateAsClientAsync(Options(certificate)));

        // The peer sends its challenge when it has dealt with the certificate.
        Assert.Equal(1, await stream.ReadAsync(new byte[1]).AsTask().WaitAsync(Poll.Timeout));
        Assert.False(issuer.Pending());
    }

    [LinuxFact]
    [System.Runtime.Versioning.SupportedOSPlatform("linux")]
    public async Task A_cipher_suite_without_AEAD_should_be_refused()
    {
        await using var peer = await NetworkPeer.StartAsync();
        using var keys = KeyPair.Generate();
        using var connection = new TcpClient("127.0.0.1", peer.Listener.Endpoint.Port);
        await using var stream = new SslStream(connection.GetStream(), leaveInnerStreamOpen: false, IsOfPeer(peer));
        var options = Options(PeerCertificate.Create(keys));
        options.EnabledSslProtocols = SslProtocols.Tls12;
        options.CipherSuitesPolicy = new CipherSuitesPolicy([TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256]);
        await stream.AuthenticateAsClientAsync(options);

        Assert.Equal(0, await stream.ReadAsync(new byte[1]).AsTask().WaitAsync(Poll.Timeout));
    }

    [Fact]
    public async Task A_hello_that_comes_byte_by_byte_should_be_recognised()
    {
        await using var a = await NetworkPeer.StartAsync();
        using var keys = KeyPair.Generate();
        using var connection = new TcpClient("127.0.0.1", a.Listener.Endpoint.Port) { NoDelay = true };

        var stream = await new TlsHandshake(keys, a.Peer.Settings.Link)
            .OpenAsync(new Trickle(connection.Client), "a", isDialler: true, default)
            .WaitAsync(Poll.Timeout);
        stream.Close(LinkCloseReason.Gone);
        Assert.Equal(a.Peer.Id, stream.Remote);
    }

    private static RemoteCertificateValidationCallback IsOfPeer(NetworkPeer peer) =>
        (_, certificate, _, _) => certificate is X509Certificate2 shown && PeerCertificate.IdOf(shown) == peer.Peer.Id;

    private static SslClientAuthenticationOptions Options(SslStreamCertificateContext certificate) =>
        new() { TargetHost = "", ClientCertificateContext = certificate, ApplicationProtocols = [TlsHandshake.Protocol] };

    private static SslStreamCertificateContext CertificateOfIssuerAt(string url)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var issuersKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=stranger", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509AuthorityInformationAccessExtension(ocspUris: [url], caIssuersUris: [url]));
        request.CertificateExtensions.Add(CertificateRevocationListBuilder.BuildCrlDistributionPointExtension([url]));
        using var signed = request.Create(
            new X500DistinguishedName("CN=issuer"),
            X509SignatureGenerator.CreateForECDsa(issuersKey),
            DateTimeOffset.UtcNow.AddDays(-1),
            DateTimeOffset.UtcNow.AddDays(1),
            [1]);
        return SslStreamCertificateContext.Create(
            PeerCertificate.MakeUsableForTls(signed.CopyWithPrivateKey(key)), additionalCertificates: null, offline: true);
    }

    private sealed class Trickle(Socket socket) : NetworkStream(socket)
    {
        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            for (var i = 0; i < buffer.Length; i++)
                await base.WriteAsync(buffer.Slice(i, 1), cancellationToken);
        }
    }
}
