using System.Net;
using HyperToken.Listeners.Access;
using HyperToken.Relay.Admin;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Listeners.Admin;

/// <summary>
/// Authorizes requests to the admin endpoint. If no token is configured, only local programs are allowed, and some requests also need the
/// <see cref="LocalToken"/>. An endpoint on loopback rejects other sites' pages in a local browser, because they could reach it directly
/// or through DNS rebinding.
/// </summary>
internal sealed class AdminGate
{
    public const string TokenRequired = "a token is required, as 'Authorization: Bearer TOKEN'";

    private static readonly string[] LocalHosts = ["localhost", "127.0.0.1", "[::1]"];
    private readonly bool _listensOnLoopback;
    private readonly AccessToken? _token;

    public AdminGate(AdminSettings settings)
    {
        _listensOnLoopback = settings.IsLoopback;
        _token = AccessToken.Of(settings.Token, settings.OtherTokens);
    }

    /// <summary>Returns why a request is refused, or null if it is allowed.</summary>
    public AdminRefusal? Authorize(HttpContext http) => CheckOrigin(http)
        ?? (_token is null || HasConfiguredToken(http) ? null : new AdminRefusal(StatusCodes.Status401Unauthorized, TokenRequired));

    public bool HasConfiguredToken(HttpContext http) => _token?.IsInHeaderOf(http.Request) == true;

    /// <summary>Checks only the request's address, host and origin, but not its token. Returns null if they are allowed.</summary>
    public AdminRefusal? CheckOrigin(HttpContext http)
    {
        var request = http.Request;
        if (_token is null && !(http.Connection.RemoteIpAddress is { } from && IPAddress.IsLoopback(from)))
            return new AdminRefusal(StatusCodes.Status403Forbidden, "without a token only this machine is answered");
        if (_listensOnLoopback && !IsLocal(request.Host.Host))
            return new AdminRefusal(StatusCodes.Status403Forbidden, "the host has to be localhost, 127.0.0.1 or [::1]");
        if (_listensOnLoopback && IsFromAnotherSite(request.Headers))
            return new AdminRefusal(StatusCodes.Status403Forbidden, "pages of other sites are not answered");

        return null;
    }

    private static bool IsLocal(string host) => LocalHosts.Contains(host, StringComparer.OrdinalIgnoreCase);

    /// <summary>Browsers send <c>Origin</c> with most requests, and recent browsers send <c>Sec-Fetch-Site</c> with the rest.</summary>
    private static bool IsFromAnotherSite(IHeaderDictionary headers)
    {
        if (headers.Origin is { Count: > 0 } origin && !(Uri.TryCreate(origin, UriKind.Absolute, out var uri) && IsLocal(uri.Host)))
            return true;

        return headers["Sec-Fetch-Site"] is { Count: > 0 } site && site != "same-origin" && site != "none";
    }
}
