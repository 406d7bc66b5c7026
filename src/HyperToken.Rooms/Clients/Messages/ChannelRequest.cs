using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Unicode;
using HyperToken.Overlay.Broadcast;
using static HyperToken.Rooms.Clients.JsonFields;

namespace HyperToken.Rooms.Clients;

/// <summary>A page's request about a channel.</summary>
/// <param name="Call">The number by which the page correlates the response.</param>
/// <param name="Name">The channel's name as the page has sent it, or empty.</param>
/// <param name="Content">The message to broadcast or to ask with. Null if it is missing or invalid.</param>
/// <param name="Timeout">How long the page waits for a member's answer.</param>
internal sealed record ChannelRequest(double Call, string Name, ChannelContent? Content, TimeSpan Timeout)
{
    public const string Join = "relay:channel-join";
    public const string Leave = "relay:channel-leave";
    public const string Broadcast = "relay:channel-broadcast";
    public const string Ask = "relay:channel-ask";

    public static readonly TimeSpan MaxTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Returns null if the message is no JSON.</summary>
    public static ChannelRequest? Read(ClientMessage message) => MemberMessage.Read(message, int.MaxValue, root =>
    {
        var milliseconds = NumberOf(root, "timeout") ?? MaxTimeout.TotalMilliseconds;
        return new ChannelRequest(
            NumberOf(root, "call") ?? 0,
            TextOf(root, "channel") ?? "",
            ChannelContent.Read(FieldOf(root, "message")),
            TimeSpan.FromMilliseconds(Math.Clamp(milliseconds, 1, MaxTimeout.TotalMilliseconds)));
    });

    private static double? NumberOf(JsonElement fields, string name) =>
        FieldOf(fields, name) is { ValueKind: JsonValueKind.Number } field && field.TryGetDouble(out var number) ? number : null;
}

/// <summary>
/// A page's message in a channel. Each relay writes it anew, with only the known fields, so that validators and readers see the same.
/// </summary>
/// <param name="Type">The message's type.</param>
/// <param name="Json">The whole message, which peers get as the payload.</param>
internal sealed record ChannelContent(string Type, ReadOnlyMemory<byte> Json)
{
    public const string Rule = "A message in a channel has a type of at most 256 characters, which does not begin with 'hypertoken:'.";

    private static readonly JsonDocumentOptions Options = new() { MaxDepth = ClientMessage.MaxDepth };

    /// <summary>Returns null if the message breaks the <see cref="Rule"/>.</summary>
    public static ChannelContent? Read(JsonElement message)
    {
        if (TextOf(message, "type") is not { Length: <= EnvelopeBody.MaxTypeLength } type
            || type.StartsWith("hypertoken:", StringComparison.Ordinal))
            return null;

        var payload = JsonMarshal.GetRawUtf8Value(FieldOf(message, "payload"));
        var writer = new JsonWriter(payload.Length + type.Length + 64);
        writer.Raw("{\"type\":"u8);
        writer.String(type);
        writer.Raw(",\"payload\":"u8);
        writer.Raw(payload);
        if (FieldOf(message, "hasBytes").ValueKind == JsonValueKind.True)
            writer.Raw(",\"hasBytes\":true"u8);

        return new ChannelContent(type, writer.EndObject());
    }

    /// <summary>Reads the payload of another relay's broadcast. Returns null if it is no such message.</summary>
    public static ChannelContent? Read(ReadOnlyMemory<byte> json)
    {
        // Invalid UTF-8 in a text frame would end the connection of every page in the channel.
        if (!Utf8.IsValid(json.Span))
            return null;

        try
        {
            using var document = JsonDocument.Parse(json, Options);
            return Read(document.RootElement);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public JsonElement ToElement() => JsonElement.Parse(Json.Span, Options);
}
