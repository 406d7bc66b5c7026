using System.Text;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using HyperToken.Messaging.Payloads;
using HyperToken.Node.Reporting;
using HyperToken.Serialization;

namespace HyperToken.Node.Messages;

/// <summary>A message of a topic, as it was serialized.</summary>
/// <param name="Topic">Its topic.</param>
/// <param name="ObjectType">The type of the object, if the message names it.</param>
/// <param name="Text">The content, if it is text.</param>
/// <param name="Base64">The content otherwise.</param>
internal sealed record TopicMessageEvent(
    string Topic,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? ObjectType,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Text,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] byte[]? Base64) : ProgramEvent("message")
{
    private string Label { get; init; } = "";

    public static TopicMessageEvent Of(TopicMessage message)
    {
        var content = message.Content.Span;
        var text = Utf8.IsValid(content) ? Encoding.UTF8.GetString(content) : null;
        return new TopicMessageEvent(message.Topic, ObjectTypes.FindName(message), text, text is null ? content.ToArray() : null)
        {
            Label = LabelOf(message),
        };
    }

    /// <summary>Returns what a line shows before the content: the type, for JSON that does not name it.</summary>
    public static string LabelOf(TopicMessage? message) =>
        message?.SerializerId == TopicJson.SerializerId ? $"{ObjectTypes.NameOf(message)} " : "";

    public static string DescribeBinary(string? objectType, int length) =>
        $"({(objectType is null ? "" : $"{objectType}, ")}{NumberFormatter.Count(length, "byte")}, not text)";

    public override IEnumerable<string> ToLines() =>
        [$"{Topic}: {Label}{Text?.TrimEnd() ?? DescribeBinary(ObjectType, Base64!.Length)}"];
}
