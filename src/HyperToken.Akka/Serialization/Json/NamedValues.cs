using System.Text.Json;

namespace HyperToken.Serialization;

/// <summary>
/// Writes and reads a value together with the name of its type. An object gets the property <c>$type</c>. Any other value is wrapped in
/// <c>{"$type": …, "$value": …}</c>, except for strings and booleans, which JSON itself tells apart.
/// </summary>
internal static class NamedValues
{
    public const string TypeProperty = "$type";
    private const string ValueProperty = "$value";

    /// <param name="writer">The message so far.</param>
    /// <param name="value">The value.</param>
    /// <param name="declared">The type of the value's member, or the cases of its union.</param>
    /// <param name="contracts">The contracts of all types.</param>
    public static void Write(Utf8JsonWriter writer, object value, Type[] declared, JsonContracts contracts)
    {
        value = CollectionState.Materialize(value);
        var type = JsonContracts.TypeOf(value);
        if (contracts.HasOnlyDeclaredTypes && value is not (string or bool) && !declared.Contains(type))
        {
            throw new NotSupportedException(
                $"A {type} would arrive as a {string.Join<Type>(" or ", declared)}. "
                + "Declare its member with its type, or use [JsonDerivedType].");
        }

        Check(type, declared);
        var contract = contracts.Of(type);
        if (!contract.IsExact)
            JsonOutput.Doubt();

        if (contract.Named is { } named)
        {
            JsonSerializer.Serialize(writer, value, named);
        }
        else if (value is string or bool && contract.IsExact)
        {
            JsonSerializer.Serialize(writer, value, contract.Info);
        }
        else
        {
            writer.WriteStartObject();
            writer.WriteString(TypeProperty, TypeNames.Of(type));
            writer.WritePropertyName(ValueProperty);
            JsonSerializer.Serialize(writer, value, contract.Info);
            writer.WriteEndObject();
        }
    }

    /// <summary>Returns false, and leaves the reader where it is, if the value names no type.</summary>
    public static bool TryRead(ref Utf8JsonReader reader, Type[] declared, JsonContracts contracts, out object? value)
    {
        value = reader.TokenType switch
        {
            JsonTokenType.String => reader.GetString(),
            JsonTokenType.True or JsonTokenType.False => reader.GetBoolean(),
            _ => null,
        };
        if (value is not null)
        {
            Check(value.GetType(), declared);
            return true;
        }

        var ahead = reader;
        if (ahead.TokenType != JsonTokenType.StartObject || !TryEnter(ref ahead, TypeProperty))
            return false;

        var name = ahead.GetString() ?? "";
        var type = contracts.HasOnlyDeclaredTypes ? FindDeclared(name, declared) : TypeNames.Resolve(name);
        Check(type, declared);
        var contract = contracts.Of(type);
        if (!TryEnter(ref ahead, ValueProperty))
        {
            value = JsonSerializer.Deserialize(ref reader, contract.Named ?? contract.Info);
            return true;
        }

        value = JsonSerializer.Deserialize(ref ahead, contract.Info);
        ahead.Read();
        reader = ahead;
        return true;
    }

    /// <summary>Moves to the value of the next property, if that has this name.</summary>
    private static bool TryEnter(ref Utf8JsonReader reader, string name) =>
        reader.Read() && reader.TokenType == JsonTokenType.PropertyName && reader.ValueTextEquals(name) && reader.Read();

    private static Type FindDeclared(string name, Type[] declared) =>
        Array.Find(declared, type => TypeNames.Of(type) == name)
        ?? throw new JsonException($"A value names another type than {string.Join<Type>(" or ", declared)}.");

    private static void Check(Type named, Type[] declared)
    {
        foreach (var type in declared)
        {
            if (CreatableTypes.Allows(type, named))
                return;
        }

        throw new NotSupportedException(
            $"No receiver creates a {named} for a member of type {string.Join<Type>(" or ", declared)}. Declare the member with its type.");
    }
}
