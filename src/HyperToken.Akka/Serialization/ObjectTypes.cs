using System.Buffers.Binary;
using System.Reflection.Metadata;
using System.Text;
using System.Text.RegularExpressions;
using HyperToken.Messaging.Payloads;

namespace HyperToken.Serialization;

/// <summary>Finds a display name for an object's type without deserializing the object. It accepts any bytes.</summary>
internal static partial class ObjectTypes
{
    private const int MaxLength = 200;

    /// <summary>Names are searched only in this many bytes or characters.</summary>
    private const int MaxSearched = 4096;

    private static readonly TypeNameParseOptions Parsing = new() { MaxNodes = 100 };

    /// <summary>
    /// Returns a short, printable name without assemblies. Names from <see cref="StableNameAttribute"/> are not translated.
    /// </summary>
    public static string NameOf(TopicMessage message) => FindName(message) ?? $"unknown, of serializer {message.SerializerId}";

    /// <summary>Like <see cref="NameOf"/>, but returns null if the message names no type.</summary>
    public static string? FindName(TopicMessage message)
    {
        if (message.Manifest is { Length: > 0 } manifest)
            return ParseAssemblyQualified(manifest) is { } type
                ? Printable(DisplayName(type))
                : $"{Printable(manifest)} of serializer {message.SerializerId}";

        // Our Hyperion serializer writes a length first, and that of Akka.NET does not.
        var start = message.Content.Span[..Math.Min(message.Content.Length, MaxSearched)];
        var name = InJson(start) ?? InHyperion(start[Math.Min(sizeof(int), start.Length)..]) ?? InHyperion(start);
        return name is null ? null : Printable(DisplayName(name));
    }

    /// <summary>Finds the outermost type name in JSON. It may lack an assembly, if an application's binder wrote it.</summary>
    private static TypeName? InJson(ReadOnlySpan<byte> content) =>
        content is [(byte)'{', ..] && OutermostType().Match(Encoding.UTF8.GetString(content)) is { Success: true } found
            ? Parse(found.Groups[1].Value)
            : null;

    /// <summary>
    /// Finds the type name in Hyperion's format: the byte 255 (251 with version tolerance), the name's length, the name. Hyperion writes
    /// <c>%core%</c> in place of the core library's version, culture and key.
    /// </summary>
    private static TypeName? InHyperion(ReadOnlySpan<byte> content) =>
        content is [255 or 251, _, _, _, _, .. var rest] && BinaryPrimitives.ReadUInt32LittleEndian(content[1..]) is var length
        && length <= rest.Length
            ? ParseAssemblyQualified(Encoding.UTF8.GetString(rest[..(int)length]).Replace(",%core%", "", StringComparison.Ordinal))
            : null;

    private static TypeName? ParseAssemblyQualified(string text) => Parse(text) is { AssemblyName: not null } name ? name : null;

    private static TypeName? Parse(string text) =>
        text.Length <= MaxSearched && TypeName.TryParse(text, out var name, Parsing) ? name : null;

    private static string DisplayName(TypeName name) => name switch
    {
        { IsArray: true } => $"{DisplayName(name.GetElementType())}[{new string(',', name.GetArrayRank() - 1)}]",
        { IsConstructedGenericType: true } => Arity().Replace(name.GetGenericTypeDefinition().FullName, "")
            + $"<{string.Join(", ", name.GetGenericArguments().Select(DisplayName))}>",
        _ => name.FullName,
    };

    private static string Printable(string text) =>
        string.Concat(text.EnumerateRunes().Take(MaxLength + 1)
            .Select((rune, index) => index == MaxLength ? "…" : Rune.IsControl(rune) ? "·" : rune.ToString()));

    [GeneratedRegex("""^\{\s*(?:"\$id":\s*"\d+",\s*)?"\$type":\s*"([^"]+)["]""")]
    private static partial Regex OutermostType();

    [GeneratedRegex(@"`\d+")]
    private static partial Regex Arity();
}
