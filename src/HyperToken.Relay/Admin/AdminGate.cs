using System.Net;
using HyperToken.Relay.Access;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Relay.Admin;

/// <summary>
/// Decides who may use the admin endpoint. Without a token only programs of this machine may, and no web page in its browsers: a page could reach the
/// endpoint at loopback, or under a name of its own that points there.
/// </summary>
internal sealed class AdminGate
{
    private static readonly string[] LocalHosts = ["localhost", "127.0.0.1", "[::1]"];
    private readonly bool _isLoopback;
    private readonly AccessToken? _token;

    public AdminGate(AdminSettings settings)
    {
        _isLoopback = settings.IsLoopback;
        _token = AccessToken.Of(settings.Token, settings.OtherTokens);
    }

    /// <summary>Returns why a request is refused, or null if it is allowed.</summary>
    public AdminRefusal? Refuse(HttpContext http) => RefusePlace(http)
        ?? (_token?.IsInHeaderOf(http.Request) == false ? new AdminRefusal(StatusCodes.Status401Unauthorized, "a token is required, as 'Authorization: Bearer TOKEN'") : null);

    /// <summary>Returns why nothing is sent to where a request comes from, not even what everybody may know; null if it is allowed.</summary>
    public AdminRefusal? RefusePlace(HttpContext http)
    {
        var request = http.Request;
        if (_token is null && !(http.Connection.RemoteIpAddress is { } from && IPAddress.IsLoopback(from)))
            return new AdminRefusal(StatusCodes.Status403Forbidden, "without a token only this machine is answered");
        if (_isLoopback && !IsLocal(request.Host.Host))
            return new AdminRefusal(StatusCodes.Status403Forbidden, "the host has to be localhost, 127.0.0.1 or [::1]");
        if (_isLoopback && IsFromAnotherSite(request.Headers))
            return new AdminRefusal(StatusCodes.Status403Forbidden, "pages of other sites are not answered");

        return null;
    }

    private static bool IsLocal(string host) => LocalHosts.Contains(host, StringComparer.OrdinalIgnoreCase);

    /// <summary>Whether a web page sent the request. Browsers name the page's origin in most requests, and new ones say whether it differs in all others.</summary>
    private static bool IsFromAnotherSite(IHeaderDictionary headers)
    {
        if (headers.Origin is { Count: > 0 } origin && !(Uri.TryCreate(origin, UriKind.Absolute, out var uri) && IsLocal(uri.Host)))
            return true;

        return headers["Sec-Fetch-Site"] is { Count: > 0 } site && site != "same-origin" && site != "none";
    }
}
