using System.Text;
using System.Text.Unicode;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Wire;
using static Google.Protobuf.WireFormat;

namespace HyperToken.Messaging.Payloads;

/// <summary>
/// Encodes and decodes the protobuf message <c>TopicPayload</c>. Every object passes through here, and the generated classes would take a
/// third of a receiver's time.
/// </summary>
internal static class TopicPayloadCodec
{
    /// <summary>
    /// The strings of the last message that this thread decoded. The next message usually has the same strings, which saves allocations.
    /// </summary>
    [ThreadStatic]
    private static Texts? _last;

    public static byte[] Encode(TopicMessage message)
    {
        var serializer = (ulong)message.SerializerId;
        var isSelective = message.IsSelective ? 1UL : 0;
        var length = LengthOf(message.Topic) + LengthOf(message.Manifest) + LengthOf(message.Sender) + LengthOf(message.TraceParent)
            + LengthOf(message.TypeName) + ProtobufWriter.LengthOfField(serializer) + ProtobufWriter.LengthOfField(isSelective)
            + ProtobufWriter.LengthOfField(message.Stamp.Id) + ProtobufWriter.LengthOfField((ulong)message.Stamp.PublishedAt.Micros)
            + (message.Metadata is null ? 0 : ProtobufWriter.LengthOfDelimitedField(message.Metadata.Length))
            + (message.Content.IsEmpty ? 0 : ProtobufWriter.LengthOfDelimitedField(message.Content.Length));
        var bytes = GC.AllocateUninitializedArray<byte>(length);
        var writer = new ProtobufWriter(bytes);
        Write(ref writer, TopicPayload.TopicFieldNumber, message.Topic);
        writer.WriteField(TopicPayload.SerializerFieldNumber, serializer);
        Write(ref writer, TopicPayload.ManifestFieldNumber, message.Manifest);
        if (!message.Content.IsEmpty)
            writer.WriteField(TopicPayload.ContentFieldNumber, message.Content.Span);

        Write(ref writer, TopicPayload.SenderFieldNumber, message.Sender);
        writer.WriteField(TopicPayload.IsSelectiveFieldNumber, isSelective);
        Write(ref writer, TopicPayload.TraceParentFieldNumber, message.TraceParent);
        writer.WriteField(TopicPayload.IdFieldNumber, message.Stamp.Id);
        writer.WriteField(TopicPayload.PublishedAtFieldNumber, (ulong)message.Stamp.PublishedAt.Micros);
        if (message.Metadata is not null)
            writer.WriteField(TopicPayload.MetadataFieldNumber, message.Metadata);
        Write(ref writer, TopicPayload.TypeNameFieldNumber, message.TypeName);

        return bytes;
    }

    /// <summary>Returns null if the payload is malformed. The content gets an array of its own, as serializers need it.</summary>
    public static TopicMessage? TryDecode(ReadOnlySpan<byte> payload)
    {
        ReadOnlySpan<byte> topic = [], manifest = [], content = [], sender = [], traceParent = [], metadata = [];
        ulong serializer = 0, isSelective = 0, id = 0, publishedAt = 0;

        // The last of repeated fields wins, but the generated parser also refuses an earlier string that is not UTF-8.
        var isValid = true;
        var reader = new FieldReader(payload);
        while (reader.MoveNext())
        {
            switch (reader.FieldNumber, reader.Type)
            {
                case (TopicPayload.TopicFieldNumber, WireType.LengthDelimited):
                    isValid &= Utf8.IsValid(topic);
                    topic = reader.Content;
                    break;
                case (TopicPayload.SerializerFieldNumber, WireType.Varint):
                    serializer = reader.ValueOrLength;
                    break;
                case (TopicPayload.ManifestFieldNumber, WireType.LengthDelimited):
                    isValid &= Utf8.IsValid(manifest);
                    manifest = reader.Content;
                    break;
                case (TopicPayload.ContentFieldNumber, WireType.LengthDelimited):
                    content = reader.Content;
                    break;
                case (TopicPayload.SenderFieldNumber, WireType.LengthDelimited):
                    isValid &= Utf8.IsValid(sender);
                    sender = reader.Content;
                    break;
                case (TopicPayload.IsSelectiveFieldNumber, WireType.Varint):
                    isSelective = reader.ValueOrLength;
                    break;
                case (TopicPayload.TraceParentFieldNumber, WireType.LengthDelimited):
                    isValid &= Utf8.IsValid(traceParent);
                    traceParent = reader.Content;
                    break;
                case (TopicPayload.MetadataFieldNumber, WireType.LengthDelimited):
                    metadata = reader.Content;
                    break;
                case (TopicPayload.IdFieldNumber, WireType.Varint):
                    id = reader.ValueOrLength;
                    break;
                case (TopicPayload.PublishedAtFieldNumber, WireType.Varint):
                    publishedAt = reader.ValueOrLength;
                    break;
            }
        }

        var last = _last ??= new Texts();
        if (!isValid || !reader.IsAtEnd || !TryRead(topic, ref last.Topic) || !TryRead(manifest, ref last.Manifest)
            || !TryRead(sender, ref last.Sender) || !TryRead(traceParent, ref last.TraceParent))
            return null;

        var copy = GC.AllocateUninitializedArray<byte>(content.Length);
        content.CopyTo(copy);
        return new TopicMessage(last.Topic, (int)serializer, last.Manifest, copy, last.Sender)
        {
            IsSelective = isSelective != 0,
            TraceParent = last.TraceParent,
            Metadata = metadata.IsEmpty ? null : metadata.ToArray(),
            Stamp = new ObjectStamp(id, new Instant((long)publishedAt)),
        };
    }

    private static int LengthOf(string text) => text.Length == 0 ? 0 : ProtobufWriter.LengthOfText(text);

    private static void Write(ref ProtobufWriter writer, int field, string text)
    {
        if (text.Length > 0)
            writer.WriteText(field, text);
    }

    private static bool TryRead(ReadOnlySpan<byte> bytes, ref string text)
    {
        if (Ascii.Equals(bytes, text))
            return true;
        if (!Utf8.IsValid(bytes))
            return false;

        text = Encoding.UTF8.GetString(bytes);
        return true;
    }

    private sealed class Texts
    {
        public string Topic = "", Manifest = "", Sender = "", TraceParent = "";
    }
}
