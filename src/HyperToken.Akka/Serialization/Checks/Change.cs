using System.Reflection;
using System.Text.Json.Serialization;

namespace HyperToken.Serialization;

/// <summary>A place where a copy differs from its original. It holds no values, because they would reach the log.</summary>
internal sealed record Change
{
    public static Change OfValue { get; } = new();

    public static Change OfText { get; } = new() { Remedy = "It holds half of a surrogate pair, which UTF-8 cannot." };

    public static Change OfCollection { get; } = new()
    {
        Remedy = "JSON carries only the items of a collection, and reverses a stack. Use a list, and keep other state beside it.",
    };

    public static Change OfComparer { get; } = new()
    {
        Remedy = "It would lose its comparer. Use the default one, or create the collection in a get-only property with "
            + "[JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)].",
    };

    private string Path { get; init; } = "";

    /// <summary>Null if it depends on the field.</summary>
    private string? Remedy { get; init; }

    /// <summary>The innermost field of the application on the path.</summary>
    private FieldInfo? Field { get; init; }

    public Change InItem(int index) => this with { Path = $"[{index}]{Path}" };

    /// <summary>The application cannot mend a private field of the framework, so a path that ends in one is cut short.</summary>
    public Change In(FieldInfo field) => CreatableTypes.IsFramework(field.DeclaringType!) && !field.IsPublic && Field is null
        ? this with { Path = "" }
        : this with { Path = $".{TypeMembers.NameOf(field)}{Path}", Field = Field ?? field };

    /// <summary>Keeps the place of a change, and takes the remedy of another.</summary>
    public Change As(Change kind) => this with { Remedy = kind.Remedy };

    public string Explain() => $"{(Path.Length == 0 ? "It" : $"'{Path.TrimStart('.')}'")} would arrive changed. "
        + (Remedy ?? $"{RemedyFor(Field)} If receivers do not need it, add [JsonIgnore].");

    private static string RemedyFor(FieldInfo? field)
    {
        const string Convert = "Let no constructor, setter or converter change it, or add a [JsonConverter] that preserves it.";
        if (field is null)
            return Convert;

        var property = Array.Find(field.DeclaringType!.GetProperties(TypeMembers.Declared), each => TypeMembers.BelongsTo(field, each));
        if (field.IsInitOnly && property?.SetMethod is null)
            return "Let a constructor with [JsonConstructor] assign it as it is, and add [JsonInclude] if it is not public.";

        var isPublic = field.IsPublic || property is { GetMethod.IsPublic: true, SetMethod.IsPublic: true };
        var isIncluded = field.IsDefined(typeof(JsonIncludeAttribute)) || property?.IsDefined(typeof(JsonIncludeAttribute)) is true;
        return isPublic || isIncluded ? Convert : "Add [JsonInclude] to send it.";
    }
}
