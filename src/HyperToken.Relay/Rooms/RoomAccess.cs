using System.Security.Claims;
using HyperToken.Overlay.Relaying;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Relay.Rooms;

/// <summary>The application's decision on what a client may do in a room. It holds until the client reconnects or changes rooms.</summary>
public sealed record RoomAccess
{
    /// <summary>The client may not enter.</summary>
    public static RoomAccess None { get; } = new();

    /// <summary>The client may enter, hear everything and read the state.</summary>
    public static RoomAccess Read { get; } = new() { MayEnter = true };

    /// <summary>The client may also broadcast, and change the state.</summary>
    public static RoomAccess Full { get; } = new() { MayEnter = true, MayPublish = true, MayWrite = true };

    /// <summary>Whether it may enter. It then hears everything, reads the state, and can send to single members.</summary>
    public bool MayEnter { get; init; }

    /// <summary>Whether it may broadcast.</summary>
    public bool MayPublish { get; init; }

    /// <summary>Whether it may change the state.</summary>
    public bool MayWrite { get; init; }

    /// <summary>For how long the room's state outlives its last member. Null leaves that to pages that may write.</summary>
    public TimeSpan? KeepState { get; init; }
}

/// <summary>Asks the application what a client may do in one room, or outside rooms.</summary>
/// <param name="http">The request with which the client has connected.</param>
/// <param name="code">The code of the room, or null for the lobby.</param>
public sealed class RoomAccessRequest(HttpContext http, string? code)
{
    /// <summary>The request with which the client has connected.</summary>
    public HttpContext Http => http;

    /// <summary>The user, as ASP.NET Core's authentication has found it when the client connected.</summary>
    public ClaimsPrincipal User => http.User;

    /// <summary>
    /// The code of the room, in capitals. Null for the lobby, about which the application is asked as each client connects. Clients
    /// there are told of all clients, and exchange broadcasts with each other and with peers.
    /// </summary>
    public string? Code => code;

    /// <summary>
    /// The page's <c>exactRoom</c>, if it has named one. A client can hide the name, so forbid rooms with <see cref="Is"/>.
    /// </summary>
    public string? ExactName { get; init; }

    /// <summary>Whether the client has called <c>createRoom</c>. The relay has then drawn the code.</summary>
    public bool IsNew { get; init; }

    /// <summary>Whether this is the room that a page enters with a name as its <c>room</c> or <c>exactRoom</c>.</summary>
    public bool Is(string name)
    {
        ArgumentNullException.ThrowIfNull(name);

        // Otherwise a name that spells the hash of another would open that room.
        return code is not null && code == (RoomCode.IsHash(code) ? RoomCode.OfExact(name) : RoomCode.Of(name));
    }
}
