using Google.Protobuf;

namespace HyperToken.Overlay.Wire;

/// <summary>Reads protobuf messages from others, who may have sent anything.</summary>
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
    /// Reads a whole message with its generated parser, except for one field of bytes, which stays where it is. Returns null if the message
    /// is malformed. If it has parts that only the generated parser knows, that reads the field too, and <paramref name="content"/> is
    /// null.
    /// </summary>
    public static TMessage? TryParseAround<TMessage>(
        MessageParser<TMessage> parser, ReadOnlyMemory<byte> bytes, int field, out ReadOnlyMemory<byte>? content)
        where TMessage : class, IMessage<TMessage>
    {
        var reader = new FieldReader(bytes.Span);
        var (start, end, count) = (0, 0, 0);
        content = null;
        for (var at = 0; reader.MoveNext(); at = reader.End)
        {
            if (reader.Field == field && reader.Type == WireFormat.WireType.LengthDelimited)
                (start, end, content, count) = (at, reader.End, reader.ContentIn(bytes), count + 1);
        }

        if (!reader.IsAtEnd || count > 1)
            (start, end, content) = (0, 0, null);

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

    /// <summary>Reads the next field: a number, or content that has a length. A number of fixed length comes as content.</summary>
    public static bool TryReadField(ref ReadOnlyMemory<byte> bytes, out ulong field, out ulong number, out ReadOnlyMemory<byte> content)
    {
        var reader = new FieldReader(bytes.Span);
        var isRead = reader.MoveNext();
        (field, number, content) = ((ulong)reader.Field, reader.Number, reader.ContentIn(bytes));
        bytes = bytes[reader.End..];
        return isRead;
    }
}
