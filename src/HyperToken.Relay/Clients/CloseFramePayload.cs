using System.Buffers.Binary;
using System.Net.WebSockets;
using System.Text;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Relay.Clients;

/// <summary>Writes the payload of close frames: a status code and a description.</summary>
internal static class CloseFramePayload
{
    /// <summary>Returns the payload for a close that the relay initiates.</summary>
    public static ReadOnlyMemory<byte> Of(CloseReason reason) => reason switch
    {
        CloseReason.RateLimit => Write(WebSocketCloseStatus.PolicyViolation, "Rate limit exceeded"),
        CloseReason.TooLong => Write(WebSocketCloseStatus.MessageTooBig, "Message too long"),
        CloseReason.TooSlow => Write((WebSocketCloseStatus)1013, "Too slow"),
        CloseReason.Memory => Write((WebSocketCloseStatus)1013, "The relay has little memory left"),
        CloseReason.CheckFailed => Write((WebSocketCloseStatus)1013, "The access check has failed"),
        CloseReason.TokenExpired => Write(WebSocketCloseStatus.PolicyViolation, "The token has expired"),
        CloseReason.UserRemoved => Write(WebSocketCloseStatus.PolicyViolation, "This user has been removed"),
        CloseReason.RoomContested => Write(WebSocketCloseStatus.PolicyViolation, "A room of another name has the same code"),

        // Pages report a description as an error, and this is none.
        CloseReason.RightsChanged => Write(WebSocketCloseStatus.PolicyViolation, ""),

        // HyperToken's clients do not reconnect after 1000. If they did, two pages with one session would keep disconnecting each other.
        CloseReason.Replaced => Write(WebSocketCloseStatus.NormalClosure, "Another connection has taken over this session"),

        // "Service restart". HyperToken's clients connect again after this code, but not after 1000 or 1001.
        CloseReason.Stopping => Write((WebSocketCloseStatus)1012, "Relay is stopping"),
        _ => default,
    };

    /// <summary>Returns the payload of the client's close frame, to echo it.</summary>
    public static ReadOnlyMemory<byte> Of(WebSocket closed) =>
        closed.CloseStatus is { } status and not WebSocketCloseStatus.Empty ? Write(status, closed.CloseStatusDescription ?? "") : default;

    /// <summary>Whether a close frame means that the client has left for good. <c>EndpointUnavailable</c> is code 1001.</summary>
    /// <param name="payload">The payload of its close frame.</param>
    /// <param name="client">
    /// The client. If it uses <c>hypertoken.js</c>, 1001 ends the session too: when the user leaves the page, Firefox closes with 1001
    /// before the module can close with 1000. But Chromium also closes with 1001 when it thaws a frozen page, and that page returns.
    /// </param>
    public static bool EndsSession(ReadOnlySpan<byte> payload, RelayClient client) =>
        payload.IsEmpty || (WebSocketCloseStatus)BinaryPrimitives.ReadUInt16BigEndian(payload) switch
        {
            WebSocketCloseStatus.NormalClosure => true,
            WebSocketCloseStatus.EndpointUnavailable => client is { UsesJsModule: true, HasFrozen: false },
            _ => false,
        };

    private static byte[] Write(WebSocketCloseStatus status, string description)
    {
        var payload = new byte[sizeof(ushort) + Encoding.UTF8.GetByteCount(description)];
        BinaryPrimitives.WriteUInt16BigEndian(payload, (ushort)status);
        Encoding.UTF8.GetBytes(description, payload.AsSpan(sizeof(ushort)));
        return payload;
    }
}
