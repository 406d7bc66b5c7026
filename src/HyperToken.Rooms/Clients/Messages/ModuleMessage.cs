using System.Text.Json;
using HyperToken.Overlay.Clients;

namespace HyperToken.Rooms.Clients;

/// <summary>
/// Reads fields that only clients with <c>hypertoken.js</c> use. These requests are short and rare, so parsing them twice is cheap.
/// </summary>
internal static class ModuleMessage
{
    private const int MaxBytes = 1024;
    private const int MaxPeers = 1_000_000;
    private static readonly TimeSpan MaxRoundTrip = TimeSpan.FromHours(1);

    /// <summary>Whether a request to enter a room also asks to create the room if it does not exist.</summary>
    public static bool WantsRoomCreated(ClientMessage message)
    {
        if (!TryOpen(message, MemberMessage.MaxEnterRequestBytes, out var fields))
            return false;

        var payload = fields;
        return IsTrue(fields, "create"u8) || (TryFind(ref payload, "payload"u8) && IsTrue(payload, "create"u8));
    }

    /// <summary>Reads how a client reaches its peers; null if the message is malformed.</summary>
    public static ClientPaths? ReadPaths(ClientMessage message)
    {
        if (!TryOpen(message, MaxBytes, out var fields) || !TryFind(ref fields, "payload"u8))
            return null;

        return ReadNumber(fields, "relay"u8, MaxPeers) is { } relay
            && ReadNumber(fields, "direct"u8, MaxPeers) is { } direct
            && ReadNumber(fields, "turn"u8, MaxPeers) is { } turn
            ? new ClientPaths((int)direct, (int)turn, (int)relay, ReadRoundTrip(fields))
            : null;
    }

    /// <summary>Reads a numeric field; null if it is missing, negative or too large.</summary>
    public static double? ReadNumber(Utf8JsonReader fields, ReadOnlySpan<byte> name, double max) =>
        TryFind(ref fields, name) && fields.TokenType == JsonTokenType.Number && fields.TryGetDouble(out var number) && number >= 0
        && number <= max
            ? number
            : null;

    /// <summary>Reads a field; null if it is missing or not a string.</summary>
    public static string? ReadText(Utf8JsonReader fields, ReadOnlySpan<byte> name) =>
        TryFind(ref fields, name) && fields.TokenType == JsonTokenType.String ? JsonText.Read(fields) : null;

    /// <summary>Begins to read a message.</summary>
    /// <returns>False if it is too long.</returns>
    public static bool TryOpen(ClientMessage message, int maxBytes, out Utf8JsonReader fields)
    {
        fields = default;
        if (message.Length > maxBytes)
            return false;

        // From is called only to convert a binary message to JSON, so the sender's id does not matter.
        fields = new Utf8JsonReader(
            message.From(fromPeerId: "").In(MessageFormat.Json).Span, new JsonReaderOptions { MaxDepth = ClientMessage.MaxDepth });
        return fields.Read();
    }

    /// <summary>Moves a reader from the start of an object to the value of one of its fields.</summary>
    /// <returns>False if the field is missing, or the reader is not at the start of an object.</returns>
    public static bool TryFind(ref Utf8JsonReader fields, ReadOnlySpan<byte> name)
    {
        if (fields.TokenType != JsonTokenType.StartObject)
            return false;

        while (fields.Read() && fields.TokenType == JsonTokenType.PropertyName)
        {
            var isFound = JsonText.Is(fields, name);
            fields.Read();
            if (isFound)
                return true;

            fields.Skip();
        }

        return false;
    }

    private static TimeSpan? ReadRoundTrip(Utf8JsonReader fields) =>
        ReadNumber(fields, "roundTrip"u8, MaxRoundTrip.TotalMilliseconds) is { } milliseconds
            ? TimeSpan.FromMilliseconds(milliseconds)
            : null;

    private static bool IsTrue(Utf8JsonReader fields, ReadOnlySpan<byte> name) =>
        TryFind(ref fields, name) && fields.TokenType == JsonTokenType.True;
}

/// <summary>How a client reaches its peers.</summary>
/// <param name="Direct">How many it reaches directly.</param>
/// <param name="Turn">How many it reaches through a TURN server.</param>
/// <param name="Relay">How many it reaches through relays only.</param>
/// <param name="RoundTrip">The mean round trip to them, or null if the client has not measured it.</param>
internal readonly record struct ClientPaths(int Direct, int Turn, int Relay, TimeSpan? RoundTrip);
