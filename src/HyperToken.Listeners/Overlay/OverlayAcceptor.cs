using HyperToken.Relay.Overlay;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Listeners.Overlay;

/// <summary>Accepts connections for a peer that starts after the server, because the peer's address includes the bound port.</summary>
internal sealed class OverlayAcceptor
{
    private readonly OverlayListenerSettings? _settings;
    private volatile OverlayEndpoint? _endpoint;

    public OverlayAcceptor(OverlayListenerSettings? settings) => _settings = settings;

    /// <summary>The peer; null until it has started.</summary>
    public HyperTokenPeer? Peer { get; private set; }

    public void Attach(HyperTokenPeer peer)
    {
        _endpoint = new OverlayEndpoint(peer, _settings);
        Peer = peer;
    }

    public void Reload(OverlayListenerSettings settings) => _endpoint?.Settings = settings;

    public Task AcceptTlsAsync(ConnectionContext connection) => _endpoint?.AcceptTlsAsync(connection) ?? Task.CompletedTask;

    public Task HandleAsync(HttpContext context)
    {
        if (_endpoint is { } endpoint)
            return endpoint.HandleAsync(context);

        context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        return Task.CompletedTask;
    }
}
