using Google.Protobuf;

namespace HyperToken.Overlay.Wire;

/// <summary>Parses untrusted protobuf messages.</summary>
internal static class ProtobufReader
{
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

    /// <summary>
    /// Parses a message with its generated parser, but returns one bytes field in <paramref name="content"/> without copying it. If the
    /// field occurs more than once, or <see cref="FieldReader"/> cannot read the whole message, the generated parser reads the field too,
    /// and <paramref name="content"/> is null. Returns null if the message is malformed.
    /// </summary>
    public static TMessage? TryParseAndSliceField<TMessage>(
        MessageParser<TMessage> parser, ReadOnlyMemory<byte> bytes, int field, out ReadOnlyMemory<byte>? content)
        where TMessage : class, IMessage<TMessage>
    {
        var reader = new FieldReader(bytes.Span);
        var start = 0;
        var end = 0;
        var count = 0;
        content = null;
        for (var at = 0; reader.MoveNext(); at = reader.End)
        {
            if (reader.FieldNumber == field && reader.Type == WireFormat.WireType.LengthDelimited)
            {
                start = at;
                end = reader.End;
                content = reader.ContentIn(bytes);
                count++;
            }
        }

        if (!reader.IsAtEnd || count > 1)
        {
            start = 0;
            end = 0;
            content = null;
        }

        try
        {
            var message = parser.ParseFrom(bytes.Span[..start]);
            message.MergeFrom(bytes.Span[end..]);
            return message;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <summary>
    /// Reads the next field and advances past it. A varint is returned as the value; other types are returned as content.
    /// </summary>
    public static bool TryReadField(ref ReadOnlyMemory<byte> bytes, out ulong field, out ulong value, out ReadOnlyMemory<byte> content)
    {
        var reader = new FieldReader(bytes.Span);
        var isRead = reader.MoveNext();
        field = (ulong)reader.FieldNumber;
        value = reader.ValueOrLength;
        content = reader.ContentIn(bytes);
        bytes = bytes[reader.End..];
        return isRead;
    }
}
