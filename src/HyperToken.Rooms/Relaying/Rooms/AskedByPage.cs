using System.Text.Json;
using HyperToken.Rooms.Clients;
using static HyperToken.Rooms.Clients.JsonFields;

namespace HyperToken.Rooms.Relaying;

/// <summary>A page's request to a <see cref="RoomClient"/>. It and its response are <see cref="Unicasts"/>, so each arrives once.</summary>
/// <param name="From">The page's id.</param>
/// <param name="User">The page's user, or null.</param>
/// <param name="Number">The page's number for the request, which the response repeats.</param>
/// <param name="Type">The kind of request.</param>
/// <param name="Payload">The content.</param>
internal sealed record AskedByPage(string From, string? User, ulong Number, string Type, JsonElement Payload)
{
    public const string MessageType = "hypertoken:request";
    public const string ResponseType = "hypertoken:response";

    /// <summary>Returns null if the item is no request.</summary>
    public static AskedByPage? Read(string from, string? user, JsonElement item) =>
        FieldOf(item, "ask") is { ValueKind: JsonValueKind.Number } ask && ask.TryGetUInt64(out var number)
        && TextOf(item, "type") is { } type
            ? new AskedByPage(from, user, number, type, FieldOf(item, "payload") is { ValueKind: not JsonValueKind.Undefined } payload
                ? payload.Clone()
                : JsonElement.Parse("null"))
            : null;

    /// <summary>Returns the payload of the response that has this JSON as the answer.</summary>
    public ReadOnlyMemory<byte> Answer(ReadOnlySpan<byte> json)
    {
        var writer = BeginResponse(json.Length);
        writer.Raw(",\"payload\":"u8);
        writer.Raw(json);
        return writer.EndObject();
    }

    public ReadOnlyMemory<byte> NoHandler() => Error("no-handler", "The server has no handler for this type of request.");

    public ReadOnlyMemory<byte> Failure(string message) => Error("failed", message);

    private ReadOnlyMemory<byte> Error(string code, string message)
    {
        var writer = BeginResponse(message.Length);
        writer.WriteField(",\"error\":"u8, message);
        writer.WriteField(",\"code\":"u8, code);
        return writer.EndObject();
    }

    private JsonWriter BeginResponse(int length)
    {
        var writer = new JsonWriter(length + RoomNotices.OverheadBytes);
        writer.WriteField("{\"answer\":"u8, Number);
        return writer;
    }
}
