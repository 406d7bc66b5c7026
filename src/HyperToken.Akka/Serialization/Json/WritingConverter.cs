using Newtonsoft.Json;

namespace HyperToken.Serialization;

/// <summary>Changes how a value is written, and leaves reading to Json.NET.</summary>
internal sealed class WritingConverter(Action<JsonWriter, object, JsonSerializer> write) : JsonConverter
{
    public override bool CanRead => false;

    public override bool CanConvert(Type objectType) => true;

    public override object ReadJson(JsonReader reader, Type objectType, object? existingValue, JsonSerializer serializer) =>
        throw new NotSupportedException();

    public override void WriteJson(JsonWriter writer, object? value, JsonSerializer serializer) => write(writer, value!, serializer);
}
