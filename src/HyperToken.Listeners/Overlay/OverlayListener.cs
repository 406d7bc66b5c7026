using System.Net;
using HyperToken.Configuration;
using HyperToken.Listeners;
using HyperToken.Listeners.Overlay;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Relay.Overlay;

/// <summary>
/// Runs a web server at which other peers connect to a peer: with TLS, or by WebSocket at the path <c>/overlay</c>. Monitors and load
/// balancers ask for <c>/health</c> and <c>/ready</c>. An application with its own web server maps <c>/overlay</c> there instead: see
/// <see cref="OverlayRoute"/>.
/// </summary>
public sealed class OverlayListener : IAsyncDisposable
{
    /// <summary>The path at which peers connect.</summary>
    public const string Path = "/overlay";

    private readonly EdgeServer _server;
    private readonly OverlayAcceptor _acceptor;

    private OverlayListener(EdgeServer server, OverlayAcceptor acceptor)
    {
        _server = server;
        _acceptor = acceptor;
    }

    /// <summary>The address and port on which the server listens, including a port that the system has chosen.</summary>
    public IPEndPoint Endpoint => _server.Endpoint;

    /// <summary>Opens the port. It refuses connections until <see cref="Serve"/> names the peer.</summary>
    /// <param name="endpoint">Where to listen. With port 0 the system chooses a free port.</param>
    /// <param name="settings">Limits for the connections; by default those of the peer's configuration.</param>
    /// <exception cref="IOException">The port is in use, or the address does not belong to this machine.</exception>
    public static async Task<OverlayListener> StartAsync(IPEndPoint endpoint, OverlayListenerSettings? settings = null)
    {
        ArgumentNullException.ThrowIfNull(endpoint);
        var acceptor = new OverlayAcceptor(settings);
        var probes = new HealthProbes("peer");
        return new OverlayListener(
            await EdgeServer.StartAsync(endpoint, HandleAsync, acceptor.AcceptTlsAsync, () => FileDescriptorLimit.Warn(acceptor.Peer))
                .ConfigureAwait(false),
            acceptor);

        Task HandleAsync(HttpContext context)
        {
            if (OverlayEndpoint.Matches(context))
                return acceptor.HandleAsync(context);
            if (HealthProbes.Matches(context))
                return probes.HandleAsync(
                    context,
                    acceptor.Peer,
                    acceptor.Peer?.Stopped ?? CancellationToken.None,
                    () => new { status = "healthy", uptime = probes.Uptime });

            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return Task.CompletedTask;
        }
    }

    /// <summary>Accepts connections for this peer from now on.</summary>
    /// <exception cref="ArgumentException">The peer has no key.</exception>
    /// <exception cref="HyperTokenConfigurationException">
    /// Other machines can reach the peer, but it has no network secret, has no list of peers, and is not open.
    /// </exception>
    public void Serve(HyperTokenPeer peer)
    {
        ArgumentNullException.ThrowIfNull(peer);
        Exposure.Check(peer, Endpoint);
        _acceptor.Attach(peer);
    }

    /// <summary>Closes the port and every connection.</summary>
    public ValueTask DisposeAsync() => _server.DisposeAsync();

    /// <summary>Applies new limits to future connections.</summary>
    internal void Reload(OverlayListenerSettings settings) => _acceptor.Reload(settings);
}
