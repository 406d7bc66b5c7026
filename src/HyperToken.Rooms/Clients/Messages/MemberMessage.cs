using System.Globalization;
using System.Text;
using System.Text.Json;
using HyperToken.Overlay.Clients;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Clients;

/// <summary>Parses the requests of room members (docs/reference/browser-protocol.md). A malformed request yields null.</summary>
internal static class MemberMessage
{
    /// <summary>The limit for a member's profile (<c>me</c>), in characters of JSON.</summary>
    public const int MaxProfileLength = 16 << 10;

    /// <summary>The limit for a request to enter a room. It fits the longest profile, and a position in each relay's stream.</summary>
    public const int MaxEnterRequestBytes = 256 << 10;

    /// <summary>The maximum nesting depth of a JSON value. It is limited because pages parse values recursively.</summary>
    public const int MaxValueDepth = 512;

    private const int MaxWritesBytes = 8 << 20;
    private const int MaxEchoBytes = 256;

    /// <summary>Reads the field <c>member</c> of a request for a room.</summary>
    /// <param name="message">The request.</param>
    /// <param name="enterRequest">The field, or null if the request has none.</param>
    /// <returns>False if the request is malformed.</returns>
    public static bool TryReadEnterRequest(ClientMessage message, out EnterRequest? enterRequest)
    {
        // The array distinguishes a missing field (a null element) from a malformed request (a null array).
        var read = Read(
            message, MaxEnterRequestBytes, root => new[] { root.TryGetProperty("member", out var member) ? EnterRequestOf(member) : null });
        enterRequest = read?[0];
        return read is not null;
    }

    /// <summary>Reads the case-sensitive room name in a request. The client claims that the room code is the hash of this name.</summary>
    public static string? ReadExactName(ClientMessage message) =>
        Read(message, MaxEnterRequestBytes, root => root.TryGetProperty("name", out var name) ? name.GetString() : null);

    /// <summary>Reads <c>room:me</c>.</summary>
    public static Profile? ReadProfile(ClientMessage message) => Read(message, MaxEnterRequestBytes, ProfileOf);

    /// <summary>Reads <c>room:write</c>.</summary>
    public static StateEntry[]? ReadWrites(ClientMessage message) =>
        Read(message, MaxWritesBytes, root => EntriesOf(root.GetProperty("entries")));

    /// <summary>Reads a member's message to itself, if it asks whether the member's writes are saved.</summary>
    public static SaveEcho? ReadSaveEcho(ClientMessage message) => Read(message, MaxEchoBytes, root =>
        root.GetProperty("payload") is var echo && echo.TryGetProperty("save", out var save)
            ? new SaveEcho(echo.GetProperty("number").GetUInt64(), IsUrgent: save.ValueEquals("now"u8))
            : null);

    /// <summary>Reads a list of keys, timestamps and values.</summary>
    public static StateEntry[] EntriesOf(JsonElement list) =>
    [
        .. list.EnumerateArray().Select(entry =>
            new StateEntry { Key = TextOf(entry[0]), Stamp = entry[1].GetDouble(), Value = entry[2].GetString() ?? "" }),
    ];

    /// <summary>Reads positions, keyed by stream id.</summary>
    public static Dictionary<ulong, ulong> PositionsOf(JsonElement positions) => positions.EnumerateObject().ToDictionary(
        position => ulong.Parse(position.Name, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture),
        position => position.Value.GetUInt64());

    /// <summary>Whether a text is one JSON value that pages can read.</summary>
    public static bool IsJson(string text)
    {
        try
        {
            var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(text), new JsonReaderOptions { MaxDepth = MaxValueDepth });
            return reader.Read() && reader.TrySkip() && !reader.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private static EnterRequest EnterRequestOf(JsonElement member) => new(
        TextOf(member.GetProperty("id")),
        TextOf(member.GetProperty("key")),
        member.GetProperty("entry").GetUInt64(),
        member.GetProperty("stay").GetUInt64(),
        ProfileOf(member))
    {
        WantsMemberList = !member.TryGetProperty("memberList", out var list) || list.GetBoolean(),
        KnowsProvisional = member.TryGetProperty("knowsProvisional", out var knows) && knows.GetBoolean(),
        StateRetention = member.TryGetProperty("keepState", out var retention)
            ? TimeSpan.FromMilliseconds(retention.GetDouble())
            : TimeSpan.Zero,
        Positions = member.TryGetProperty("at", out var at) && at.ValueKind != JsonValueKind.Null ? PositionsOf(at) : null,
    };

    private static Profile ProfileOf(JsonElement fields) => new(
        fields.TryGetProperty("me", out var me) && me.ValueKind != JsonValueKind.Null ? me.GetRawText() : "",
        fields.TryGetProperty("rank", out var rank) && rank.ValueKind != JsonValueKind.Null ? rank.GetDouble() : 0,
        fields.TryGetProperty("isFrozen", out var isFrozen) && isFrozen.GetBoolean());

    private static string TextOf(JsonElement text) =>
        text.ValueKind == JsonValueKind.String ? JsonText.Read(text) : throw new FormatException();

    /// <summary>Parses a request. Returns null if it is too long or <paramref name="read"/> finds an invalid field.</summary>
    public static T? Read<T>(ClientMessage message, int maxBytes, Func<JsonElement, T?> read)
        where T : class
    {
        if (message.Length > maxBytes)
            return null;

        try
        {
            var options = new JsonDocumentOptions { MaxDepth = ClientMessage.MaxDepth };

            // From is called only to convert a binary message to JSON, so the sender's id does not matter.
            using var document = JsonDocument.Parse(message.From(fromPeerId: "").In(MessageFormat.Json), options);
            return read(document.RootElement);
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException or KeyNotFoundException or FormatException
            or IndexOutOfRangeException or OverflowException or ArgumentException)
        {
            // JsonElement has an exception for each way in which a field can be missing or of another kind.
            return null;
        }
    }
}

/// <summary>A client's request to become a member of a room whose members, state and history the relays keep.</summary>
/// <param name="Id">The id that its first relay gave it.</param>
/// <param name="Key">Proves that the id is its own.</param>
/// <param name="Number">Increases with each request to enter.</param>
/// <param name="Stay">Numbers the client's visits to rooms. It survives reconnections, and the client's broadcasts carry it.</param>
/// <param name="Profile">The client's profile.</param>
internal sealed record EnterRequest(string Id, string Key, ulong Number, ulong Stay, Profile Profile)
{
    /// <summary>Whether the client wants the member list. Otherwise it gets the number of members.</summary>
    public bool WantsMemberList { get; init; } = true;

    /// <summary>Whether the client can give its writes provisional stamps.</summary>
    public bool KnowsProvisional { get; init; }

    /// <summary>How long the client wants the state to outlive the last member.</summary>
    public TimeSpan StateRetention { get; init; }

    /// <summary>The client's position in each stream if it is re-entering its room, otherwise null.</summary>
    public IReadOnlyDictionary<ulong, ulong>? Positions { get; init; }
}

/// <summary>The data that a member supplies about itself.</summary>
/// <param name="Json">JSON, or empty.</param>
/// <param name="Rank">The member's seniority (lowest is oldest), or 0 if the relay should assign it.</param>
/// <param name="IsFrozen">Whether the browser is stopping the page's scripts.</param>
internal sealed record Profile(string Json, double Rank, bool IsFrozen);

/// <summary>A member's question whether its writes so far are saved.</summary>
/// <param name="Number">Grows with each echo.</param>
/// <param name="IsUrgent">Whether the application waits for the response.</param>
internal sealed record SaveEcho(ulong Number, bool IsUrgent);
