using System.Security.Claims;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Relay.Channels;

/// <summary>
/// The application's decision on what a page may do in a channel. The relay asks again when the page reconnects or renews its token.
/// </summary>
public enum ChannelAccess
{
    /// <summary>The page may not join.</summary>
    None = 0,

    /// <summary>The page may join, receive all broadcasts, and ask the members.</summary>
    Read = 1,

    /// <summary>The page may also broadcast.</summary>
    Full = 2,
}

/// <summary>Asks the application what a page may do in one channel.</summary>
/// <param name="http">The request with which the page has connected.</param>
/// <param name="name">The channel's name.</param>
public sealed class ChannelAccessRequest(HttpContext http, string name)
{
    /// <summary>The request with which the page has connected.</summary>
    public HttpContext Http => http;

    /// <summary>The user that ASP.NET Core authenticated when the page connected, or last renewed its token.</summary>
    public ClaimsPrincipal User => http.User;

    /// <summary>The channel's name. Every character counts, so compare it ordinally.</summary>
    public string Name => name;
}
