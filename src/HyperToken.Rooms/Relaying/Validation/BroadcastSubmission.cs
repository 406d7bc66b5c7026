using System.Runtime.InteropServices;
using System.Text.Json;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Clients;
using HyperToken.Rooms.Clients;
using static HyperToken.Rooms.Clients.JsonFields;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// A client's broadcast, or a batch of them, that waits for the validator. Pages number their broadcasts, and receivers take a missing
/// number for a loss. So in a room a <see cref="Placeholder"/> keeps the number of a refused broadcast. In the lobby, where nothing is
/// resent, broadcasts lose their numbers instead, so that junk costs the overlay nothing.
/// </summary>
internal sealed class BroadcastSubmission(RelayClient client, ClientMessage message) : Submission(client, message)
{
    private const string BatchType = "hypertoken:broadcasts";
    private const string NumbersField = "broadcast";

    /// <summary>More than fit into a batch of <c>hypertoken.js</c>.</summary>
    private const int MaxBatchCount = 10_000;

    private readonly string _address = client.Id;
    private readonly bool _usesJsModule = client.UsesJsModule;
    private bool _isBatch;

    /// <summary>The first use parses the message, so the host can leave that work to the client's own thread.</summary>
    public IReadOnlyList<SubmittedBroadcast> Broadcasts => field ??= Read();

    /// <summary>Whether a broadcast is a part of a file. Files are not validated, because they can travel as direct messages too.</summary>
    public static bool IsExempt(RelayClient client, ClientMessage message) =>
        client.Member is not null && message is { Type: "hypertoken:file", Post: null };

    /// <summary>Returns what the other clients get after the verdicts, or null for nothing.</summary>
    public ClientMessage? Remainder()
    {
        var first = Broadcasts[0];
        if (!_isBatch && first.IsAccepted)
            return Room is null && _usesJsModule && NumbersOf(first) is not null ? WithoutNumbers(first) : Message;

        return Room is null ? null : WithPlaceholders();
    }

    private static (ulong Stay, ulong Number)? NumbersOf(SubmittedBroadcast broadcast) => PairOf(FieldOf(broadcast.Json, NumbersField));

    private static ReadOnlyMemory<byte> JsonOrPlaceholderOf(SubmittedBroadcast broadcast)
    {
        if (broadcast.IsAccepted)
            return JsonMarshal.GetRawUtf8Value(broadcast.Json).ToArray();

        var writer = new JsonWriter(RoomNotices.OverheadBytes / 4);
        Placeholder.Begin(writer, NumbersOf(broadcast));
        return writer.EndObject();
    }

    private static ClientMessage? WithoutNumbers(SubmittedBroadcast broadcast)
    {
        var writer = new JsonWriter(RoomNotices.OverheadBytes);
        var separator = "{\""u8;
        foreach (var property in broadcast.Json.EnumerateObject())
        {
            // Parsing has added the sender's id.
            if (HasName(property, NumbersField) || HasName(property, "fromPeerId"))
                continue;

            writer.Raw(separator);
            writer.Raw(JsonMarshal.GetRawUtf8PropertyName(property));
            writer.Raw("\":"u8);
            writer.Raw(JsonMarshal.GetRawUtf8Value(property.Value));
            separator = ",\""u8;
        }

        return writer.Written.IsEmpty ? null : Finish(writer);
    }

    private static ClientMessage? Finish(JsonWriter writer)
    {
        _ = JsonEnvelope.TryRead(writer.EndObject(), hasModule: true, out var message);
        return message;
    }

    /// <summary>Rewrites the message. That also removes whatever a batch had beside its broadcasts.</summary>
    private ClientMessage? WithPlaceholders()
    {
        var kept = Broadcasts.Where(each => each.IsAccepted || NumbersOf(each) is not null).ToArray();
        if (kept.Length == 0 && Message.Post is null)
            return null;

        var writer = new JsonWriter(RoomNotices.OverheadBytes);
        if (_isBatch && kept.Length > 0)
        {
            writer.WriteField("{\"type\":"u8, BatchType);
            writer.WriteList(",\"payload\":"u8, kept.Select(JsonOrPlaceholderOf));
        }
        else
        {
            Placeholder.Begin(writer, NumbersOf(Broadcasts[0]));
        }

        if (Message.Post is { } post)
            writer.Raw($",\"room:post\":[{post.Stay},{post.Previous},{post.Last}]");

        return Finish(writer);
    }

    private SubmittedBroadcast[] Read()
    {
        var options = new JsonDocumentOptions { MaxDepth = MemberMessage.MaxValueDepth };
        var json = JsonElement.Parse(Message.From(_address).In(MessageFormat.Json).Span, options);

        // MessagePack that is too long for JSON is converted to an error notice, which has no sender.
        if (TextOf(json, "fromPeerId") is null)
            return [new SubmittedBroadcast(json) { Verdict = MessageVerdict.Reject("The broadcast is too long to validate.") }];

        var payload = FieldOf(json, "payload");
        _isBatch = Room is not null && Message.Type == BatchType
            && payload.ValueKind == JsonValueKind.Array && payload.GetArrayLength() is > 0 and <= MaxBatchCount;
        return _isBatch ? [.. payload.EnumerateArray().Select(each => new SubmittedBroadcast(each))] : [new SubmittedBroadcast(json)];
    }
}
