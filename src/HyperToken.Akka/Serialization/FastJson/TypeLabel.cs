using System.Text.Json;
using System.Text.RegularExpressions;

namespace HyperToken.Serialization;

/// <summary>The property <c>$type</c> of one type, as Json.NET and <see cref="JsonTypeNames"/> write it.</summary>
internal sealed partial class TypeLabel(Type type)
{
    private static readonly JsonEncodedText Property = JsonOutput.Encode("$type");

    private readonly string _clrName = AssemblyDetails().Replace(type.AssemblyQualifiedName!, "");
    private Translation? _last;

    /// <summary>A plug-in that is loaded later may claim the same name, so a translation lasts only as long as its source.</summary>
    private JsonEncodedText Name => StableNameSearch.Names is var names && _last is { } last && last.Source == names
        ? last.Name
        : (_last = new(names, JsonOutput.Encode(names.ToStableName(_clrName)))).Name;

    public void StartObject(Utf8JsonWriter json)
    {
        json.WriteStartObject();
        json.WriteString(Property, Name);
    }

    public bool Is(ReadOnlySpan<byte> name) => name.SequenceEqual(Name.EncodedUtf8Bytes);

    [GeneratedRegex(@", (Version|Culture|PublicKeyToken)=[^,\]]*")]
    private static partial Regex AssemblyDetails();

    private sealed record Translation(StableNames Source, JsonEncodedText Name);
}
