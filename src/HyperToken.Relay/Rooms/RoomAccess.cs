using System.Security.Claims;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Relaying;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Relay.Rooms;

/// <summary>
/// The application's decision on what a client may do in a room. It holds until the client reconnects or changes rooms. The relay
/// also asks again when the client renews its token.
/// </summary>
public sealed record RoomAccess
{
    /// <summary>The client may not enter.</summary>
    public static RoomAccess None { get; } = new();

    /// <summary>The client may enter, receive all broadcasts and read the state.</summary>
    public static RoomAccess Read { get; } = new() { MayEnter = true };

    /// <summary>The client may also broadcast, and change the state.</summary>
    public static RoomAccess Full { get; } = new() { MayEnter = true, MayPublish = true, MayWrite = true };

    /// <summary>
    /// Whether the client may enter. It then receives all broadcasts, reads the state, and can send to individual members.
    /// </summary>
    public bool MayEnter { get; init; }

    /// <summary>Whether the client may broadcast.</summary>
    public bool MayPublish { get; init; }

    /// <summary>Whether the client may change the state.</summary>
    public bool MayWrite { get; init; }

    /// <summary>For how long the room's state outlives its last member. Null leaves that to pages that may write.</summary>
    public TimeSpan? KeepState { get; init; }
}

/// <summary>Asks the application what a client may do in one room, or outside rooms.</summary>
/// <param name="http">The request with which the client has connected.</param>
/// <param name="code">The code of the room, or null for the lobby (outside rooms).</param>
public sealed class RoomAccessRequest(HttpContext http, string? code)
{
    private bool _hasMatchedCode;
    private bool _hasMatchedName;

    /// <summary>The request with which the client has connected.</summary>
    public HttpContext Http => http;

    /// <summary>The user that ASP.NET Core authenticated when the client connected, or last renewed its token.</summary>
    public ClaimsPrincipal User => http.User;

    /// <summary>
    /// The room's code, in upper case. Null for the lobby, which is authorized when a client connects. Clients in the lobby exchange
    /// broadcasts with each other. In a private network, only authenticated ones do so with peers.
    /// </summary>
    public string? Code => code;

    /// <summary>
    /// The room's case-sensitive name (the page's option <c>exactRoom</c>), if the page has sent one. A client can enter the same room by
    /// its code alone, so identify a forbidden room with <see cref="Is"/>, not by this name.
    /// </summary>
    public string? ExactName { get; init; }

    /// <summary>Whether the client has called <c>createRoom</c>. The relay has then generated the code.</summary>
    public bool IsNew { get; init; }

    /// <summary>
    /// Whether <see cref="Is"/> was given another name with the room's code, but never the room's own. The relay cannot tell whether the
    /// application meant to grant or to forbid that name, so it refuses the client.
    /// </summary>
    internal bool IsAmbiguous => _hasMatchedCode && !_hasMatchedName;

    /// <summary>
    /// Whether the request is for the room called <paramref name="name"/> in a page's <c>room</c> or <c>exactRoom</c> option. The
    /// relay refuses the client if the name merely leads to the room's code, as <c>teamblue</c> does to <c>TEAM-BLUE</c>.
    /// </summary>
    public bool Is(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (code is null || !RoomCode.IsCodeOf(code, name))
            return false;

        var isMatch = RoomCode.IsHash(code) ? name.Normalize() == ExactName : EnvelopeFields.NormalizeRoomCode(name) == code;
        _hasMatchedCode = true;
        _hasMatchedName = _hasMatchedName || isMatch;
        return isMatch;
    }
}
