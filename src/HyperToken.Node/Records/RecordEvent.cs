using System.Text;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using HyperToken.Node.Reporting;
using HyperToken.Overlay.Identity;

namespace HyperToken.Node.Records;

/// <summary>The result of <c>put</c> or <c>get</c>.</summary>
/// <param name="Verb"><c>put</c> or <c>get</c>.</param>
/// <param name="Author">The author's id.</param>
/// <param name="Record">The record's name.</param>
/// <param name="Verdict"><c>stored</c>, <c>absent</c> or <c>undecided</c>.</param>
internal sealed record RecordEvent([property: JsonIgnore] string Verb, string Author, string Record, string Verdict) : ProgramEvent(Verb)
{
    /// <summary>The value, if it is UTF-8.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Value { get; init; }

    /// <summary>The value in base64, if it is not UTF-8.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Base64 { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? Version { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? Until { get; init; }

    /// <summary>Why the verdict is undecided.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Reason { get; init; }

    public static RecordEvent Stored(string verb, NamedRecord record)
    {
        var isText = Utf8.IsValid(record.Value.Span);
        return new RecordEvent(verb, record.Author.ToString(), record.Name, "stored")
        {
            Value = isText ? Encoding.UTF8.GetString(record.Value.Span) : null,
            Base64 = isText ? null : Convert.ToBase64String(record.Value.Span),
            Version = record.Version,
            Until = record.Until,
        };
    }

    public static RecordEvent Absent(string verb, PeerId author, string name) => new(verb, author.ToString(), name, "absent");

    public static RecordEvent Undecided(string verb, PeerId author, string name, string reason) =>
        new(verb, author.ToString(), name, "undecided") { Reason = reason };

    public override IEnumerable<string> ToLines()
    {
        var value = Value is null ? $"{Base64} (base64)" : $"\"{Value}\"";
        var result = Reason is not null ? $"UNDECIDED. {Reason}"
            : Until is null ? Verdict
            : $"{value}, until {Until:u}, by {Author}";
        return [$"{Verb} {Record}: {result}"];
    }
}
