using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using HyperToken.Overlay.Clients;
using MessagePack;

namespace HyperToken.Rooms.Clients;

/// <summary>
/// Reads MessagePack messages in one pass and forwards them as the client wrote them, with the sender's id inserted and
/// <c>directPeerIds</c> removed. JavaScript clients decode invalid UTF-8 in their own ways, so a key could be spelled to escape detection
/// here. Invalid text is therefore refused. Only one key for the sender's id is kept.
/// </summary>
internal static class MessagePackEnvelope
{
    /// <summary>The key for the sender's id, encoded as a short string of ten bytes.</summary>
    private static readonly byte[] Key = [0xaa, .. "fromPeerId"u8];

    /// <summary>Returns an error text, or null. <paramref name="hasModule"/> says whether the sender uses <c>hypertoken.js</c>.</summary>
    public static string? TryRead(ReadOnlyMemory<byte> frame, int maxBytes, bool hasModule, [NotNullWhen(true)] out ClientMessage? message)
    {
        message = null;
        if (BinaryFrame.TryUnpack(frame, maxBytes, out var body) is { } unpackError)
            return unpackError;

        var fields = new EnvelopeFields { HasModule = hasModule };
        var scan = new SenderScan();
        if (Read(body, ref fields, ref scan) is { } error)
            return error;

        if (scan.PartsToRemove is { } partsToRemove)
            body = MessagePackRepair.WithoutPairs(body, partsToRemove);

        message = fields.Message(MessageFormat.Binary, frame, body, scan.Slot);
        return null;
    }

    /// <summary>Returns the message with the sender's id inserted, preceded by flags of zero.</summary>
    public static byte[] WithSender(ReadOnlyMemory<byte> body, SenderSlot slot, string fromPeerId)
    {
        var reader = new MessagePackReader(body);
        var count = reader.ReadMapHeader();
        var frame = new ArrayBufferWriter<byte>(BinaryFrame.HeadBytes + body.Length + Key.Length + (3 * fromPeerId.Length) + 16);
        var writer = new MessagePackWriter(frame);
        writer.WriteRaw([0]);
        writer.WriteMapHeader(slot.Kind == SenderSlotKind.Value ? count : count + 1);
        writer.WriteRaw(body.Span[(int)reader.Consumed..slot.Start]);
        if (slot.Kind != SenderSlotKind.Value)
            writer.WriteRaw(Key);

        writer.Write(fromPeerId);
        writer.WriteRaw(body.Span[slot.End..]);
        writer.Flush();
        return frame.WrittenSpan.ToArray();
    }

    private static string? Read(ReadOnlyMemory<byte> body, ref EnvelopeFields fields, ref SenderScan scan)
    {
        try
        {
            var reader = new MessagePackReader(body);
            return ReadMap(ref reader, ref fields, ref scan);
        }
        catch (Exception exception) when (MessagePackValue.IsMalformed(exception))
        {
            return MessagePackValue.Malformed;
        }
    }

    private static string? ReadMap(ref MessagePackReader reader, ref EnvelopeFields fields, ref SenderScan scan)
    {
        if (reader.NextMessagePackType != MessagePackType.Map)
            return "The message is not an object.";

        for (var left = reader.ReadMapHeader(); left > 0; left--)
        {
            var previousEnd = (int)reader.Consumed;
            if (MessagePackValue.SkipKey(ref reader, out var name) is { } badKey)
                return badKey;

            var start = (int)reader.Consumed;
            var value = reader.CreatePeekReader();
            var error = name.SequenceEqual("payload"u8)
                ? ReadPayload(ref reader, ref fields)
                : MessagePackValue.Skip(ref reader, depth: 1);
            if (error is not null)
                return error;

            if (name.SequenceEqual("fromPeerId"u8))
                scan.RecordSenderKey(start, (int)reader.Consumed, previousEnd);
            else if (name.SequenceEqual("type"u8))
                fields.Type = ReadString(ref value);
            else if (name.SequenceEqual("targetPeerId"u8))
                fields.TargetPeerId = ReadTarget(ref value);
            else if (name.SequenceEqual("roomCode"u8))
                fields.RoomCode = ReadRoomCode(ref value);
            else if (fields.HasModule && name.SequenceEqual("directPeerIds"u8))
            {
                fields.DirectPeerIds = ReadStrings(ref value);
                scan.Remove(previousEnd, (int)reader.Consumed);
            }
        }

        scan.End(new SenderSlot((int)reader.Consumed, (int)reader.Consumed, SenderSlotKind.NextKey));
        return reader.End ? null : "There is extra data after the message.";
    }

