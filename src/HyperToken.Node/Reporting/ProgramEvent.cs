using System.Text.Json;
using System.Text.Json.Serialization;

namespace HyperToken.Node.Reporting;

/// <summary>
/// An event that the program reports on standard output. With <c>--json</c>, it is one object on one line, with the name first and the time
/// last.
/// </summary>
/// <param name="Event">The name.</param>
internal abstract record ProgramEvent([property: JsonPropertyOrder(-1)] string Event)
{
    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web);

    /// <summary>The time at which it is reported; not stored, so that events with the same content stay equal.</summary>
    [JsonPropertyOrder(1)]
    public string Time => Timestamp.Of(DateTime.UtcNow);

    /// <summary>The event as one or more lines of human-readable text.</summary>
    public abstract IEnumerable<string> ToLines();

    /// <summary>The event as one line of JSON.</summary>
    public string ToJson() => JsonSerializer.Serialize(this, GetType(), Options);
}
