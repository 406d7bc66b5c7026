using HyperToken.Rooms.Clients;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// The broadcast without content that replaces a refused one in a room. Relays order, retain and replay it like any other, so no receiver
/// sees a gap, and the sender does not resend the refused broadcast to its next relay.
/// </summary>
internal static class Placeholder
{
    /// <summary>A client without <c>hypertoken.js</c> may show the message to a listener that reads fields of the payload.</summary>
    private static ReadOnlySpan<byte> Start => """{"type":"hypertoken:refused","payload":{}"""u8;

    public static bool Is(ReadOnlySpan<byte> json) => json.StartsWith(Start);

    /// <summary>Writes a placeholder without its closing brace.</summary>
    public static void Begin(JsonWriter writer, (ulong Stay, ulong Number)? numbers)
    {
        writer.Raw(Start);
        if (numbers is var (stay, number))
            writer.Raw($",\"broadcast\":[{stay},{number}]");
    }
}
