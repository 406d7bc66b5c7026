using System.Text.RegularExpressions;
using Newtonsoft.Json;

namespace HyperToken.Serialization;

/// <summary>
/// Translates the type names in Akka.NET's JSON to and from those of <see cref="StableNameAttribute"/>. The settings of that serializer
/// stay unchanged, and an application's <c>SerializationBinder</c> still sees the .NET names.
/// </summary>
internal static partial class StoredTypeNames
{
    public static string ToStableNames(string json) =>
        StableNameSearch.Names is { IsEmpty: false } names ? Replace(json, names.ToStableName) : json;

    public static string ToClrNames(string json) =>
        StableNameSearch.Names is { IsEmpty: false } names ? Replace(json, names.ToClrName) : json;

    private static string Replace(string json, Func<string, string> translate) => TypeProperty().Replace(json, found =>
    {
        var name = Regex.Unescape(found.Groups[1].Value);
        return translate(name) is var other && other != name ? $"\"$type\":{JsonConvert.ToString(other)}" : found.Value;
    });

    /// <summary>Matches a <c>$type</c> property. It cannot match inside a string, where quotes are escaped.</summary>
    [GeneratedRegex("""(?<!\\)"\$type":"((?>[^"\\]+|\\.)*)["]""")]
    private static partial Regex TypeProperty();
}
