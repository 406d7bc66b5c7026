using System.Text.Json;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Identity;

namespace HyperToken.Rooms.Clients;

/// <summary>Reads and writes the messages by which clients of relays make and find claims.</summary>
internal static class ClaimMessage
{
    /// <summary>The longest claim has 5,464 characters for its value, and about 400 for all other fields.</summary>
    private const int MaxBytes = 8192;

    /// <summary>JavaScript's <c>Number.MAX_SAFE_INTEGER</c>.</summary>
    private const double MaxRequestNumber = 9_007_199_254_740_991;

    /// <summary>Reads the number by which the client correlates the response; null if there is none.</summary>
    public static double? ReadRequestNumber(ClientMessage message) =>
        ModuleMessage.TryOpen(message, MaxBytes, out var fields) ? ModuleMessage.ReadNumber(fields, "request"u8, MaxRequestNumber) : null;

    /// <summary>Reads the key whose claims the client wants; null if there is none.</summary>
    public static PeerId? ReadKey(ClientMessage message) =>
        ModuleMessage.TryOpen(message, MaxBytes, out var fields) ? ReadId(fields) : null;

    /// <summary>Reads a claim. Its signature is not verified.</summary>
    /// <returns>Null if a field is missing or invalid.</returns>
    public static Claim? ReadClaim(ClientMessage message)
    {
        if (!ModuleMessage.TryOpen(message, MaxBytes, out var fields) || !ModuleMessage.TryFind(ref fields, "claim"u8))
            return null;

        return ReadId(fields) is { } key
            && ModuleMessage.ReadNumber(fields, "until"u8, Claim.MaxUnixSeconds) is { } until
            && double.IsInteger(until)
            && ReadBytes(fields, "value"u8) is { } value
            && ReadBytes(fields, "publicKey"u8) is { } publicKey
            && ReadBytes(fields, "signature"u8) is { } signature
            ? Claim.FromWire(key, (long)until, value, publicKey, signature)
            : null;
    }

    /// <summary>Answers a request.</summary>
    /// <param name="type">The type of the request.</param>
    /// <param name="requestNumber">The number of the request.</param>
    /// <param name="result">The result from the keepers.</param>
    public static ServerMessage Response(string type, double requestNumber, ClaimResult result)
    {
        var writer = Begin(type, requestNumber);
        writer.Raw(",\"verdict\":"u8);
        writer.String(JsonNamingPolicy.CamelCase.ConvertName(result.Verdict.ToString()));
        if (result.Reason is { } reason)
        {
            writer.Raw(",\"reason\":"u8);
            writer.String(reason);
        }

        writer.Raw(",\"keepers\":"u8);
        writer.Number(result.Keepers);
        writer.Raw(",\"answers\":"u8);
        writer.Number(result.Answers);
        if (result.SilentKeepers > 0)
        {
            writer.Raw(",\"silentKeepers\":"u8);
            writer.Number(result.SilentKeepers);
        }

        if (result.Refusal is { } refusal)
        {
            writer.Raw(",\"refusal\":"u8);
            writer.String(JsonNamingPolicy.CamelCase.ConvertName(refusal.ToString()));
        }

        writer.Raw(","u8);
        Write(writer, result.Claims);
        return End(writer);
    }

    /// <summary>Acknowledges a request that has no result.</summary>
    public static ServerMessage Response(string type, double requestNumber) => End(Begin(type, requestNumber));

    /// <summary>Answers a request that has failed.</summary>
    /// <param name="type">The type of the request.</param>
    /// <param name="requestNumber">The number of the request.</param>
    /// <param name="error">The reason in one line.</param>
    /// <param name="retryAfter">The time after which the client may retry, or null if a retry is pointless.</param>
    public static ServerMessage Failure(string type, double requestNumber, string error, TimeSpan? retryAfter = null)
    {
        var writer = Begin(type, requestNumber);
        writer.Raw(",\"error\":"u8);
        writer.String(error);
        if (retryAfter is { } pause)
        {
            writer.Raw(",\"retryAfter\":"u8);
            writer.Number(pause.TotalMilliseconds);
        }

        return End(writer);
    }

    /// <summary>Reports two claims that contradict each other.</summary>
    public static ServerMessage Contradiction(Claim first, Claim second)
    {
        var writer = new JsonWriter(1024);
        writer.Raw("{\"type\":\"relay:contradiction\","u8);
        Write(writer, [first, second]);
        return End(writer);
    }

    private static JsonWriter Begin(string type, double requestNumber)
    {
        var writer = new JsonWriter(1024);
        writer.Raw("{\"type\":"u8);
        writer.String(type);
        writer.Raw(",\"request\":"u8);
        writer.Number(requestNumber);
        return writer;
    }

    private static ServerMessage End(JsonWriter writer)
    {
        writer.Raw("}"u8);
        return new ServerMessage(MessageFormat.Json, writer.Written);
    }

    private static void Write(JsonWriter writer, IReadOnlyList<Claim> claims)
    {
        writer.Raw("\"claims\":["u8);
        for (var i = 0; i < claims.Count; i++)
        {
            var claim = claims[i];
            writer.Raw(i == 0 ? "{\"key\":"u8 : ",{\"key\":"u8);
            writer.String(claim.Key.ToString());
            writer.Raw(",\"value\":"u8);
            writer.String(Convert.ToBase64String(claim.Value.Span));
            writer.Raw(",\"until\":"u8);
            writer.Number(claim.UntilUnixSeconds);
            writer.Raw(",\"publicKey\":"u8);
            writer.String(Convert.ToBase64String(claim.PublicKey.Span));
            writer.Raw(",\"signature\":"u8);
            writer.String(Convert.ToBase64String(claim.Signature.Span));
            writer.Raw("}"u8);
        }

        writer.Raw("]"u8);
    }

    private static PeerId? ReadId(Utf8JsonReader fields) =>
        ModuleMessage.ReadText(fields, "key"u8) is { } text && PeerId.TryParse(text, out var id) ? id : null;

    private static byte[]? ReadBytes(Utf8JsonReader fields, ReadOnlySpan<byte> name)
    {
        if (ModuleMessage.ReadText(fields, name) is not { } text)
            return null;

        var bytes = new byte[text.Length];
        return Convert.TryFromBase64String(text, bytes, out var length) ? bytes[..length] : null;
    }
}
