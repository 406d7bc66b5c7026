using System.Collections.Concurrent;
using System.Reflection;
using System.Reflection.Metadata;
using System.Runtime.Serialization;

namespace HyperToken.Serialization;

/// <summary>
/// Translates between the .NET names of types and the names in their <c>[StableName]</c> attributes, also inside the names of arrays and
/// generic types. It loads no type, so a serializer's own checks still decide what is created. The Hyperion package compiles this file,
/// too.
/// </summary>
internal sealed class StableNames
{
    public const string AttributeName = "StableNameAttribute";

    /// <summary>Names come from other nodes, so the caches are limited, both in entries and in the length of a name.</summary>
    private const int MaxCached = 1024;

    private static readonly TypeNameParseOptions Parsing = new() { MaxNodes = 100 };

    /// <summary>
    /// The types that .NET has moved to another assembly keep their former names. Stored messages hold those, and a node on an earlier
    /// .NET finds no other.
    /// </summary>
    private static readonly Dictionary<Type, string> FormerNames = new()
    {
        [typeof(ConcurrentDictionary<,>)] = "System.Collections.Concurrent.ConcurrentDictionary`2, System.Collections.Concurrent",
    };

    private readonly Dictionary<Name, Name> _stableByClr = [];
    private readonly Dictionary<Name, Name> _clrByClaimed = [];
    private readonly Dictionary<Name, string> _problems = [];
    private readonly ConcurrentDictionary<string, string> _written = new();
    private readonly ConcurrentDictionary<string, string> _read = new();

    /// <param name="types">Each type claims its stable name and aliases, or its .NET name if it declares none.</param>
    public StableNames(IEnumerable<Type> types)
    {
        foreach (var type in types)
        {
            var clrName = new Name(type.FullName!, type.Assembly.GetName().Name);
            foreach (var name in DeclaredBy(type).Select(text => ParseOrRecordProblem(text, clrName)).DefaultIfEmpty(clrName))
            {
                // Only the first name is written. The others are aliases.
                _stableByClr.TryAdd(clrName, name);
                IsEmpty &= name == clrName;
                if (!_clrByClaimed.TryAdd(name, clrName) && _clrByClaimed[name] != clrName)
                    _problems[name] = Conflict(name, _clrByClaimed[name], clrName);
            }
        }

        IsEmpty &= _problems.Count == 0;
    }

    /// <summary>Whether there is nothing to translate or to refuse.</summary>
    public bool IsEmpty { get; } = true;

    /// <summary>Describes a malformed name, or one that two types claim. Null if there is none.</summary>
    public string? Problem => _problems.Count == 0 ? null : _problems.Values.First();

    /// <summary>Returns the stable name of a type and then its aliases, or nothing.</summary>
    public static string[] DeclaredBy(Type type)
    {
        if (FormerNames.TryGetValue(type, out var former))
            return [former];

        if (AttributeOf(type) is { ConstructorArguments: [var name] } attribute)
        {
            var aliases = attribute.NamedArguments.Where(each => each.MemberName == "Aliases")
                .SelectMany(each => each.TypedValue.Value as IEnumerable<CustomAttributeTypedArgument> ?? []);
            return [.. aliases.Prepend(name).Select(each => each.Value as string ?? "")];
        }

        return type.DeclaringType is { } outer
            ? [.. DeclaredBy(outer).Select(text => text.IndexOf(',') is > 0 and var comma ? text.Insert(comma, $"+{type.Name}") : text)]
            : [];
    }

    /// <summary>Returns the name to write. It is unchanged if none of its parts has a stable name.</summary>
    /// <exception cref="SerializationException">A stable name is malformed, or two types claim it.</exception>
    public string ToStableName(string name) => _written.TryGetValue(name, out var known) ? known : Translate(name, StableOf, _written);

    /// <summary>Returns the .NET name for a name that was read.</summary>
    /// <exception cref="SerializationException">Two types claim the name.</exception>
    public string ToClrName(string name) => _read.TryGetValue(name, out var known) ? known : Translate(name, OwnerOf, _read);

    private static CustomAttributeData? AttributeOf(Type type)
    {
        try
        {
            return type.GetCustomAttributesData().FirstOrDefault(each => each.AttributeType.FullName == $"HyperToken.{AttributeName}");
        }
        catch (Exception failure) when (failure is IOException or TypeLoadException)
        {
            // Another attribute of the type is from an optional dependency that is missing.
            return null;
        }
    }

    private static string Conflict(Name name, Name one, Name other) =>
        $"The types '{one}' and '{other}' both claim the name '{name}'. Remove one, or give it another [StableName].";

    private static string Translate(string text, Func<Name, Name> translate, ConcurrentDictionary<string, string> cache)
    {
        var hasChanged = false;
        var translated = TypeName.TryParse(text, out var parsed, Parsing) ? Visit(parsed).ToString() : text;
        translated = hasChanged ? translated : text;
        if (text.Length <= MaxCached && cache.Count < MaxCached)
            cache[text] = translated;

        return translated;

        Name Visit(TypeName name)
        {
            if (name.IsArray && name.GetElementType() is var element && Visit(element) is var inner)
                return inner with { Type = inner.Type + name.FullName[element.FullName.Length..] };
            if (name.IsConstructedGenericType && Visit(name.GetGenericTypeDefinition()) is var generic)
                return generic with { Type = $"{generic.Type}[[{string.Join("],[", name.GetGenericArguments().Select(Visit))}]]" };

            var before = new Name(name.FullName, name.AssemblyName?.Name);
            var after = translate(before);
            hasChanged |= after != before;
            return after != before ? after : before with { Assembly = name.AssemblyName?.FullName };
        }
    }

    /// <summary>
    /// Parses a stable name, or records it as malformed. The assembly is required. Without it, a former .NET name would silently match no
    /// message.
    /// </summary>
    private Name ParseOrRecordProblem(string text, Name clrName)
    {
        if (TypeName.TryParse(text, out var name) && name is { IsSimple: true, AssemblyName.Name: var assembly })
            return new Name(name.FullName, assembly);

        _problems[clrName] = $"The stable name '{text}' of '{clrName}' must have the form 'Namespace.Type, Assembly'.";
        return clrName;
    }

    private Name StableOf(Name clrName)
    {
        var stable = _stableByClr.GetValueOrDefault(clrName, clrName);
        return _problems.TryGetValue(clrName, out var problem) ? throw new SerializationException(problem)
            : OwnerOf(stable) is var owner && owner != clrName ? throw new SerializationException(Conflict(stable, owner, clrName))
            : stable;
    }

    private Name OwnerOf(Name name) => _problems.TryGetValue(name, out var problem)
        ? throw new SerializationException(problem)
        : _clrByClaimed.GetValueOrDefault(name, name);

    private readonly record struct Name(string Type, string? Assembly)
    {
        public override string ToString() => Assembly is null ? Type : $"{Type}, {Assembly}";
    }
}
