using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Unicode;
using HyperToken.Overlay.Clients;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Clients;

/// <summary>
/// Reads JSON messages in one pass and forwards them as the client wrote them, with the sender's id inserted and the fields for relays
/// removed. Keys are compared after resolving escapes, and only one key for the sender's id is kept. So no spelling can smuggle in a false
/// id.
/// </summary>
internal static class JsonEnvelope
{
    /// <summary>Returns an error text, or null. <paramref name="hasModule"/> says whether the sender uses <c>hypertoken.js</c>.</summary>
    public static string? TryRead(ReadOnlyMemory<byte> bytes, bool hasModule, [NotNullWhen(true)] out ClientMessage? message)
    {
        message = null;
        if (bytes.Span[0] != (byte)'{')
            return "The message is not an object.";

        // The message is forwarded in text frames. Invalid UTF-8 in one would end the receiver's connection.
        if (!Utf8.IsValid(bytes.Span))
            return ClientMessage.NotUtf8;

        try
        {
            var fields = new EnvelopeFields { HasModule = hasModule };
            var scan = new SenderScan();
            var body = bytes[..Read(bytes.Span, ref fields, ref scan)];
            if (scan.PartsToRemove is { } partsToRemove)
                body = Without(body.Span, partsToRemove);

            message = fields.Message(MessageFormat.Json, bytes, body, scan.Slot);
            return null;
        }
        catch (JsonException)
        {
            return $"The message is not valid JSON, or is nested deeper than {ClientMessage.MaxDepth} levels.";
        }
    }

    /// <summary>Returns the message with the sender's id inserted.</summary>
    public static byte[] WithSender(ReadOnlySpan<byte> body, SenderSlot slot, string fromPeerId)
    {
        var key = slot.Kind switch
        {
            SenderSlotKind.FirstKey => "\"fromPeerId\":"u8,
            SenderSlotKind.NextKey => ",\"fromPeerId\":"u8,
            _ => default,
        };
        var id = JsonWriter.Quoted(fromPeerId);
        var message = new byte[body.Length - (slot.End - slot.Start) + key.Length + id.Length];
        var rest = message.AsSpan();
        body[..slot.Start].CopyAndAdvance(ref rest);
        key.CopyAndAdvance(ref rest);
        id.CopyAndAdvance(ref rest);
        body[slot.End..].CopyTo(rest);
        return message;
    }

    /// <summary>Scans the message, and returns its length without trailing white space.</summary>
    private static int Read(ReadOnlySpan<byte> bytes, ref EnvelopeFields fields, ref SenderScan scan)
    {
        var reader = new Utf8JsonReader(bytes, new JsonReaderOptions { MaxDepth = ClientMessage.MaxDepth });
        reader.Read();
        var previousEnd = (int)reader.BytesConsumed;
        var isFirst = true;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            ReadProperty(ref reader, ref fields, ref scan, previousEnd);
            previousEnd = (int)reader.BytesConsumed;
            isFirst = false;
        }

        var length = (int)reader.BytesConsumed;
        scan.End(new SenderSlot(length - 1, length - 1, isFirst ? SenderSlotKind.FirstKey : SenderSlotKind.NextKey));

