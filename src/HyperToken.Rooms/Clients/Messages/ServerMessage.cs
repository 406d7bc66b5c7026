using System.Text.Json;
using System.Text.Unicode;
using HyperToken.Overlay.Clients;

namespace HyperToken.Rooms.Clients;

/// <summary>
/// A message on its way to clients of relays. It comes from a relay or from another client, and then contains that client's id.
/// It is encoded only once per format, however many clients receive it. Instances are immutable and thread-safe.
/// </summary>
internal sealed class ServerMessage
{
    private readonly MessageFormat _format;
    private readonly ReadOnlyMemory<byte> _bytes;
    private readonly Lazy<ReadOnlyMemory<byte>>? _compressed;
    private readonly Lazy<ReadOnlyMemory<byte>> _transcoded;

    /// <summary>Creates a message from valid bytes in one format.</summary>
    internal ServerMessage(MessageFormat format, ReadOnlyMemory<byte> bytes)
    {
        _format = format;
        _bytes = bytes;
        _transcoded = new Lazy<ReadOnlyMemory<byte>>(Transcode);
    }

    private ServerMessage(byte[] frame)
        : this(MessageFormat.Binary, frame) =>
        _compressed = new Lazy<ReadOnlyMemory<byte>>(() => BinaryFrame.Compress(frame));

    /// <summary>Returns the message in a format. Values that the format cannot express are converted like in JavaScript.</summary>
    /// <param name="format">The format.</param>
    /// <returns>
    /// The content of one WebSocket message, text for JSON and binary otherwise. JSON is at most 14 times as long as
    /// MessagePack.
    /// </returns>
    public ReadOnlyMemory<byte> In(MessageFormat format)
    {
        if (format != _format)
            return _transcoded.Value;

        return _compressed?.Value ?? _bytes;
    }

    /// <summary>Creates a binary message that is compressed when it is first sent, if that makes it shorter.</summary>
    /// <param name="frame">The uncompressed message, with all flags zero.</param>
    internal static ServerMessage Compressible(byte[] frame) =>
        BinaryFrame.IsCompressible(frame) ? new ServerMessage(frame) : new ServerMessage(MessageFormat.Binary, frame);

    private ReadOnlyMemory<byte> Transcode()
    {
        var other = _format == MessageFormat.Json ? MessageFormat.Binary : MessageFormat.Json;
        var transcoded = _format == MessageFormat.Json ? FromJson() : FromBinary();
        return transcoded ?? ServerNotices.Error("A message could not be converted.").In(other);
    }

    private byte[]? FromJson() =>
        JsonToMessagePack.TryConvert(_bytes.Span, BinaryFrame.HeadBytes) is { } frame ? BinaryFrame.Compress(frame) : null;

    private byte[]? FromBinary()
    {
        var error = BinaryFrame.TryUnpack(_bytes, ClientMessage.DefaultMaxBytes, out var body);
        return error is null ? MessagePackToJson.TryConvert(body) : null;
    }
}

/// <summary>Converts a message from an ordinary peer (not a relay) into a message for clients.</summary>
internal static class PeerMessage
{
    private static readonly JsonReaderOptions Options = new() { MaxDepth = ClientMessage.MaxDepth - 1 };

    /// <summary>Converts a message. A payload that is a JSON object or array stays JSON, and any other text becomes a string.</summary>
    /// <param name="type">The message's type.</param>
    /// <param name="payload">The message's payload.</param>
    /// <param name="fromPeerId">The id of the peer that sent the message.</param>
    /// <param name="targetPeerId">The id of the only client that it is for, or null for a broadcast.</param>
    /// <returns>The message, or null if the payload is not text or only relays may use the type.</returns>
    public static ServerMessage? TryCreate(string type, ReadOnlyMemory<byte> payload, string fromPeerId, string? targetPeerId = null)
    {
        if (ServerNotices.IsReserved(type) || !Utf8.IsValid(payload.Span))
            return null;

        var writer = new JsonWriter(payload.Length + 256);
        writer.Raw("{\"type\":"u8);
        writer.String(type);
        writer.Raw(",\"payload\":"u8);
        if (IsJsonObjectOrArray(payload.Span))
            writer.Raw(payload.Span);
        else
            writer.String(payload.Span);

        if (targetPeerId is not null)
        {
            writer.Raw(",\"targetPeerId\":"u8);
            writer.String(targetPeerId);
        }

        writer.Raw(",\"fromPeerId\":"u8);
        writer.String(fromPeerId);
        writer.Raw("}"u8);
        return new ServerMessage(MessageFormat.Json, writer.Written);
    }

    private static bool IsJsonObjectOrArray(ReadOnlySpan<byte> text)
    {
        if (text.IsEmpty || text[0] is not ((byte)'{' or (byte)'['))
            return false;

        try
        {
            var reader = new Utf8JsonReader(text, Options);
            while (reader.Read())
            {
            }

            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}

/// <summary>Helps to assemble messages from parts of others.</summary>
internal static class Splicing
{
    /// <summary>Copies bytes to the start of a span and advances the span past them.</summary>
    public static void CopyAndAdvance(this scoped ReadOnlySpan<byte> bytes, ref Span<byte> rest)
    {
        bytes.CopyTo(rest);
        rest = rest[bytes.Length..];
    }
}
