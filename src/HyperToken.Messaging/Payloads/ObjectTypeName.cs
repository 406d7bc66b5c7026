using System.Text;
using System.Text.Json;
using Google.Protobuf;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Payloads;

/// <summary>Names the type of a topic's object without deserializing it. The name has no assembly, as in <c>Shop.Refund</c>.</summary>
internal static class ObjectTypeName
{
    /// <summary>Stands for all objects whose payload names no type.</summary>
    public const string Unknown = "unknown";

    public static string Of(ReadOnlySpan<byte> payload)
    {
        ReadOnlySpan<byte> name = [], manifest = [], content = [];
        var reader = new FieldReader(payload);
        while (reader.MoveNext())
        {
            switch (reader.FieldNumber, reader.Type)
            {
                case (TopicPayload.TypeNameFieldNumber, WireFormat.WireType.LengthDelimited):
                    name = reader.Content;
                    break;
                case (TopicPayload.ManifestFieldNumber, WireFormat.WireType.LengthDelimited):
                    manifest = reader.Content;
                    break;
                case (TopicPayload.ContentFieldNumber, WireFormat.WireType.LengthDelimited):
                    content = reader.Content;
                    break;
            }
        }

        var found = TextOf(name) ?? TextOf(manifest) ?? InJson(content);
        return found is null ? Unknown : WithoutAssembly(found);
    }

    /// <summary>Returns the type that JSON names first, or right after its id. Null for other content.</summary>
    public static string? InJson(ReadOnlySpan<byte> content)
    {
        if (!content.StartsWith("{\"$"u8))
            return null;

        try
        {
            var json = new Utf8JsonReader(content);
            json.Read();
            json.Read();
            if (json.ValueTextEquals("$id"u8))
            {
                json.Read();
                json.Read();
            }

            return json.ValueTextEquals("$type"u8) && json.Read() ? json.GetString() : null;
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    private static string? TextOf(ReadOnlySpan<byte> bytes) => bytes.IsEmpty ? null : Encoding.UTF8.GetString(bytes);

    /// <summary>The arguments of a generic type have commas of their own.</summary>
    private static string WithoutAssembly(string name)
    {
        var comma = name.IndexOf(',', name.LastIndexOf(']') + 1);
        return name[..Math.Min(comma < 0 ? name.Length : comma, LogFrame.MaxNameLength)];
    }
}
