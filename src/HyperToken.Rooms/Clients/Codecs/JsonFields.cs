using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;

namespace HyperToken.Rooms.Clients;

/// <summary>Reads the fields of a parsed message without throwing. Messages come from clients, so any field can be invalid.</summary>
internal static class JsonFields
{
    private static readonly JsonElement Null = JsonDocument.Parse("null").RootElement;

    /// <summary>
    /// Returns the last field with a name, or JSON null. It searches by hand, because
    /// <see cref="JsonElement.TryGetProperty(string, out JsonElement)"/> throws if a name has a lone surrogate.
    /// </summary>
    public static JsonElement FieldOf(JsonElement fields, string name)
    {
        var found = Null;
        if (fields.ValueKind != JsonValueKind.Object)
            return found;

        foreach (var field in fields.EnumerateObject())
            found = HasName(field, name) ? field.Value : found;

        return found;
    }

    /// <summary>Returns a field if it is a string.</summary>
    public static string? TextOf(JsonElement fields, string name) =>
        FieldOf(fields, name) is { ValueKind: JsonValueKind.String } text ? JsonText.Read(text) : null;

    /// <summary>Returns an array of two whole numbers, such as the stay and the number of a broadcast.</summary>
    public static (ulong First, ulong Second)? PairOf(JsonElement pair) =>
        pair.ValueKind == JsonValueKind.Array && pair.GetArrayLength() == 2
        && pair[0].ValueKind == JsonValueKind.Number && pair[0].TryGetUInt64(out var first)
        && pair[1].ValueKind == JsonValueKind.Number && pair[1].TryGetUInt64(out var second)
            ? (first, second)
            : null;

    public static bool HasName(JsonProperty field, string name)
    {
        var raw = JsonMarshal.GetRawUtf8PropertyName(field);
        if (!raw.Contains((byte)'\\'))
            return Ascii.Equals(raw, name);

        var text = new byte[raw.Length];
        return Ascii.Equals(text.AsSpan(0, JsonText.Unescape(raw, text)), name);
    }
}
