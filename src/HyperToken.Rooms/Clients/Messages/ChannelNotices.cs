using System.Text.Json;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken.Rooms.Clients;

/// <summary>The messages that a relay sends to the pages in a channel.</summary>
internal static class ChannelNotices
{
    private const int OverheadBytes = 512;

    public static ServerMessage Joined(double call, bool mayPublish)
    {
        var writer = BeginResponse(call);
        writer.WriteField(",\"mayPublish\":"u8, mayPublish);
        return writer.ToMessage();
    }

    public static ServerMessage Published(double call) => BeginResponse(call).ToMessage();

    public static ServerMessage Answer(double call, ReadOnlySpan<byte> payload)
    {
        var writer = BeginResponse(call);
        WriteBytes(writer, payload);
        return writer.ToMessage();
    }

    public static ServerMessage Failure(double call, ChannelError error)
    {
        var writer = BeginResponse(call);
        writer.WriteField(",\"code\":"u8, JsonNamingPolicy.KebabCaseLower.ConvertName(error.Code.ToString()));
        writer.WriteField(",\"error\":"u8, error.Reason);
        return writer.ToMessage();
    }

    /// <summary>Passes on the broadcast of a page.</summary>
    public static ServerMessage FromPage(string channel, EnvelopeBody body, ReadOnlySpan<byte> json)
    {
        var writer = BeginMessage(channel, body);
        writer.Raw(",\"message\":"u8);
        writer.Raw(json);
        return writer.ToMessage();
    }

    /// <summary>Passes on a peer's broadcast. Its payload does not say whether it is JSON, text or bytes, so it stays as it is.</summary>
    public static ServerMessage FromPeer(string channel, EnvelopeBody body)
    {
        var writer = BeginMessage(channel, body);
        writer.Raw(",\"message\":{\"type\":"u8);
        writer.String(body.Type);
        WriteBytes(writer, body.Payload.Span);
        writer.Raw("}"u8);
        return writer.ToMessage();
    }

    public static ServerMessage Missed(string channel, PeerId? origin, long? count)
    {
        var writer = new JsonWriter(OverheadBytes);
        writer.WriteField("{\"type\":\"relay:channel-missed\",\"channel\":"u8, channel);
        writer.WriteField(",\"from\":"u8, origin?.ToString() ?? "");
        if (count is { } known)
            writer.WriteField(",\"count\":"u8, known);

        return writer.ToMessage();
    }

    private static JsonWriter BeginResponse(double call)
    {
        var writer = new JsonWriter(OverheadBytes);
        writer.WriteField("{\"type\":\"relay:channel-response\",\"call\":"u8, call);
        return writer;
    }

    /// <summary>The stream and the number are the same at every relay, so a page that has moved recognizes duplicates.</summary>
    private static JsonWriter BeginMessage(string channel, EnvelopeBody body)
    {
        var writer = new JsonWriter(body.Payload.Length + OverheadBytes);
        writer.WriteField("{\"type\":\"relay:channel-message\",\"channel\":"u8, channel);
        writer.WriteField(",\"from\":"u8, body.ClientId ?? body.Origin.ToString());
        writer.WriteField(",\"stream\":"u8, $"{body.Origin.Prefix:x}-{body.Incarnation:x}");
        writer.WriteField(",\"number\":"u8, body.Sequence);
        return writer;
    }

    private static void WriteBytes(JsonWriter writer, ReadOnlySpan<byte> bytes)
    {
        writer.Raw(",\"base64\":\""u8);
        writer.Raw(Convert.ToBase64String(bytes));
        writer.Raw("\""u8);
    }
}

/// <summary>Why a page's request about a channel has failed.</summary>
/// <param name="Code">The kind of failure, for the page's code.</param>
/// <param name="Reason">A sentence for its developer. It has nothing that a stranger may not know.</param>
internal sealed record ChannelError(ChannelErrorCode Code, string Reason);

/// <summary>docs/reference/browser-client.md describes each code.</summary>
internal enum ChannelErrorCode
{
    Invalid,
    Forbidden,
    Limit,
    Busy,
    Refused,
    NoMember,
    NoHandler,
    Timeout,
    Failed,
}
