using System.Buffers;
using System.Text.Json;
using MessagePack;

namespace HyperToken.Rooms.Clients;

/// <summary>
/// Converts JSON to MessagePack with the same result as a JavaScript relay that decodes one and encodes the other. Lone
/// surrogates are replaced. The key __proto__ is dropped with its value, because JavaScript clients refuse to decode it.
/// </summary>
internal static class JsonToMessagePack
{
    private const double MaxSafeInteger = (1L << 53) - 1;

    private static readonly JsonReaderOptions Options = new() { MaxDepth = ClientMessage.MaxDepth };

    /// <summary>Converts a JSON value. The result starts with zeroed bytes for a header. Returns null if the JSON is invalid.</summary>
    /// <param name="json">The JSON value.</param>
    /// <param name="headBytes">The length of the header.</param>
    public static byte[]? TryConvert(ReadOnlySpan<byte> json, int headBytes)
    {
        try
        {
            var counts = Counts(json);
            var bytes = new ArrayBufferWriter<byte>(headBytes + json.Length);
            var writer = new MessagePackWriter(bytes);
            writer.WriteRaw(new byte[headBytes]);
            Write(json, counts, ref writer);
            writer.Flush();
            return bytes.WrittenSpan.ToArray();
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>
    /// Counts the elements of each array and object in the order in which they begin, because MessagePack writes the count
    /// first.
    /// </summary>
    private static List<int> Counts(ReadOnlySpan<byte> json)
    {
        var counts = new List<int>();

        // For each open array or object: the index of its count, and the increment per value. In objects, the keys are counted
        // instead of the values.
        Span<int> open = stackalloc int[ClientMessage.MaxDepth + 1];
        Span<int> perValue = stackalloc int[ClientMessage.MaxDepth + 1];
        var depth = 0;
        counts.Add(0);
        var reader = new Utf8JsonReader(json, Options);
        while (reader.Read())
        {
            if (reader.TokenType is JsonTokenType.EndArray or JsonTokenType.EndObject)
            {
                depth--;
            }
            else if (reader.TokenType != JsonTokenType.PropertyName)
            {
                counts[open[depth]] += perValue[depth];
                if (reader.TokenType is not (JsonTokenType.StartArray or JsonTokenType.StartObject))
                    continue;

                open[++depth] = counts.Count;
                perValue[depth] = reader.TokenType == JsonTokenType.StartArray ? 1 : 0;
                counts.Add(0);
            }
            else if (IsForbidden(reader))
            {
                reader.Skip();
            }
            else
            {
                counts[open[depth]]++;
            }
        }

        return counts;
    }

    private static void Write(ReadOnlySpan<byte> json, List<int> counts, ref MessagePackWriter writer)
    {
        // counts[0] is a placeholder for the top level, outside any array or object.
        var next = 1;
        var reader = new Utf8JsonReader(json, Options);
        while (reader.Read())
        {
            switch (reader.TokenType)
            {
                case JsonTokenType.StartArray:
                    writer.WriteArrayHeader(counts[next++]);
                    break;
                case JsonTokenType.StartObject:
                    writer.WriteMapHeader(counts[next++]);
                    break;
                case JsonTokenType.PropertyName when IsForbidden(reader):
                    reader.Skip();
                    break;
                case JsonTokenType.PropertyName or JsonTokenType.String:
                    WriteString(reader, ref writer);
                    break;
                case JsonTokenType.Number:
                    WriteNumber(reader.TryGetInt64(out var integer) ? integer : reader.GetDouble(), ref writer);
                    break;
                case JsonTokenType.True or JsonTokenType.False:
                    writer.Write(reader.TokenType == JsonTokenType.True);
                    break;
                case JsonTokenType.Null:
                    writer.WriteNil();
                    break;
            }
        }
    }

    /// <summary>Writes a number: integers below 2^53 as integers, everything else as a double.</summary>
    private static void WriteNumber(double value, ref MessagePackWriter writer)
    {
        if (Math.Abs(value) <= MaxSafeInteger && value == Math.Truncate(value))
            writer.Write((long)value);
        else
            writer.Write(value);
    }

    private static bool IsForbidden(in Utf8JsonReader reader) => JsonText.Is(reader, "__proto__"u8);

    private static void WriteString(in Utf8JsonReader reader, ref MessagePackWriter writer)
    {
        var raw = reader.ValueSpan;
        if (!reader.ValueIsEscaped)
        {
            writer.WriteString(raw);
            return;
        }

        var text = ArrayPool<byte>.Shared.Rent(raw.Length);
        writer.WriteString(text.AsSpan(0, JsonText.Unescape(raw, text)));
        ArrayPool<byte>.Shared.Return(text);
    }
}
