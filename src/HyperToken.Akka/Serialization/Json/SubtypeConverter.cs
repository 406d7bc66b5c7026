using System.Text.Json;
using System.Text.Json.Serialization;

namespace HyperToken.Serialization;

/// <summary>Marks <see cref="SubtypeConverter{T}"/> for code that does not know its type argument.</summary>
internal interface ISubtypeConverter;

/// <summary>Preserves the type of a value that is declared as a base class, an interface or <c>object</c>.</summary>
internal sealed class SubtypeConverter<T>(JsonContracts contracts) : JsonConverter<T>, ISubtypeConverter
{
    private static readonly Type[] Declared = [typeof(T)];

    private JsonContract Own => field ??= contracts.Of(typeof(T));

    /// <summary>JSON from elsewhere names no type, so an <c>object</c> then gets a <see cref="JsonElement"/>, as in ASP.NET Core.</summary>
    public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        (T?)(NamedValues.TryRead(ref reader, Declared, contracts, out var value) ? value
            : typeof(T) == typeof(object) ? JsonElement.ParseValue(ref reader)
            : JsonSerializer.Deserialize(ref reader, Own.Info));

    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
    {
        if (value!.GetType() == typeof(object))
            throw new NotSupportedException("A bare object has no JSON. Add [JsonIgnore] to its member.");

        if (value.GetType() != typeof(T) || Own.Named is null)
        {
            NamedValues.Write(writer, value, Declared, contracts);
            return;
        }

        if (!Own.IsExact)
            JsonOutput.Doubt();

        JsonSerializer.Serialize(writer, value, Own.Info);
    }

    public override T ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        (T)(object)reader.GetString()!;

    public override void WriteAsPropertyName(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => writer.WritePropertyName(
        value as string ?? throw new NotSupportedException($"A {value!.GetType()} would lose its type as a key. Use a list of pairs."));
}
