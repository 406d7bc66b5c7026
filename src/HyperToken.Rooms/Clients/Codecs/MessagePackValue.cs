using System.Text.Unicode;
using MessagePack;

namespace HyperToken.Rooms.Clients;

/// <summary>Skips MessagePack values and checks that clients can read them.</summary>
internal static class MessagePackValue
{
    public const string Malformed = "The message is not valid MessagePack.";
    public const string TooDeep = "The message is nested too deeply.";
    public const string ForbiddenKey = "The message has a key that is neither text nor a number, or the key __proto__.";
    public const string BadTimestamp = "The message has a timestamp of invalid length.";

    /// <summary>Skips one value with everything in it.</summary>
    /// <param name="reader">The reader. It is positioned after the value, unless an error is returned.</param>
    /// <param name="depth">The number of arrays and maps around the value.</param>
    /// <returns>A description of the error, or null.</returns>
    public static string? Skip(ref MessagePackReader reader, int depth)
    {
        switch (reader.NextMessagePackType)
        {
            case MessagePackType.Array or MessagePackType.Map when depth >= ClientMessage.MaxDepth:
                return TooDeep;
            case MessagePackType.Array:
                for (var left = reader.ReadArrayHeader(); left > 0; left--)
                {
                    if (Skip(ref reader, depth + 1) is { } error)
                        return error;
                }

                return null;
            case MessagePackType.Map:
                for (var left = reader.ReadMapHeader(); left > 0; left--)
                {
                    if ((SkipKey(ref reader, out _) ?? Skip(ref reader, depth + 1)) is { } error)
                        return error;
                }

                return null;
            case MessagePackType.String:
                reader.TryReadStringSpan(out var text);
                return Utf8.IsValid(text) ? null : ClientMessage.NotUtf8;
            case MessagePackType.Extension:
                return IsReadable(reader.ReadExtensionFormat()) ? null : BadTimestamp;
            default:
                reader.Skip();
                return null;
        }
    }

    /// <summary>Skips a key, which must be text or a number in JavaScript.</summary>
    /// <param name="reader">The reader.</param>
    /// <param name="name">The key. It stays empty if the key is a number.</param>
    /// <returns>A description of the error, or null.</returns>
    public static string? SkipKey(ref MessagePackReader reader, out ReadOnlySpan<byte> name)
    {
        name = default;
        switch (reader.NextMessagePackType)
        {
            case MessagePackType.Integer or MessagePackType.Float:
                reader.Skip();
                return null;
            case MessagePackType.String:
                name = reader.ReadStringSequence()!.Value.FirstSpan;
                if (!Utf8.IsValid(name))
                    return ClientMessage.NotUtf8;

                return name.SequenceEqual("__proto__"u8) ? ForbiddenKey : null;
            default:
                return ForbiddenKey;
        }
    }

    /// <summary>Whether JavaScript can read an extension: a timestamp has 4, 8 or 12 bytes.</summary>
    public static bool IsReadable(in ExtensionResult extension) =>
        extension.TypeCode != ReservedMessagePackExtensionTypeCode.DateTime || extension.Data.Length is 4 or 8 or 12;

    /// <summary>
    /// Whether this exception from the MessagePack package means that a value is truncated, starts with the unused type byte, or claims a
    /// length of more than 2^31.
    /// </summary>
    public static bool IsMalformed(Exception exception) =>
        exception is EndOfStreamException or MessagePackSerializationException or ArgumentOutOfRangeException or OverflowException;
}
