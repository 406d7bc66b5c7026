using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Unicode;
using Google.Protobuf;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using Messages = HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Broadcast.Packs;

/// <summary>Encodes and decodes the envelope of a pack (message <c>Pack</c> of overlay.proto).</summary>
internal static class PackCodec
{
    private const byte PackTag = (Messages.Envelope.PackFieldNumber << 3) | (int)WireFormat.WireType.LengthDelimited;

    /// <summary>The maximum length of a pack. A longer one could hold a message that, once unpacked, no longer fits into a frame.</summary>
    private const int MaxEnvelopeBytes = 32 << 10;

    /// <summary>Whether an envelope has the first byte and the length of a pack.</summary>
    public static bool LooksLikePack(ReadOnlySpan<byte> envelope) => envelope is [PackTag, ..] and { Length: <= MaxEnvelopeBytes };

    /// <summary>The number of bytes that a message adds to a pack.</summary>
    /// <param name="message">The message.</param>
    /// <param name="previous">The message before it, or null for the first.</param>
    public static int LengthOf(EnvelopeBody message, EnvelopeBody? previous) =>
        ProtobufWriter.LengthOfDelimitedField(LengthOfFields(message, previous));

    /// <summary>Encodes consecutive messages of one origin. All get the timestamp of the first.</summary>
    public static byte[] Encode(ReadOnlySpan<EnvelopeBody> messages, MessageProof? proof)
    {
        var length = EnvelopeCodec.LengthOfHead(messages[0]);
        for (var i = 0; i < messages.Length; i++)
            length += LengthOf(messages[i], i == 0 ? null : messages[i - 1]);

        var bytes = GC.AllocateUninitializedArray<byte>(ProtobufWriter.LengthOfDelimitedField(length) + EnvelopeCodec.LengthOfProof(proof));
        var writer = new ProtobufWriter(bytes);
        writer.BeginField(Messages.Envelope.PackFieldNumber, length);
        EnvelopeCodec.WriteHead(ref writer, messages[0]);
        for (var i = 0; i < messages.Length; i++)
            Write(ref writer, messages[i], i == 0 ? null : messages[i - 1]);

        EnvelopeCodec.WriteProof(ref writer, proof);
        return bytes;
    }

    /// <summary>
    /// Decodes a pack without copying its payloads. Each message gets the signature of the whole pack, which has not been checked.
    /// </summary>
    public static bool TryDecode(ReadOnlyMemory<byte> envelope, [NotNullWhen(true)] out EnvelopeBody[]? messages)
    {
        messages = null;

        // An envelope with a body is a single message, whatever else it holds. A pack's signature
        // covers exactly its messages, so its proof must have no Merkle path.
        if (!LooksLikePack(envelope.Span)
            || !ProtobufReader.TryReadField(ref envelope, out _, out _, out var pack)
            || !EnvelopeCodec.TrySplit(envelope, out var body, out var proof)
            || !body.IsEmpty
            || proof is { Count: > 1 } or { Path.IsEmpty: false }
            || !TryReadHead(pack, proof, out var previous, out var count))
            return false;

        var read = new EnvelopeBody[count];
        var reader = new FieldReader(pack.Span);
        for (var i = 0; reader.MoveNext();)
        {
            if (reader.FieldNumber != Messages.Pack.MessagesFieldNumber)
                continue;
            if (ReadMessage(reader.ContentIn(pack), previous) is not { } message)
                return false;

            read[i++] = previous = message;
        }

        messages = read;
        return true;
    }

    private static int LengthOfFields(EnvelopeBody message, EnvelopeBody? previous) =>
        (message.Type == previous?.Type ? 0 : ProtobufWriter.LengthOfText(message.Type))
        + ProtobufWriter.LengthOfDelimitedField(message.Payload.Length)
        + (message.ClientId is null ? 0 : ProtobufWriter.LengthOfText(message.ClientId));

    private static void Write(ref ProtobufWriter writer, EnvelopeBody message, EnvelopeBody? previous)
    {
        writer.BeginField(Messages.Pack.MessagesFieldNumber, LengthOfFields(message, previous));
        if (message.Type != previous?.Type)
            writer.WriteText(Messages.PackedMessage.TypeFieldNumber, message.Type);

        writer.WriteField(Messages.PackedMessage.PayloadFieldNumber, message.Payload.Span);
        if (message.ClientId is not null)
            writer.WriteText(Messages.PackedMessage.ClientIdFieldNumber, message.ClientId);
    }

    /// <summary>Counts the messages, and returns their shared fields as an empty message that precedes the first.</summary>
    private static bool TryReadHead(
        ReadOnlyMemory<byte> pack, MessageProof? proof, [NotNullWhen(true)] out EnvelopeBody? head, out int count)
    {
        head = null;
        count = 0;
        ReadOnlySpan<byte> origin = [];
        ulong incarnation = 0, first = 0, created = 0;
        var reader = new FieldReader(pack.Span);
        while (reader.MoveNext())
        {
            switch (reader.FieldNumber)
            {
                case Messages.Pack.OriginFieldNumber:
                    origin = reader.Content;
                    break;

                // The first guard also reads the incarnation. The stream field is reserved: only 0, the origin's broadcasts, is valid.
                case Messages.Pack.IncarnationFieldNumber when !BinaryPrimitives.TryReadUInt64LittleEndian(reader.Content, out incarnation):
                case Messages.Pack.StreamFieldNumber when reader.ValueOrLength != 0:
                    return false;
                case Messages.Pack.FirstSequenceFieldNumber:
                    first = reader.ValueOrLength;
                    break;
                case Messages.Pack.CreatedMicrosFieldNumber:
                    created = reader.ValueOrLength;
                    break;
                case Messages.Pack.MessagesFieldNumber:
                    count++;
                    break;
            }
        }

        if (!reader.IsAtEnd || origin.Length != PeerId.Size || count is < 2 or > Pack.MaxMessages
            || first == 0 || first > EnvelopeBody.FirstDirectSequence - (ulong)count)
            return false;

        head = new EnvelopeBody(new PeerId(origin), incarnation, first - 1, (long)created, Type: "", Payload: default) { Proof = proof };
        return true;
    }

    private static EnvelopeBody? ReadMessage(ReadOnlyMemory<byte> fields, EnvelopeBody previous)
    {
        var type = previous.Type;
        var payload = ReadOnlyMemory<byte>.Empty;
        var clientId = (string?)null;
        var reader = new FieldReader(fields.Span);
        while (reader.MoveNext())
        {
            switch (reader.FieldNumber)
            {
                case Messages.PackedMessage.PayloadFieldNumber:
                    payload = reader.ContentIn(fields);
                    break;
                case Messages.PackedMessage.TypeFieldNumber or Messages.PackedMessage.ClientIdFieldNumber
                    when !Utf8.IsValid(reader.Content):
                    return null;
                case Messages.PackedMessage.TypeFieldNumber:
                    type = Encoding.UTF8.GetString(reader.Content);
                    break;
                case Messages.PackedMessage.ClientIdFieldNumber:
                    clientId = reader.Content.IsEmpty ? null : Encoding.UTF8.GetString(reader.Content);
                    break;
            }
        }

        return !reader.IsAtEnd || type.Length > EnvelopeBody.MaxTypeLength
            ? null
            : previous with { Sequence = previous.Sequence + 1, Type = type, Payload = payload, ClientId = clientId };
    }
}
