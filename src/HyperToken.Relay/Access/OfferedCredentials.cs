using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace HyperToken.Relay.Access;

/// <summary>
/// Reads the token and the session secret that a page offers as subprotocols. Proxies log URLs, and <c>Sec-WebSocket-Protocol</c> is the
/// only header that a page can set for a WebSocket.
/// </summary>
internal static class OfferedCredentials
{
    public static string? TokenOf(HttpRequest request) => Find(request, "hypertoken-token.");

    /// <summary>A page that offers its secrets has <c>hypertoken-session</c> in its URL only for load balancers.</summary>
    public static string? SessionSecretOf(HttpRequest request) => request.Query["hypertoken-offers"] == "1"
        ? Find(request, "hypertoken-session.")
        : request.Query["hypertoken-session"].FirstOrDefault();

    /// <summary>Puts an offered token where applications read a WebSocket's token.</summary>
    public static void ShowTokenInQuery(HttpContext http)
    {
        if (TokenOf(http.Request) is { } token)
            ShowInQuery(http, token);
    }

    /// <summary>Changes only the parsed query, because the query string is logged.</summary>
    public static void ShowInQuery(HttpContext http, string token)
    {
        var query = new Dictionary<string, StringValues>(http.Request.Query, StringComparer.OrdinalIgnoreCase) { ["token"] = token };
        http.Features.Set<IQueryFeature>(new QueryFeature(new QueryCollection(query)));
    }

    private static string? Find(HttpRequest request, string prefix)
    {
        var offer = request.Headers.GetCommaSeparatedValues(HeaderNames.SecWebSocketProtocol)
            .FirstOrDefault(protocol => protocol.StartsWith(prefix, StringComparison.Ordinal));
        return offer is null ? null : Uri.UnescapeDataString(offer[prefix.Length..]);
    }
}
