using System.Reflection;
using System.Reflection.Metadata;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Util;
using Hyperion;
using HyperToken.Serialization;

namespace HyperToken.Serializers;

/// <summary>
/// The types that may be serialized: the configured types and, recursively, their subtypes, field types and union cases. The list compares
/// names, so a rejected type is never loaded.
/// </summary>
internal sealed class AllowList : ITypeFilter
{
    private static readonly TypeNameParseOptions Parsing = new() { MaxNodes = 100 };

    private readonly HashSet<(string? Type, string? Assembly)> _names = [.. StandardTypes.All.Select(NameOf)];
    private readonly HashSet<Type> _types = [.. StandardTypes.All];
    private readonly Dictionary<Assembly, ILookup<Type, Type>> _subtypes = [];
    private readonly Assembly[] _assemblies;

    public AllowList(IReadOnlyList<Type> configuredTypes)
    {
        _assemblies = [.. configuredTypes.Select(type => type.Assembly).Distinct()];
        foreach (var type in configuredTypes)
            Add(type);
    }

    /// <summary>The standard types and the application's own.</summary>
    public IEnumerable<Type> Types => _types;

    /// <summary>
    /// Whether a type can be copied field by field. Built-in .NET types cannot, because their fields may stand for files, threads or code.
    /// </summary>
    public static bool IsData(Type type) =>
        !TypeMembers.IsBuiltIn(type)
        && !type.IsDefined(typeof(CompilerGeneratedAttribute), inherit: false)
        && !type.IsDefined(typeof(InlineArrayAttribute), inherit: false)
        && !Array.Exists(
            [typeof(Delegate), typeof(Exception), typeof(ActorBase), typeof(ActorSystem), typeof(ISurrogated)], type.IsAssignableTo)
        && type.DeclaringType?.IsDefined(typeof(CompilerGeneratedAttribute), inherit: false) is not true;

    public static IEnumerable<Type> DataTypesOf(Assembly assembly)
    {
        try
        {
            return assembly.GetTypes().Where(IsData);
        }
        catch (ReflectionTypeLoadException partly)
        {
            // A type whose optional dependency is missing cannot be in a message either.
            return partly.Types.OfType<Type>().Where(IsData);
        }
    }

    /// <summary>The base classes and interfaces of a type.</summary>
    public static IEnumerable<Type> ParentsOf(Type type) => BasesOf(type).Concat(type.GetInterfaces());

    public static SerializationException NotAllowedError(string type) =>
        new($"{type} is not on Hyperion's allow-list. Name types of your own with WithHyperion, or in {HyperionSettings.TypesPath}.");

    /// <summary>
    /// Rejects instances of <see cref="Type"/>, which Hyperion reads from a process-wide cache without consulting its filter.
    /// </summary>
    public static object? CheckValue(object? value) => value is Type ? throw NotAllowedError("System.Type") : value;

    /// <summary>The name of the type, or of its element or generic argument, that is not on the list. Null if all are.</summary>
    public string? RefusedPartOf(Type type) => RefusedPartOf(type.AssemblyQualifiedName!);

    /// <summary>
    /// Throws instead of returning false, to report which part is rejected. Ignores <c>%core%</c>, Hyperion's placeholder for the version
    /// of .NET.
    /// </summary>
    bool ITypeFilter.IsAllowed(string typeName) =>
        RefusedPartOf(typeName.Replace(",%core%", "", StringComparison.Ordinal)) is { } refused ? throw NotAllowedError(refused) : true;

    private static (string?, string?) NameOf(Type type) => (type.FullName, type.Assembly.GetName().Name);

    private static Type DefinitionOf(Type type) => type.IsGenericType ? type.GetGenericTypeDefinition() : type;

    private static IEnumerable<Type> BasesOf(Type type) => type.BaseType is { } parent ? BasesOf(parent).Append(parent) : [];

    private string? RefusedPartOf(string name) => TypeName.TryParse(name, out var parsed, Parsing) ? RefusedPartOf(parsed) : name;

    private string? RefusedPartOf(TypeName name)
    {
        if (name.IsArray)
            return RefusedPartOf(name.GetElementType());
        if (name.IsConstructedGenericType)
            return name.GetGenericArguments().Prepend(name.GetGenericTypeDefinition()).Select(RefusedPartOf).FirstOrDefault(part =>
                part is not null);

        return _names.Contains((name.FullName, name.AssemblyName?.Name)) ? null : name.FullName;
    }

    private void Add(Type type)
    {
        foreach (var part in Admit(type))
            Add(part);
    }

    /// <summary>Adds a type to the list if it qualifies, and returns the related types to visit next.</summary>
    private IEnumerable<Type> Admit(Type type)
    {
        if (type.IsGenericParameter)
            return type.GetGenericParameterConstraints().Select(DefinitionOf);
        if (type.HasElementType)
            return [type.GetElementType()!];
        if (type.IsConstructedGenericType)
            return [type.GetGenericTypeDefinition(), .. type.GenericTypeArguments];
        if (IsData(type))
        {
            _types.Add(type);
            if (!_names.Add(NameOf(type)))
                return [];

            var fieldTypes = NamedFieldsSerializer.FieldsOf(type).Select(field => field.FieldType);
            return [.. fieldTypes, .. TypeMembers.CasesOf(type), .. SubtypesOf(type)];
        }

        // A built-in interface may be a generic argument. It admits no subtypes: a field of IComparable would admit nearly everything.
        if (type.IsInterface || type.IsEnum)
            _names.Add(NameOf(type));

        return [];
    }

    /// <summary>
    /// Finds subtypes in the type's own assembly and in those of the configured types, so the result does not depend on which other
    /// assemblies are loaded.
    /// </summary>
    private IEnumerable<Type> SubtypesOf(Type type) =>
        type.IsSealed ? [] : _assemblies.Append(type.Assembly).SelectMany(assembly => SubtypesIn(assembly)[type]);

    private ILookup<Type, Type> SubtypesIn(Assembly assembly) => _subtypes.GetValueOrDefault(assembly)
        ?? (_subtypes[assembly] = DataTypesOf(assembly)
        .SelectMany(ParentsOf, (type, parent) => (Type: type, Parent: DefinitionOf(parent)))
        .ToLookup(pair => pair.Parent, pair => pair.Type));
}
