using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace HyperToken.Serialization;

/// <summary>
/// Names the case of a C# union. System.Text.Json writes only the value, and cannot tell two records apart when it reads.
/// </summary>
internal sealed class UnionConverter<T>(JsonContracts contracts, JsonTypeInfo union) : JsonConverter<T>
{
    /// <summary>A union that the compiler has written holds nothing but its value.</summary>
    private static readonly bool IsExact = TypeMembers.FieldsOf(typeof(T)).ToArray() is [var only] && only.FieldType == typeof(object);

    private readonly Type[] _cases = [.. union.UnionCases.Select(each => each.CaseType)];

    public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (reader.TokenType == JsonTokenType.Null)
            return default;

        return NamedValues.TryRead(ref reader, _cases, contracts, out var value)
            ? (T)union.UnionConstructor!(Array.Find(_cases, type => type.IsInstanceOfType(value))!, value)
            : throw new JsonException($"The value of a {typeof(T)} names no case.");
    }

    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
    {
        if (!IsExact)
            JsonOutput.Doubt();

        if (union.UnionDeconstructor!(value!) is (_, { } content))
            NamedValues.Write(writer, content, _cases, contracts);
        else
            writer.WriteNullValue();
    }
}
