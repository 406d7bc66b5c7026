using HyperToken.Configuration;
using HyperToken.Listeners.Overlay;
using HyperToken.Listeners.Shutdown;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;

namespace HyperToken.Relay.Overlay;

/// <summary>Lets other peers connect to a peer through a web application.</summary>
public static class OverlayRoute
{
    /// <summary>
    /// Accepts links to a peer at <see cref="OverlayListener.Path"/>. The application must call <c>UseWebSockets</c>. When the application
    /// stops, the peer closes these links gracefully and keeps running.
    /// </summary>
    /// <param name="routes">The application.</param>
    /// <param name="peer">The peer.</param>
    /// <param name="settings">Limits for the connections; by default those of the configuration.</param>
    /// <exception cref="ArgumentException">The peer has no key.</exception>
    /// <exception cref="HyperTokenConfigurationException">
    /// Other machines can reach the peer, but it has no network secret, has no list of peers, and is not open.
    /// </exception>
    public static IEndpointConventionBuilder MapHyperTokenOverlay(
        this IEndpointRouteBuilder routes, HyperTokenPeer peer, OverlayListenerSettings? settings = null)
    {
        ArgumentNullException.ThrowIfNull(peer);
        ArgumentNullException.ThrowIfNull(routes);
        Exposure.Check(peer, listener: null);
        RequestDrain.Register(routes.ServiceProvider, peer.Extension.System);
        var endpoint = new OverlayEndpoint(peer, settings);
        return routes.Map(OverlayListener.Path, endpoint.HandleAsync);
    }
}
