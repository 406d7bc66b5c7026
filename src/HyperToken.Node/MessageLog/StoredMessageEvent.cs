using System.Text;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using HyperToken.Messaging.Payloads;
using HyperToken.Node.Messages;
using HyperToken.Node.Peer;
using HyperToken.Node.Reporting;
using HyperToken.Overlay.Broadcast;
using HyperToken.Serialization;

namespace HyperToken.Node.MessageLog;

/// <summary>A message in a log file.</summary>
/// <param name="At">The time of its arrival.</param>
/// <param name="From">The id of its publisher.</param>
/// <param name="Number">Its sequence number, which restarts at 1 whenever the publisher starts.</param>
/// <param name="Id">Its id, as handlers and <c>hypertoken subscriptions</c> show it.</param>
/// <param name="Type">The type of the broadcast.</param>
/// <param name="Topic">Its topic; null unless it is an object that was published to a topic.</param>
/// <param name="Manifest">The serializer's name for the type of that object.</param>
/// <param name="ObjectType">The type of that object, if the message names it.</param>
/// <param name="Client">The client of a relay that sent it.</param>
/// <param name="Text">The content, if it is text.</param>
/// <param name="Base64">The content otherwise.</param>
internal sealed record StoredMessageEvent(
    string At,
    string From,
    ulong Number,
    string Id,
    string Type,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Topic,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Manifest,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? ObjectType,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Client,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Text,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] byte[]? Base64) : ProgramEvent("message")
{
    private string Label { get; init; } = "";

    /// <summary>Creates the event. An object stays serialized, because this program does not have the application's types.</summary>
    public static StoredMessageEvent Of(EnvelopeBody message, TopicMessage? published, DateTime at)
    {
        var content = (published?.Content ?? message.Payload).Span;
        var text = message.ClientId is not null ? PeerMessageEvent.TextOf(message)
            : Utf8.IsValid(content) ? Encoding.UTF8.GetString(content)
            : null;
        var id = ObjectStamp.FormatId(ObjectStamp.Of(message, arrivedAt: default).Id);
        return new StoredMessageEvent(
            Timestamp.Of(at), message.Origin.ToString(), message.Sequence, id, message.Type, published?.Topic, published?.Manifest,
            published is null ? null : ObjectTypes.FindName(published), message.ClientId, text, text is null ? content.ToArray() : null)
        {
            Label = TopicMessageEvent.LabelOf(published),
        };
    }

    public override IEnumerable<string> ToLines() =>
        [$"{At} {Client ?? From[..8]} #{Number}{(Topic is null ? "" : $"/{Id}")} {Topic ?? Type}: {Label}{Text ?? Describe()}"];

    private string Describe() => TopicMessageEvent.DescribeBinary(ObjectType, Base64!.Length);
}
