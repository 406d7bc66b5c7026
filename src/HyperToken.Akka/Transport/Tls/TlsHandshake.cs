using System.ComponentModel;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using HyperToken.Configuration;
using HyperToken.Overlay.Identity;
using HyperToken.Transport.ByteStreams;

namespace HyperToken.Transport.Tls;

/// <summary>
/// Opens mutual TLS with the peers' own keys. It accepts any key: the <see cref="PeerAuthentication"/> that follows decides whether to
/// admit the peer.
/// </summary>
internal sealed class TlsHandshake(KeyPair keys, LinkSettings settings)
{
    /// <summary>The ALPN name by which a listener distinguishes peers from browsers.</summary>
    public static readonly SslApplicationProtocol Protocol = new("hypertoken/1");

    /// <summary>This peer's certificate. Dispose it when the peer has stopped.</summary>
    public OwnCertificate Certificate { get; } = new(() => PeerCertificate.Create(keys));

    /// <summary>Opens TLS on a TCP connection, which it owns from now on.</summary>
    /// <exception cref="AuthenticationException">The other side does not speak this TLS, or has closed the connection.</exception>
    /// <exception cref="OperationCanceledException">The other side took too long.</exception>
    public Task<TlsByteStream> OpenAsync(Stream connection, string remoteName, bool isDialler, CancellationToken cancellation) =>
        OpenAsync(connection, inner: null, remoteName, isDialler, cancellation);

    /// <summary>Opens TLS inside another stream.</summary>
    public Task<TlsByteStream> OpenAsync(IByteStream inner, bool isDialler, CancellationToken cancellation) =>
        OpenAsync(
            new PipeStream(inner.Input, inner.Output, () => inner.Close(LinkCloseReason.Gone)),
            inner,
            inner.RemoteName,
            isDialler,
            cancellation);

    /// <summary>Keeps an untrusted certificate from causing downloads of its issuers or of revocation lists.</summary>
    private static X509ChainPolicy Offline() =>
        new()
        {
            DisableCertificateDownloads = true,
            RevocationMode = X509RevocationMode.NoCheck,
            TrustMode = X509ChainTrustMode.CustomRootTrust,
        };

    private static bool HasCertificate(object stream, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors) =>
        certificate is not null;

    /// <summary>Checks the cipher suite after the handshake, because Windows does not let a program choose its cipher suites.</summary>
    private static bool IsStrong(SslStream tls) => tls.SslProtocol >= SslProtocols.Tls13 || tls.NegotiatedCipherSuite
        is TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256
        or TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384
        or TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256;

    private async Task<TlsByteStream> OpenAsync(
        Stream connection, IByteStream? inner, string remoteName, bool isDialler, CancellationToken cancellation)
    {
        var tls = new SslStream(connection);
        try
        {
            await (isDialler
                ? tls.AuthenticateAsClientAsync(ClientOptions(), cancellation)
                : tls.AuthenticateAsServerAsync(ServerOptions(), cancellation)).ConfigureAwait(false);
            if (tls.NegotiatedApplicationProtocol != Protocol || tls.RemoteCertificate is not X509Certificate2 certificate)
                throw new AuthenticationException("The other side is not a peer.");
            if (!IsStrong(tls))
                throw new AuthenticationException($"The other side has chosen {tls.NegotiatedCipherSuite}, which lacks ECDHE or AEAD.");

            return new TlsByteStream(tls, PeerCertificate.IdOf(certificate), inner, remoteName, settings.PipeBytes);
        }
        catch (Exception failure)
        {
            await tls.DisposeAsync().ConfigureAwait(false);
            if (failure is IOException or InvalidOperationException or Win32Exception || KeyImport.IsInvalidKey(failure))
                throw new AuthenticationException(failure.Message, failure);

            throw;
        }
    }

    // Session resumption is off, because a resumed session exchanges no certificates.
    private SslClientAuthenticationOptions ClientOptions() => new()
    {
        TargetHost = "", // A peer is identified by its key, so no server name is sent.
        ApplicationProtocols = [Protocol],
        EnabledSslProtocols = settings.TlsVersions,
        ClientCertificateContext = Certificate.Get(),
        CertificateChainPolicy = Offline(),
        RemoteCertificateValidationCallback = HasCertificate,
        AllowTlsResume = false,
        AllowRenegotiation = false,
    };

    private SslServerAuthenticationOptions ServerOptions() => new()
    {
        ApplicationProtocols = [Protocol],
        EnabledSslProtocols = settings.TlsVersions,
        ServerCertificateContext = Certificate.Get(),
        ClientCertificateRequired = true,
        CertificateChainPolicy = Offline(),
        RemoteCertificateValidationCallback = HasCertificate,
        AllowTlsResume = false,
        AllowRenegotiation = false,
    };
}
