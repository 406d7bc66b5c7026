using Google.Protobuf;

namespace HyperToken.Overlay.Wire;

/// <summary>Reads the fields of a protobuf message where they are. The generated parser would copy each of them.</summary>
internal static class ProtobufReader
{
    private const int MaxNumberBytes = 10;
    private const int MaxField = (1 << 29) - 1;

    /// <summary>Reads a whole message with its generated parser. Returns null if it is malformed.</summary>
    public static TMessage? TryParse<TMessage>(MessageParser<TMessage> parser, ReadOnlySpan<byte> bytes)
        where TMessage : class, IMessage<TMessage>
    {
        try
        {
            return parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <summary>Reads the next field: a number, or content that has a length. A number of fixed length comes as content.</summary>
    public static bool TryReadField(ref ReadOnlyMemory<byte> bytes, out ulong field, out ulong number, out ReadOnlyMemory<byte> content)
    {
        (number, content) = (0, default);
        if (!TryReadNumber(ref bytes, out field))
            return false;

        var type = (WireFormat.WireType)(field & 7);
        field >>= 3;

        // The generated parser, which peers of version 0.1 use, reads other fields from these, or none.
        if (field is 0 or > MaxField)
            return false;
        if (type is WireFormat.WireType.Varint or WireFormat.WireType.LengthDelimited && !TryReadNumber(ref bytes, out number))
            return false;

        var length = type switch
        {
            WireFormat.WireType.Varint => 0UL,
            WireFormat.WireType.LengthDelimited => number,
            WireFormat.WireType.Fixed32 => 4UL,
            WireFormat.WireType.Fixed64 => 8UL,
            _ => ulong.MaxValue,
        };
        if (length > (ulong)bytes.Length)
            return false;

        content = bytes[..(int)length];
        bytes = bytes[(int)length..];
        return true;
    }

    private static bool TryReadNumber(ref ReadOnlyMemory<byte> bytes, out ulong number)
    {
        number = 0;
        var span = bytes.Span;
        for (var i = 0; i < MaxNumberBytes && i < span.Length; i++)
        {
            var part = span[i];
            number |= (ulong)(part & 0x7F) << (7 * i);
            if (part > 0x7F)
                continue;

            bytes = bytes[(i + 1)..];
            return true;
        }

        return false;
    }
}
