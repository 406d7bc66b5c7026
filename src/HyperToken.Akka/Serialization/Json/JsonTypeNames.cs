using System.Text;
using System.Text.RegularExpressions;
using Newtonsoft.Json;

namespace HyperToken.Serialization;

/// <summary>
/// Translates the type names in serialized JSON to and from those of <see cref="StableNameAttribute"/>. The settings of Akka.NET's
/// serializer stay unchanged, and an application's <c>SerializationBinder</c> still sees the .NET names.
/// </summary>
internal static partial class JsonTypeNames
{
    public static byte[] ToStableNames(byte[] json) =>
        StableNameSearch.Names is { IsEmpty: false } names ? Replace(json, names.ToStableName) : json;

    public static byte[] ToClrNames(byte[] json) =>
        StableNameSearch.Names is { IsEmpty: false } names ? Replace(json, names.ToClrName) : json;

    private static byte[] Replace(byte[] json, Func<string, string> translate)
    {
        var text = Encoding.UTF8.GetString(json);
        var replaced = TypeProperty().Replace(text, found =>
        {
            var name = Regex.Unescape(found.Groups[1].Value);
            return translate(name) is var other && other != name ? $"\"$type\":{JsonConvert.ToString(other)}" : found.Value;
        });
        return replaced == text ? json : Encoding.UTF8.GetBytes(replaced);
    }

    /// <summary>Matches a <c>$type</c> property. It cannot match inside a string, where quotes are escaped.</summary>
    [GeneratedRegex("""(?<!\\)"\$type":"((?>[^"\\]+|\\.)*)["]""")]
    private static partial Regex TypeProperty();
}
