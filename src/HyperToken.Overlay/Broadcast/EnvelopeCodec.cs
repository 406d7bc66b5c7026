using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using Messages = HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Broadcast;

/// <summary>Encodes and decodes envelopes (messages <c>Envelope</c> and <c>Body</c> of overlay.proto).</summary>
internal static class EnvelopeCodec
{
    /// <summary>Encodes a message with its signature (<see cref="MessageProof"/>), if it has one.</summary>
    public static byte[] Encode(EnvelopeBody body)
    {
        var length = LengthOfBody(body);
        var bytes = GC.AllocateUninitializedArray<byte>(ProtobufWriter.LengthOfDelimitedField(length) + LengthOfProof(body.Proof));
        var writer = new ProtobufWriter(bytes);
        writer.BeginField(Messages.Envelope.BodyFieldNumber, length);
        WriteBody(body, writer.Reserve(length));
        WriteProof(ref writer, body.Proof);
        return bytes;
    }

    /// <summary>Encodes what the origin of a message signs.</summary>
    public static byte[] EncodeBody(EnvelopeBody body)
    {
        var bytes = new byte[LengthOfBody(body)];
        WriteBody(body, bytes);
        return bytes;
    }

    /// <summary>The length of what <see cref="WriteBody"/> writes.</summary>
    public static int LengthOfBody(EnvelopeBody body) =>
        LengthOfHead(body)
        + (body.Type.Length == 0 ? 0 : ProtobufWriter.LengthOfText(body.Type))
        + (body.Payload.IsEmpty ? 0 : ProtobufWriter.LengthOfDelimitedField(body.Payload.Length))
        + (body.Target is null ? 0 : ProtobufWriter.LengthOfDelimitedField(PeerId.Size))
        + (string.IsNullOrEmpty(body.ClientId) ? 0 : ProtobufWriter.LengthOfText(body.ClientId))
        + (body.Chunk is null ? 0 : ProtobufWriter.LengthOfDelimitedField(ToMessage(body.Chunk).CalculateSize()))
        + (body.Request is null ? 0 : ProtobufWriter.LengthOfDelimitedField(ToMessage(body.Request).CalculateSize()));

    /// <summary>
    /// Writes a body: its fields in the order of their numbers, without empty ones. That must never change, because the receivers of a
    /// pack write its bodies again to check the signature.
    /// </summary>
    public static void WriteBody(EnvelopeBody body, Span<byte> bytes)
    {
        var writer = new ProtobufWriter(bytes);
        WriteHead(ref writer, body);
        if (body.Type.Length > 0)
            writer.WriteText(Messages.Body.TypeFieldNumber, body.Type);
        if (!body.Payload.IsEmpty)
            writer.WriteField(Messages.Body.PayloadFieldNumber, body.Payload.Span);
        if (body.Target is { } target)
            WriteId(ref writer, Messages.Body.TargetFieldNumber, target);
        if (!string.IsNullOrEmpty(body.ClientId))
            writer.WriteText(Messages.Body.ClientIdFieldNumber, body.ClientId);
        if (body.Chunk is { } chunk)
            writer.WriteField(Messages.Body.ChunkFieldNumber, ToMessage(chunk).ToByteArray());

        if (body.Request is { } request)
            writer.WriteField(Messages.Body.RequestFieldNumber, ToMessage(request).ToByteArray());
    }

    /// <summary>The length of what <see cref="WriteHead"/> writes.</summary>
    public static int LengthOfHead(EnvelopeBody body) =>
        ProtobufWriter.LengthOfDelimitedField(PeerId.Size)
        + ProtobufWriter.LengthOfFixed(body.Incarnation)
        + ProtobufWriter.LengthOfField(body.Sequence)
        + ProtobufWriter.LengthOfField((ulong)body.CreatedMicros);

    /// <summary>Writes the four fields with which both a body and a pack begin.</summary>
    public static void WriteHead(ref ProtobufWriter writer, EnvelopeBody body)
    {
        WriteId(ref writer, Messages.Body.OriginFieldNumber, body.Origin);
        writer.WriteFixed(Messages.Body.IncarnationFieldNumber, body.Incarnation);
        writer.WriteField(Messages.Body.SequenceFieldNumber, body.Sequence);
        writer.WriteField(Messages.Body.CreatedMicrosFieldNumber, (ulong)body.CreatedMicros);
    }

    /// <summary>Adds the proof to an encoded message.</summary>
    public static byte[] Wrap(ReadOnlySpan<byte> body, MessageProof? proof)
    {
        var bytes = new byte[ProtobufWriter.LengthOfDelimitedField(body.Length) + LengthOfProof(proof)];
        var writer = new ProtobufWriter(bytes);
        writer.WriteField(Messages.Envelope.BodyFieldNumber, body);
        WriteProof(ref writer, proof);
        return bytes;
    }

    /// <summary>The length of what <see cref="WriteProof"/> writes.</summary>
    public static int LengthOfProof(MessageProof? proof) => proof is null
        ? 0
        : ProtobufWriter.LengthOfDelimitedField(proof.Point.Length) + ProtobufWriter.LengthOfDelimitedField(proof.Signature.Length)
            + (proof.Count == 1 ? 0 : LengthOfMerklePath(proof));

