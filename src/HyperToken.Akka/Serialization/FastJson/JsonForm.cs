using System.Text.Json;

namespace HyperToken.Serialization;

/// <summary>How <see cref="FastJson"/> writes and reads one type. A result of false leaves the whole message to Json.NET.</summary>
internal abstract class JsonForm<T>
{
    /// <summary>Whether a member with this value is omitted, as in <see cref="JsonDefaults"/>.</summary>
    public virtual bool IsZero(T value) => typeof(T).IsValueType ? EqualityComparer<T>.Default.Equals(value, default) : value is null;

    /// <summary>Writes a value that is not null.</summary>
    public abstract bool TryWrite(JsonOutput output, T value);

    /// <summary>Reads a value that is not null. The reader starts on its first token, and ends on its last.</summary>
    public abstract bool TryRead(ref Utf8JsonReader reader, out T value);

    public bool TryWriteItem(JsonOutput output, T value)
    {
        if (value is not null)
            return TryWrite(output, value);

        output.Json.WriteNullValue();
        return true;
    }

    public bool TryReadItem(ref Utf8JsonReader reader, out T value)
    {
        value = default!;
        return reader.TokenType == JsonTokenType.Null ? value is null : TryRead(ref reader, out value);
    }
}

/// <summary>The form of a type that can be a whole message.</summary>
internal interface IMessageForm
{
    bool TryWriteMessage(JsonOutput output, object message);

    object? TryReadMessage(ref Utf8JsonReader reader);
}

internal static class JsonTokens
{
    /// <summary>Moves to the value of the current property, if that has the given name.</summary>
    public static bool TryEnter(this ref Utf8JsonReader reader, ReadOnlySpan<byte> name) =>
        reader.TokenType == JsonTokenType.PropertyName && reader.ValueSpan.SequenceEqual(name) && reader.Read();

    /// <summary>Moves from the start of an object to the text of its first property, if that has the given name.</summary>
    public static bool TryOpen(this ref Utf8JsonReader reader, ReadOnlySpan<byte> name) =>
        reader.TokenType == JsonTokenType.StartObject && reader.Read() && reader.TryEnter(name) && reader.TokenType == JsonTokenType.String;

    public static bool TryClose(this ref Utf8JsonReader reader) => reader.Read() && reader.TokenType == JsonTokenType.EndObject;
}
