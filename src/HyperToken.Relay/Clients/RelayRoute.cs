using HyperToken.Listeners.Shutdown;
using HyperToken.Relay.Access;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;

namespace HyperToken.Relay.Clients;

/// <summary>Lets clients connect to a relay through a web application.</summary>
public static class RelayRoute
{
    /// <summary>
    /// Accepts the connections of HyperToken's clients at a path. When the application stops, it closes them with 1012, so that the clients
    /// connect again. Web pages find the client module below the path, such as <c>/relay/hypertoken.js</c>, if the path has no parameters.
    /// </summary>
    /// <param name="routes">The application.</param>
    /// <param name="pattern">The path, such as <c>/relay</c>.</param>
    /// <param name="relay">The relay.</param>
    public static IEndpointConventionBuilder MapHyperTokenRelay(this IEndpointRouteBuilder routes, string pattern, ClientRelay relay)
    {
        ArgumentNullException.ThrowIfNull(relay);
        ArgumentNullException.ThrowIfNull(routes);
        RequestDrain.Register(routes.ServiceProvider, relay.Shared.Peer.Extension.System);
        OfferedTokenObserver.Register(routes.ServiceProvider);
        MapFiles(routes, pattern);
        var route = routes.Map(pattern, context => relay.Endpoint.HandleAsync(context, isInline: false));
        route.Finally(endpoint =>
        {
            if (endpoint.Metadata.OfType<IAuthorizeData>().Any())
                AccessRules.ThrowIfOpen(relay.Shared.Peer.Settings);
        });
        return route;
    }

    /// <summary>
    /// Serves the client module below a path. The application's own routes take precedence, so these files never shadow them.
    /// </summary>
    private static void MapFiles(IEndpointRouteBuilder routes, string pattern)
    {
        if (RoutePatternFactory.Parse(pattern).Parameters.Count > 0)
            return;

        foreach (var file in BrowserFile.All)
        {
            routes.MapMethods(pattern.TrimEnd('/') + file.Path, [HttpMethods.Get, HttpMethods.Head], file.ServeAsync)
                .Add(endpoint => ((RouteEndpointBuilder)endpoint).Order = int.MaxValue);
        }
    }
}