        // Throws if anything but white space follows.
        reader.Read();
        return length;
    }

    private static void ReadProperty(ref Utf8JsonReader reader, ref EnvelopeFields fields, ref SenderScan scan, int previousEnd)
    {
        if (JsonText.Is(reader, "fromPeerId"u8))
        {
            reader.Read();
            var start = (int)reader.TokenStartIndex;
            reader.Skip();
            scan.RecordSenderKey(start, (int)reader.BytesConsumed, previousEnd);
        }
        else if (JsonText.Is(reader, "type"u8))
        {
            fields.Type = ReadString(ref reader);
        }
        else if (JsonText.Is(reader, "targetPeerId"u8))
        {
            fields.TargetPeerId = ReadTarget(ref reader);
        }
        else if (JsonText.Is(reader, "roomCode"u8))
        {
            fields.RoomCode = ReadRoomCode(ref reader);
        }
        else if (JsonText.Is(reader, "payload"u8))
        {
            reader.Read();
            ReadPayload(ref reader, ref fields);
        }
        else if (fields.HasModule && JsonText.Is(reader, "directPeerIds"u8))
        {
            reader.Read();
            fields.DirectPeerIds = ReadStrings(ref reader);
            RemoveField(reader, ref scan, previousEnd);
        }
        else if (fields.HasModule && JsonText.Is(reader, "room:post"u8))
        {
            reader.Read();
            fields.Post = ReadPost(reader);
            reader.Skip();
            RemoveField(reader, ref scan, previousEnd);
        }
        else
        {
            reader.Skip();
        }
    }

    private static void RemoveField(in Utf8JsonReader reader, ref SenderScan scan, int previousEnd)
    {
        // Keep the field if it is the first, because removing it would leave a leading comma.
        var isFirstField = previousEnd <= 1;
        if (!isFirstField)
            scan.Remove(previousEnd, (int)reader.BytesConsumed);
    }

    private static PostNumbers? ReadPost(Utf8JsonReader reader)
    {
        Span<ulong> numbers = stackalloc ulong[3];
        if (reader.TokenType != JsonTokenType.StartArray)
            return null;

        foreach (ref var number in numbers)
        {
            if (!reader.Read() || reader.TokenType != JsonTokenType.Number || !reader.TryGetUInt64(out number))
                return null;
        }

        return numbers[1] < numbers[2] ? new PostNumbers { Stay = numbers[0], Previous = numbers[1], Last = numbers[2] } : null;
    }

    private static void ReadPayload(ref Utf8JsonReader reader, ref EnvelopeFields fields)
    {
        // Reset both fields, because only the last of several "payload" keys counts.
        fields.IsSignal = false;
        fields.PayloadRoomCode = null;
        if (reader.TokenType != JsonTokenType.StartObject)
        {
            reader.Skip();
            return;
        }

        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            if (JsonText.Is(reader, "type"u8))
            {
                reader.Read();
                fields.IsSignal = reader.TokenType == JsonTokenType.String && IsSignalType(reader);
                reader.Skip();
            }
            else if (JsonText.Is(reader, "roomCode"u8))
            {
                fields.PayloadRoomCode = ReadRoomCode(ref reader);
            }
            else
            {
                reader.Skip();
            }
        }
    }

    private static bool IsSignalType(in Utf8JsonReader reader) =>
        JsonText.Is(reader, "webrtc-offer"u8) || JsonText.Is(reader, "webrtc-answer"u8) || JsonText.Is(reader, "webrtc-ice-candidate"u8);

    private static string? ReadString(ref Utf8JsonReader reader)
    {
        reader.Read();
        if (reader.TokenType == JsonTokenType.String)
            return JsonText.Read(reader);

        reader.Skip();
        return null;
    }

    private static HashSet<string> ReadStrings(ref Utf8JsonReader reader)
    {
        var texts = new HashSet<string>();
        if (reader.TokenType != JsonTokenType.StartArray)
        {
            reader.Skip();
            return texts;
        }

        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            if (reader.TokenType == JsonTokenType.String && texts.Count < EnvelopeFields.MaxDirectPeers)
                texts.Add(JsonText.Read(reader));
            else
                reader.Skip();
        }

        return texts;
    }

    private static string? ReadRoomCode(ref Utf8JsonReader reader) =>
        ReadString(ref reader) is { } code ? EnvelopeFields.NormalizeRoomCode(code) : null;

    /// <summary>Reads the target. Values that are falsy in JavaScript mean that there is none.</summary>
    private static string? ReadTarget(ref Utf8JsonReader reader)
    {
        reader.Read();
        switch (reader.TokenType)
        {
            case JsonTokenType.String:
                var target = JsonText.Read(reader);
                return target.Length == 0 ? null : target;
            case JsonTokenType.Null or JsonTokenType.False:
                return null;
            case JsonTokenType.Number when reader.TryGetDouble(out var number) && number == 0:
                return null;
            default:
                reader.Skip();
                return ClientMessage.InvalidTarget;
        }
    }

    /// <summary>Removes parts of the message.</summary>
    private static byte[] Without(ReadOnlySpan<byte> bytes, List<(int Start, int End)> parts)
    {
        var left = new byte[bytes.Length - parts.Sum(part => part.End - part.Start)];
        var from = 0;
        var to = 0;
        foreach (var (start, end) in parts)
        {
            bytes[from..start].CopyTo(left.AsSpan(to));
            to += start - from;
            from = end;
        }

        bytes[from..].CopyTo(left.AsSpan(to));
        return left;
    }
}
