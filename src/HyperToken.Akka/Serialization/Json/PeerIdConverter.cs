using System.Text.Json;
using System.Text.Json.Serialization;
using HyperToken.Overlay.Identity;

namespace HyperToken.Serialization;

/// <summary>Writes a peer's id as its hexadecimal digits.</summary>
internal sealed class PeerIdConverter : JsonConverter<PeerId>
{
    public override PeerId Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        PeerId.TryParse(reader.GetString(), out var id) ? id : throw new JsonException("A peer's id has 64 hexadecimal digits.");

    public override PeerId ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        Read(ref reader, typeToConvert, options);

    public override void Write(Utf8JsonWriter writer, PeerId value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.ToString());

    public override void WriteAsPropertyName(Utf8JsonWriter writer, PeerId value, JsonSerializerOptions options) =>
        writer.WritePropertyName(value.ToString());
}
