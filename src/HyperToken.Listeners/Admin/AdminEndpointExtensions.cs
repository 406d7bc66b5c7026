using Microsoft.AspNetCore.Routing;

namespace HyperToken.Relay.Admin;

/// <summary>Maps an admin endpoint into a web application.</summary>
public static class AdminEndpointExtensions
{
    /// <summary>
    /// Maps <c>/admin</c> and <c>/metrics</c>. The endpoint's own settings decide who gets an answer, wherever the application listens.
    /// </summary>
    public static IEndpointRouteBuilder MapHyperTokenAdmin(this IEndpointRouteBuilder routes, AdminEndpoint admin)
    {
        ArgumentNullException.ThrowIfNull(routes);
        ArgumentNullException.ThrowIfNull(admin);
        admin.Map(routes);
        return routes;
    }
}
