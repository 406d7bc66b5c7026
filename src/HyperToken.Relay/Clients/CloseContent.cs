using System.Buffers.Binary;
using System.Net.WebSockets;
using System.Text;

namespace HyperToken.Relay.Clients;

/// <summary>Writes the content of close frames: a status code and a few words.</summary>
internal static class CloseContent
{
    /// <summary>Returns what the relay tells a client when it closes the connection.</summary>
    public static ReadOnlyMemory<byte> Of(CloseReason reason) => reason switch
    {
        CloseReason.RateLimit => Write(WebSocketCloseStatus.PolicyViolation, "Rate limit exceeded"),
        CloseReason.TooLong => Write(WebSocketCloseStatus.MessageTooBig, "Message too long"),
        CloseReason.TooSlow => Write((WebSocketCloseStatus)1013, "Too slow"),

        CloseReason.Memory => Write((WebSocketCloseStatus)1013, "The relay has little memory left"),

        // After this code, HyperToken's clients do not connect again. Otherwise two pages with one session would disconnect each other for ever.
        CloseReason.Replaced => Write(WebSocketCloseStatus.NormalClosure, "Another connection has taken over this session"),

        // "Service restart". HyperToken's clients connect again after this code, but not after 1000 or 1001.
        CloseReason.Stopping => Write((WebSocketCloseStatus)1012, "Relay is stopping"),
        _ => default,
    };

    /// <summary>Returns what the client said when it closed the connection, to say it back.</summary>
    public static ReadOnlyMemory<byte> Of(WebSocket closed) =>
        closed.CloseStatus is { } status and not WebSocketCloseStatus.Empty ? Write(status, closed.CloseStatusDescription ?? "") : default;

    /// <summary>Whether a client that closed the connection with these words will not come back.</summary>
    /// <param name="content">The content of its close frame.</param>
    /// <param name="hasModule">Whether it uses <c>hypertoken.js</c>. Firefox closes with 1001 before such a page can say goodbye.</param>
    public static bool IsGoodbye(ReadOnlySpan<byte> content, bool hasModule) =>
        content.IsEmpty || (WebSocketCloseStatus)BinaryPrimitives.ReadUInt16BigEndian(content) switch
        {
            WebSocketCloseStatus.NormalClosure => true,
            WebSocketCloseStatus.EndpointUnavailable => hasModule,
            _ => false,
        };

    private static byte[] Write(WebSocketCloseStatus status, string words)
    {
        var content = new byte[sizeof(ushort) + Encoding.UTF8.GetByteCount(words)];
        BinaryPrimitives.WriteUInt16BigEndian(content, (ushort)status);
        Encoding.UTF8.GetBytes(words, content.AsSpan(sizeof(ushort)));
        return content;
    }
}
