using System.Text.Unicode;
using MessagePack;

namespace HyperToken.Rooms.Clients;

/// <summary>
/// Converts MessagePack to JSON with the same result as a JavaScript relay that decodes one and encodes the other. Bytes become
/// an object, dates become text, and NaN and infinities become null.
/// </summary>
internal static class MessagePackToJson
{
    /// <summary>JSON can be 14 times as long as MessagePack. Longer results than this would let one client fill the memory.</summary>
    private const int MaxBytes = 64 << 20;

    /// <summary>The longest text of one byte in an array: its index, its value and the punctuation.</summary>
    private const int MaxTextOfByte = 14;

    /// <summary>
    /// Converts a value. Returns null if the MessagePack is invalid or the JSON grows beyond 64 MiB. The length is checked before each
    /// element is written, so the last element may take the result over that limit.
    /// </summary>
    public static byte[]? TryConvert(ReadOnlyMemory<byte> body)
    {
        try
        {
            var reader = new MessagePackReader(body);
            var writer = new JsonWriter(body.Length + (body.Length / 2) + 16);
            return TryWrite(ref reader, writer, depth: 0) && reader.End ? writer.Written.ToArray() : null;
        }
        catch (Exception exception) when (MessagePackValue.IsMalformed(exception))
        {
            return null;
        }
    }

    private static bool TryWrite(ref MessagePackReader reader, JsonWriter writer, int depth)
    {
        if (writer.Written.Length > MaxBytes)
            return false;

        switch (reader.NextMessagePackType)
        {
            case MessagePackType.Array:
                return depth < ClientMessage.MaxDepth && TryWriteArray(ref reader, writer, depth + 1);
            case MessagePackType.Map:
                return depth < ClientMessage.MaxDepth && TryWriteMap(ref reader, writer, depth + 1);
            case MessagePackType.Boolean:
                writer.Raw(reader.ReadBoolean() ? "true"u8 : "false"u8);
                return true;
            case MessagePackType.Integer or MessagePackType.Float:
                writer.Number(reader.ReadDouble());
                return true;
            case MessagePackType.String:
                reader.TryReadStringSpan(out var text);
                if (!Utf8.IsValid(text))
                    return false;

                writer.String(text);
                return true;
            case MessagePackType.Binary:
                return TryWriteBytes(reader.ReadBytes()!.Value.FirstSpan, writer);
            case MessagePackType.Extension:
                return TryWriteExtension(reader.ReadExtensionFormat(), writer);
            default:
                reader.ReadNil();
                writer.Raw("null"u8);
                return true;
        }
    }

    private static bool TryWriteArray(ref MessagePackReader reader, JsonWriter writer, int depth)
    {
        writer.Raw("["u8);
        var count = reader.ReadArrayHeader();
        for (var i = 0; i < count; i++)
        {
            if (i > 0)
                writer.Raw(","u8);

            if (!TryWrite(ref reader, writer, depth))
                return false;
        }

        writer.Raw("]"u8);
        return true;
    }

    private static bool TryWriteMap(ref MessagePackReader reader, JsonWriter writer, int depth)
    {
        writer.Raw("{"u8);
        var count = reader.ReadMapHeader();
        for (var i = 0; i < count; i++)
        {
            if (i > 0)
                writer.Raw(","u8);

            if (!TryWriteKey(ref reader, writer))
                return false;

            writer.Raw(":"u8);
            if (!TryWrite(ref reader, writer, depth))
                return false;
        }

        writer.Raw("}"u8);
        return true;
    }

    private static bool TryWriteKey(ref MessagePackReader reader, JsonWriter writer)
    {
        if (reader.NextMessagePackType is MessagePackType.Integer or MessagePackType.Float)
        {
            writer.NumberString(reader.ReadDouble());
            return true;
        }

        if (MessagePackValue.SkipKey(ref reader, out var name) is not null)
            return false;

        writer.String(name);
        return true;
    }

    private static bool TryWriteExtension(in ExtensionResult extension, JsonWriter writer)
    {
        if (!MessagePackValue.IsReadable(extension))
            return false;

        var content = extension.Data.FirstSpan;
        if (extension.TypeCode == ReservedMessagePackExtensionTypeCode.DateTime)
        {
            writer.Date(JavaScriptDate.Milliseconds(content));
            return true;
        }

        writer.Raw("{\"type\":"u8);
        writer.Number(extension.TypeCode);
        writer.Raw(",\"data\":"u8);
        if (!TryWriteBytes(content, writer))
            return false;

        writer.Raw("}"u8);
        return true;
    }

    private static bool TryWriteBytes(ReadOnlySpan<byte> content, JsonWriter writer)
    {
        if (content.Length > MaxBytes / MaxTextOfByte)
            return false;

        writer.Bytes(content);
        return true;
    }
}