    private static string? ReadPayload(ref MessagePackReader reader, ref EnvelopeFields fields)
    {
        // Reset both fields, because only the last of several "payload" keys counts.
        fields.IsSignal = false;
        fields.PayloadRoomCode = null;
        if (reader.NextMessagePackType != MessagePackType.Map)
            return MessagePackValue.Skip(ref reader, depth: 1);

        for (var left = reader.ReadMapHeader(); left > 0; left--)
        {
            if (MessagePackValue.SkipKey(ref reader, out var name) is { } badKey)
                return badKey;

            var value = reader.CreatePeekReader();
            if (MessagePackValue.Skip(ref reader, depth: 2) is { } error)
                return error;

            if (name.SequenceEqual("type"u8))
                fields.IsSignal = ReadString(ref value) is "webrtc-offer" or "webrtc-answer" or "webrtc-ice-candidate";
            else if (name.SequenceEqual("roomCode"u8))
                fields.PayloadRoomCode = ReadRoomCode(ref value);
        }

        return null;
    }

    private static string? ReadString(ref MessagePackReader reader) =>
        reader.NextMessagePackType == MessagePackType.String ? reader.ReadString() : null;

    private static HashSet<string> ReadStrings(ref MessagePackReader reader)
    {
        var texts = new HashSet<string>();
        if (reader.NextMessagePackType != MessagePackType.Array)
            return texts;

        for (var left = Math.Min(reader.ReadArrayHeader(), EnvelopeFields.MaxDirectPeers); left > 0; left--)
        {
            if (reader.NextMessagePackType == MessagePackType.String)
                texts.Add(reader.ReadString()!);
            else
                reader.Skip();
        }

        return texts;
    }

    private static string? ReadRoomCode(ref MessagePackReader reader) =>
        ReadString(ref reader) is { } code ? EnvelopeFields.NormalizeRoomCode(code) : null;

    /// <summary>Reads the target. Values that are falsy in JavaScript mean that there is none.</summary>
    private static string? ReadTarget(ref MessagePackReader reader) => reader.NextMessagePackType switch
    {
        MessagePackType.String => reader.ReadString() is { Length: > 0 } target ? target : null,
        MessagePackType.Nil => null,
        MessagePackType.Boolean when !reader.ReadBoolean() => null,
        MessagePackType.Integer or MessagePackType.Float when reader.ReadDouble() is 0 or double.NaN => null,
        _ => ClientMessage.InvalidTarget,
    };
}

/// <summary>Rewrites MessagePack messages that cannot be forwarded as their clients wrote them.</summary>
internal static class MessagePackRepair
{
    /// <summary>Removes some key-value pairs from a map.</summary>
    /// <param name="body">A map.</param>
    /// <param name="pairs">The start and end of each pair, in order.</param>
    public static byte[] WithoutPairs(ReadOnlyMemory<byte> body, List<(int Start, int End)> pairs)
    {
        var reader = new MessagePackReader(body);
        var left = reader.ReadMapHeader() - pairs.Count;
        var head = body.Span[..(int)reader.Consumed].ToArray();

        // Keep the length of the map's header, so that offsets before the removed pairs stay valid. Write the new count into it: a
        // one-byte header is 0x80 | count, and a longer one is a type byte followed by the big-endian count.
        var count = left;
        for (var at = head.Length - 1; at >= 0; at--, count >>= 8)
            head[at] = at > 0 ? (byte)count : head.Length == 1 ? (byte)(0x80 | count) : head[0];

        var writer = new ArrayBufferWriter<byte>(body.Length);
        writer.Write(head);
        var from = head.Length;
        foreach (var (start, end) in pairs)
        {
            writer.Write(body.Span[from..start]);
            from = end;
        }

        writer.Write(body.Span[from..]);
        return writer.WrittenSpan.ToArray();
    }
}
