using System.Security.Claims;
using System.Text.Json;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Relay.Rooms;

/// <summary>
/// Asks the application about one broadcast of a client, which has a <see cref="Type"/>, or about one write to a room's state, which has a
/// <see cref="Key"/>. The content can be any JSON.
/// </summary>
public sealed class ValidationRequest
{
    /// <summary>The room's code, in upper case. Null for the lobby, and for a channel.</summary>
    public string? Code { get; init; }

    /// <summary>The name of the channel in which a page broadcasts. Null for a room or the lobby.</summary>
    public string? Channel { get; init; }

    /// <summary>The user that ASP.NET Core authenticated when the client connected, or last renewed its token.</summary>
    public ClaimsPrincipal User { get; init; } = new();

    /// <summary>The client's id, as the others see it in <c>from</c>.</summary>
    public string From { get; init; } = "";

    /// <summary>The broadcast's type, or empty if it has none. Null for a write.</summary>
    public string? Type { get; init; }

    /// <summary>The broadcast's payload, or JSON's null if it has none. MessagePack is converted to JSON.</summary>
    public JsonElement Payload { get; init; }

    /// <summary>
    /// The whole broadcast. Clients without <c>hypertoken.js</c> can send and receive further fields beside the type and the payload.
    /// </summary>
    public JsonElement Message { get; init; }

    /// <summary>The key that the client writes. Null for a broadcast.</summary>
    public string? Key { get; init; }

    /// <summary>The key's new value, or null if the client deletes the key.</summary>
    public JsonElement? Value { get; init; }

    /// <summary>
    /// The value that the key had at this relay when the write arrived, or null if it had none. It includes the client's own earlier
    /// writes, but two clients that write at the same time can both be shown the same value.
    /// </summary>
    public JsonElement? CurrentValue { get; init; }

    /// <summary>Whether the client is in the room called <paramref name="name"/> in a page's <c>room</c> or <c>exactRoom</c>.</summary>
    public bool Is(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return Code is not null && RoomCode.IsCodeOf(Code, name);
    }
}
