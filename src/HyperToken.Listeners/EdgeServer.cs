using System.Net;
using HyperToken.Listeners.Overlay;
using HyperToken.Listeners.Shutdown;
using HyperToken.Listeners.Tls;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace HyperToken.Listeners;

/// <summary>Serves HTTP, WebSockets and peers' TLS connections on one port. A single delegate handles all requests.</summary>
internal sealed class EdgeServer : IAsyncDisposable
{
    /// <summary>The length of a client's token that a request has room for.</summary>
    public const int MaxTokenLength = 32 << 10;

    private static readonly TimeSpan HeadersTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Kestrel's own limit for the handshake of HTTPS.</summary>
    private static readonly TimeSpan HttpsTimeout = TimeSpan.FromSeconds(10);
    private readonly WebApplication _server;

    private EdgeServer(WebApplication server, IPEndPoint endpoint)
    {
        _server = server;
        Endpoint = endpoint;
    }

    /// <summary>The address and port on which the server listens, including a port that the system has chosen.</summary>
    public IPEndPoint Endpoint { get; }

    /// <summary>Opens the port.</summary>
    /// <param name="endpoint">Where to listen. With port 0 the system chooses a free port.</param>
    /// <param name="handler">Handles every request.</param>
    /// <param name="peerHandler">Accepts the connections of peers that begin with their own TLS.</param>
    /// <param name="onRejected">Called for every connection that is closed because of the <see cref="FileDescriptorLimit"/>.</param>
    /// <param name="certificate">The certificate for HTTPS; null for HTTP.</param>
    /// <exception cref="IOException">The port is in use, or the address does not belong to this machine.</exception>
    public static async Task<EdgeServer> StartAsync(
        IPEndPoint endpoint, RequestDelegate handler, ConnectionDelegate peerHandler, Action onRejected,
        CertificateFiles? certificate = null)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.Configure<HostOptions>(options => options.ShutdownTimeout = StopTimeout);
        builder.Services.AddSingleton<IHostLifetime, NoLifetime>();
        builder.WebHost.UseKestrelCore().UseSockets(sockets => sockets.UnsafePreferInlineScheduling = true);
        builder.Services.RemoveAll<IConnectionListenerFactory>().AddSingleton<IConnectionListenerFactory>(
            services => new FileDescriptorLimitTransport(ActivatorUtilities.CreateInstance<SocketTransportFactory>(services), onRejected));
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.RequestHeadersTimeout = HeadersTimeout;

            // A token comes in a header or in the URL. A longer one than allowed should reach the relay too, which names the cause.
            kestrel.Limits.MaxRequestLineSize = kestrel.Limits.MaxRequestHeadersTotalSize = 2 * MaxTokenLength;
            kestrel.Listen(endpoint, listen =>
            {
                listen.Protocols = HttpProtocols.Http1;

                // The filter reads the first bytes before Kestrel does, so it applies the time-out that Kestrel would apply to them.
                listen.Use(web =>
                    new PeerTlsFilter(peerHandler, web, certificate is null ? kestrel.Limits.KeepAliveTimeout : HttpsTimeout)
                        .OnConnectionAsync);
                if (certificate is not null)
                    listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = _ => ValueTask.FromResult(certificate.TlsOptions) });
            });
        });

        var server = builder.Build();
        server.UseWebSockets();
        server.Run(handler);
        try
        {
            await server.StartAsync().ConfigureAwait(false);
        }
        catch
        {
            await server.DisposeAsync().ConfigureAwait(false);
            throw;
        }

        return new EdgeServer(server, new IPEndPoint(endpoint.Address, new Uri(server.Urls.First()).Port));
    }

    /// <summary>Closes the port and every connection.</summary>
    public ValueTask DisposeAsync() => _server.DisposeAsync();
}
