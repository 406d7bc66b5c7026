using System.Net;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Relay.Access;

/// <summary>
/// Judges a request by the web page that has caused it. Browsers open a WebSocket for any page, with the user's cookies and from the user's
/// machine. A page cannot set that request's headers, so those of proxies are believed here: a program that forges them could as well omit
/// <c>Origin</c>.
/// </summary>
/// <param name="http">The request.</param>
/// <param name="listed">The allowed origins, normalised.</param>
internal sealed class PageOrigin(HttpContext http, IReadOnlyList<string> listed)
{
    /// <summary>A host name has at most 253 characters.</summary>
    private const int MaxShownLength = 300;

    private const string ForwardedHost = "X-Forwarded-Host";
    private const string ForwardedScheme = "X-Forwarded-Proto";

    private static readonly string[] ProxyHeaders = [ForwardedHost, ForwardedScheme, "X-Forwarded-For", "X-Real-IP", "Forwarded"];

    /// <summary>ASP.NET Core renames the headers of a proxy that it has applied.</summary>
    private static readonly string[] AppliedProxyHeaders = ["X-Original-Host", "X-Original-Proto", "X-Original-For"];

    /// <summary>Null for a program, and empty for a header that is no origin.</summary>
    private readonly string? _origin = http.Request.Headers.Origin.FirstOrDefault() is { } header ? WebOrigin.Parse(header) ?? "" : null;

    /// <summary>Whether credentials that the browser adds by itself, such as cookies, stand for the user's will.</summary>
    public bool IsTrusted => _origin is null || listed.Contains(_origin) || IsOwn;

    /// <summary>A sentence with the line that admits the page.</summary>
    public string Remedy
    {
        get
        {
            var origin = _origin is { Length: > 0 and <= MaxShownLength } ? _origin : "https://app.example";
            return $"List the origins of all your pages, as in hypertoken.relay.allowed-origins = [\"{origin}\"].";
        }
    }

    /// <summary>The host and the port that the browser has asked for.</summary>
    private string Host => FirstOf(ForwardedHost) ?? http.Request.Host.Value ?? "";

    private bool IsHttps => http.Request.IsHttps || FirstOf(ForwardedScheme) is "https" or "wss";

    /// <summary>A proxy may end TLS without saying so. But a page without TLS never counts where the relay is known to have it.</summary>
    private bool IsOwn => _origin == WebOrigin.Parse($"https://{Host}") || (!IsHttps && _origin == WebOrigin.Parse($"http://{Host}"));

    private bool HasLocalName => Uri.TryCreate($"http://{Host}", UriKind.Absolute, out var relay) && IsThisMachine(relay);

    /// <summary>Any site can make its own name lead to 127.0.0.1 (DNS rebinding), but has no certificate or proxy there.</summary>
    private bool ComesStraightFromThisMachine =>
        http.Connection.LocalIpAddress is { } address && IPAddress.IsLoopback(address) && !http.Request.IsHttps
        && !ProxyHeaders.Concat(AppliedProxyHeaders).Any(http.Request.Headers.ContainsKey);

    /// <summary>Files, apps and browser extensions belong to no site.</summary>
    private bool IsOfInternetSite => _origin == ""
        || (Uri.TryCreate(_origin, UriKind.Absolute, out var page) && page.Scheme is "http" or "https" && !IsThisMachine(page));

    /// <summary>Returns why the page may not connect, or null.</summary>
    public string? FindRefusal()
    {
        if (_origin is null || listed.Contains(_origin) || listed.Contains(WebOrigin.Any))
            return null;
        if (listed.Count > 0)
            return $"The page's origin is not allowed. {Remedy}";

        return IsOfInternetSite && (HasLocalName || ComesStraightFromThisMachine)
            ? $"A relay that is reached as localhost takes no pages of other machines. {Remedy}"
            : null;
    }

    /// <summary>Browsers resolve all names below <c>localhost</c> to their own machine, and some do so with 0.0.0.0.</summary>
    private static bool IsThisMachine(Uri address) =>
        address.IsLoopback || address.Host is "0.0.0.0" or "[::]" || address.Host.EndsWith(".localhost", StringComparison.Ordinal);

    /// <summary>Each proxy appends its own value, so the first is the browser's.</summary>
    private string? FirstOf(string header) => http.Request.Headers.GetCommaSeparatedValues(header).FirstOrDefault();
}
