using System.Text;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using HyperToken.Node.Messages;
using HyperToken.Node.Reporting;

namespace HyperToken.Node.Requests;

/// <summary>A request or an answer of another peer.</summary>
/// <param name="Name">Which of the two it is.</param>
/// <param name="From">That peer's id.</param>
/// <param name="Content">The payload.</param>
internal sealed record PayloadEvent([property: JsonIgnore] string Name, string From, [property: JsonIgnore] byte[] Content)
    : ProgramEvent(Name)
{
    /// <summary>The payload, if it is text.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Text => Utf8.IsValid(Content) ? Encoding.UTF8.GetString(Content) : null;

    /// <summary>The payload otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public byte[]? Base64 => Utf8.IsValid(Content) ? null : Content;

    /// <summary>The text that a line shows before the payload.</summary>
    [JsonIgnore]
    public string Label { get; init; } = "";

    public override IEnumerable<string> ToLines() =>
        (Text ?? TopicMessageEvent.DescribeBinary(objectType: null, Content.Length)).ReplaceLineEndings("\n").Split('\n')
            .Select(line => Label + line);
}

/// <summary>The verb <c>answer</c> has joined, and others can ask it.</summary>
/// <param name="Id">The id of its peer.</param>
/// <param name="Type">The type of the requests.</param>
internal sealed record AnsweringEvent(string Id, string Type) : ProgramEvent("answering")
{
    public override IEnumerable<string> ToLines() => [$"answering '{Type}' as {Id}"];
}
