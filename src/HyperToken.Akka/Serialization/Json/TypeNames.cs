using System.Collections.Concurrent;
using System.Reflection;
using System.Reflection.Metadata;
using System.Text.RegularExpressions;

namespace HyperToken.Serialization;

/// <summary>Translates between types and their names in messages, which have no version and may be stable names.</summary>
internal static partial class TypeNames
{
    /// <summary>Names come from other nodes, so both the number and the length of those that are cached are limited.</summary>
    private const int MaxCached = 4096, MaxCachedLength = 1024;

    private static readonly TypeNameParseOptions Parsing = new() { MaxNodes = 100 };
    private static readonly ConcurrentDictionary<Type, string> ClrNames = new();
    private static readonly ConcurrentDictionary<string, Type> Types = new();

    /// <summary>The next message usually has the same name, which then need not be hashed.</summary>
    [ThreadStatic]
    private static (string? Name, StableNames? Source, Type Type) _last;

    /// <inheritdoc cref="StableNames.ToStableName" path="/exception"/>
    public static string Of(Type type) =>
        StableNameSearch.Names is { IsEmpty: false } names ? names.ToStableName(ClrNameOf(type)) : ClrNameOf(type);

    /// <exception cref="InvalidOperationException">The name has too many parts for a receiver.</exception>
    public static string ClrNameOf(Type type) =>
        ClrNames.GetOrAdd(type, static type => Parse(AssemblyDetails().Replace(type.AssemblyQualifiedName!, "")));

    /// <summary>Finds a type without running any of its code, and throws if this process lacks it.</summary>
    public static Type Resolve(string name)
    {
        var names = StableNameSearch.Names;
        ref var last = ref _last;
        if (last.Name != name || last.Source != names)
            last = (name, names, Find(names.IsEmpty ? name : names.ToClrName(name)));

        return last.Type;
    }

    private static Type Find(string clrName)
    {
        if (Types.TryGetValue(clrName, out var known))
            return known;

        var type = Type.GetType(Parse(clrName), FindAssembly, typeResolver: null, throwOnError: true)!;
        if (clrName.Length <= MaxCachedLength && Types.Count < MaxCached)
            Types[clrName] = type;

        return type;
    }

    /// <summary>Refuses a name with too many parts.</summary>
    private static string Parse(string name) => TypeName.Parse(name, Parsing).AssemblyQualifiedName;

    /// <summary>A plug-in's assembly is found only among those that are loaded.</summary>
    private static Assembly FindAssembly(AssemblyName name) =>
        Array.Find(AppDomain.CurrentDomain.GetAssemblies(), loaded => loaded.GetName().Name == name.Name) ?? Assembly.Load(name.Name!);

    [GeneratedRegex(@", (Version|Culture|PublicKeyToken)=[^,\]]*")]
    private static partial Regex AssemblyDetails();
}