    /// <summary>Writes the fields that follow the body or the pack in a signed envelope.</summary>
    public static void WriteProof(ref ProtobufWriter writer, MessageProof? proof)
    {
        if (proof is null)
            return;

        writer.WriteField(Messages.Envelope.OriginKeyFieldNumber, proof.Point.Span);
        writer.WriteField(Messages.Envelope.SignatureFieldNumber, proof.Signature.Span);
        if (proof.Count == 1)
            return;

        writer.WriteField(Messages.Envelope.IndexFieldNumber, (ulong)proof.Index);
        writer.WriteField(Messages.Envelope.CountFieldNumber, (ulong)proof.Count);
        writer.WriteField(Messages.Envelope.PathFieldNumber, proof.Path.Span);
    }

    /// <summary>Decodes a message. It checks neither the signature nor the hashes of a chunk.</summary>
    public static bool TryDecode(ReadOnlyMemory<byte> bytes, [NotNullWhen(true)] out EnvelopeBody? body)
    {
        body = null;
        if (!TrySplit(bytes, out var encoded, out var proof))
            return false;

        var message = ProtobufReader.TryParseAndSliceField(
            Messages.Body.Parser, encoded, Messages.Body.PayloadFieldNumber, out var payload);
        if (message is null
            || message.Origin.Length != PeerId.Size
            || (message.Target.Length != 0 && message.Target.Length != PeerId.Size)
            || message.Type.Length > EnvelopeBody.MaxTypeLength
            || message.Sequence == 0)
            return false;

        body = new EnvelopeBody(
            new PeerId(message.Origin.Span),
            message.Incarnation,
            message.Sequence,
            message.CreatedMicros,
            message.Type,
            payload ?? message.Payload.Memory,
            message.Target.IsEmpty ? null : new PeerId(message.Target.Span),
            message.ClientId.Length == 0 ? null : message.ClientId)
        {
            Chunk = message.Chunk is { } chunk ? FromMessage(chunk) : null,
            Request = message.Request is { } request && !message.Target.IsEmpty ? FromMessage(request) : null,
            Proof = proof,
        };

        return body.Chunk?.Fits(body.Payload.Length) != false;
    }

    private static Messages.Chunk ToMessage(Chunk chunk) => new()
    {
        Message = chunk.MessageSequence,
        Index = (uint)chunk.Index,
        Count = (uint)chunk.Count,
        Length = (uint)chunk.MessageLength,
        Root = UnsafeByteOperations.UnsafeWrap(chunk.MerkleRoot),
        Path = UnsafeByteOperations.UnsafeWrap(chunk.MerklePath),
    };

    private static Messages.RequestHeader ToMessage(RequestHeader header) => new()
    {
        Part = (uint)header.Part,
        RequestHigh = header.Request.High,
        RequestLow = header.Request.Low,
        TimeoutMillis = header.TimeoutMillis,
        Channel = UnsafeByteOperations.UnsafeWrap(header.Channel?.ToByteArray() ?? []),
    };

    private static RequestHeader FromMessage(Messages.RequestHeader header) =>
        new((RequestPart)header.Part, new MessageId(header.RequestHigh, header.RequestLow), header.TimeoutMillis)
        {
            Channel = header.Channel.Length == ChannelId.Size ? ChannelId.Read(header.Channel.Span) : null,
        };

    /// <summary>Converts a parsed chunk header. Numbers out of range become negative, which makes the chunk invalid.</summary>
    private static Chunk FromMessage(Messages.Chunk chunk) =>
        new(chunk.Message, (int)chunk.Index, (int)chunk.Count, (int)chunk.Length, chunk.Root.Memory, chunk.Path.Memory);

    /// <summary>
    /// Finds the parts of an envelope. The generated parser would copy them first, and most envelopes are only forwarded.
    /// </summary>
    /// <param name="envelope">The encoded envelope.</param>
    /// <param name="body">The encoded body. Empty if there is none.</param>
    /// <param name="proof">The proof, which has not been checked. Null if the message is not signed.</param>
    /// <returns>False if the envelope is malformed.</returns>
    public static bool TrySplit(ReadOnlyMemory<byte> envelope, out ReadOnlyMemory<byte> body, out MessageProof? proof)
    {
        body = default;
        proof = null;
        ReadOnlyMemory<byte> originKey = default, signature = default, path = default;
        var index = 0UL;
        var count = 1UL;
        while (!envelope.IsEmpty)
        {
            if (!ProtobufReader.TryReadField(ref envelope, out var field, out var number, out var content))
                return false;

            switch (field)
            {
                case Messages.Envelope.BodyFieldNumber:
                    body = content;
                    break;
                case Messages.Envelope.OriginKeyFieldNumber:
                    originKey = content;
                    break;
                case Messages.Envelope.SignatureFieldNumber:
                    signature = content;
                    break;
                case Messages.Envelope.IndexFieldNumber:
                    index = number;
                    break;
                case Messages.Envelope.CountFieldNumber:
                    count = number;
                    break;
                case Messages.Envelope.PathFieldNumber:
                    path = content;
                    break;
            }
        }

        if (count is 0 or > MessageProof.MaxCount || index >= count)
            return false;

        proof = signature.IsEmpty ? null : new MessageProof(originKey, signature, (int)index, (int)count, path);
        return true;
    }

    private static void WriteId(ref ProtobufWriter writer, int field, in PeerId id)
    {
        writer.BeginField(field, PeerId.Size);
        id.Write(writer.Reserve(PeerId.Size));
    }

    private static int LengthOfMerklePath(MessageProof proof) =>
        ProtobufWriter.LengthOfField((ulong)proof.Index) + ProtobufWriter.LengthOfField((ulong)proof.Count)
        + ProtobufWriter.LengthOfDelimitedField(proof.Path.Length);
}
