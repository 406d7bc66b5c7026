using System.Collections.Immutable;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace HyperToken.Serialization;

/// <summary>
/// Proves that all values of a type arrive unchanged. A message of any other type is read back and compared before it is sent, so a proof
/// that fails costs only time.
/// </summary>
/// <param name="application">The options as the application has given them.</param>
/// <param name="contractOf">Returns the contract for the members that are declared with a type.</param>
internal sealed class ExactTypes(JsonSerializerOptions application, Func<Type, JsonTypeInfo> contractOf)
{
    /// <summary>Stacks are missing because they arrive reversed, and most others because they can only be written.</summary>
    private static readonly HashSet<Type> ExactCollections =
    [
        typeof(List<>), typeof(HashSet<>), typeof(Dictionary<,>), typeof(SortedSet<>), typeof(SortedDictionary<,>), typeof(Queue<>),
        typeof(IEnumerable<>), typeof(ICollection<>), typeof(IList<>), typeof(ISet<>), typeof(IDictionary<,>),
        typeof(IReadOnlyCollection<>), typeof(IReadOnlyList<>), typeof(IReadOnlyDictionary<,>),
        typeof(ImmutableArray<>), typeof(ImmutableList<>), typeof(ImmutableHashSet<>), typeof(ImmutableDictionary<,>),
        typeof(IImmutableList<>), typeof(IImmutableSet<>), typeof(IImmutableDictionary<,>), typeof(Memory<>), typeof(ReadOnlyMemory<>),
    ];

    private static readonly Type[] Callbacks = [typeof(IJsonOnDeserializing), typeof(IJsonOnDeserialized), typeof(IJsonOnSerialized)];

    private readonly bool _hasExactOptions = application is
    {
        DefaultIgnoreCondition: JsonIgnoreCondition.Never,
        PreferredObjectCreationHandling: JsonObjectCreationHandling.Replace,
        IgnoreReadOnlyFields: false,
        IgnoreReadOnlyProperties: false,
        DictionaryKeyPolicy: null,
        ReferenceHandler: null,
    }
        && application.TypeInfoResolverChain.All(each => each is JsonSerializerContext or DefaultJsonTypeInfoResolver { Modifiers: [] });

    /// <summary>Whether a converter comes with System.Text.Json or with this library.</summary>
    public static bool IsStandard(JsonConverter converter) =>
        converter.GetType().Assembly is var home && (home == typeof(JsonSerializer).Assembly || home == typeof(ExactTypes).Assembly);

    public bool IsExact(JsonTypeInfo contract) => _hasExactOptions && IsExact(contract, seen: []);

    private static bool IsExactCollection(Type type) =>
        type.IsSZArray || (type.IsGenericType && ExactCollections.Contains(type.GetGenericTypeDefinition()));

    /// <summary>A document or a node may be a second kind of null, and the URI of a file may arrive as a relative one.</summary>
    private static bool IsExactValue(Type type) =>
        type.IsEnum || type == typeof(byte[]) || IsExactCollection(type)
        || (CreatableTypes.IsFramework(type) && !type.IsGenericType && !type.IsAssignableTo(typeof(JsonNode))
            && type != typeof(JsonDocument) && type != typeof(Uri));

    private bool IsExact(JsonTypeInfo contract, HashSet<Type> seen)
    {
        var type = contract.Type;

        // This library's converters raise their own doubts, because only they know the type of each value.
        if (contract.Converter.GetType().Assembly == typeof(ExactTypes).Assembly || !seen.Add(type))
            return true;
        if (!IsStandard(contract.Converter) || contract.NumberHandling is not null || FSharpUnions.Includes(type))
            return false;
        if (Nullable.GetUnderlyingType(type) is { } plain)
            return plain != typeof(JsonElement) && TypeMembers.CasesOf(plain).ToArray() is [] && IsExactMember(plain, seen);

        return contract.Kind switch
        {
            JsonTypeInfoKind.None => IsExactValue(type),
            JsonTypeInfoKind.Object => HasExactSubtypes(contract, seen) && (type.IsAbstract || IsExactObject(contract, seen)),
            _ => IsExactCollection(type) && !MayMergeItems(contract) && IsExactMember(contract.ElementType!, seen)
                && (contract.KeyType is not { } key || IsExactMember(key, seen)),
        };
    }

    /// <summary>A set keeps only one of the objects that differ in nothing but an ignored member.</summary>
    private bool MayMergeItems(JsonTypeInfo collection) =>
        collection.Type.Name.Contains("Set`", StringComparison.Ordinal) && collection.ElementType is { IsEnum: false } item
        && !(CreatableTypes.IsFramework(item) && contractOf(item).Kind == JsonTypeInfoKind.None && item.IsSealed);

    /// <summary>A member of a class without discriminators would get only the base part of a subclass.</summary>
    private bool IsExactMember(Type type, HashSet<Type> seen) =>
        contractOf(type) is var contract and not { Kind: JsonTypeInfoKind.Object, Type.IsSealed: false, PolymorphismOptions: null }
        && IsExact(contract, seen);

    private bool HasExactSubtypes(JsonTypeInfo contract, HashSet<Type> seen) =>
        contract.PolymorphismOptions is not { } options
        || (options.UnknownDerivedTypeHandling == JsonUnknownDerivedTypeHandling.FailSerialization && contract.TypeClassifier is null
            && options.DerivedTypes.All(each => each.TypeDiscriminator is not null && IsExact(contractOf(each.DerivedType), seen)));

    /// <summary>Each field that is not withheld must be copied out by a getter, and back in by a setter or the constructor.</summary>
    private bool IsExactObject(JsonTypeInfo contract, HashSet<Type> seen)
    {
        var constructor = contract.ConstructorAttributeProvider as ConstructorInfo;
        var arguments = contract.CreateObject is not null ? [] : constructor is null ? null : FieldAccess.CopiesOf(constructor);
        if (arguments is null || contract.PreferredPropertyObjectCreationHandling is not null
            || Array.Exists(Callbacks, contract.Type.IsAssignableTo)
            || contract.Properties.Any(property => property is { IsRequired: true, Get: null } or { Name: ['$', ..] }))
            return false;

        var fields = StateComparer.StateOf(contract.Type).ToHashSet();
        return contract.Properties.Where(IsRead).All(property =>
            IsExactProperty(property, seen) && CopiedField(property, arguments) is { } field && fields.Remove(field)) && fields.Count == 0;
    }

    private static bool IsRead(JsonPropertyInfo property) =>
        property is { Get: not null } and ({ Set: not null } or { AssociatedParameter: not null } or { ObjectCreationHandling: not null });

    private bool IsExactProperty(JsonPropertyInfo property, HashSet<Type> seen) =>
        property is { ShouldSerialize: null, NumberHandling: null, ObjectCreationHandling: null, IsExtensionData: false }
        && (property.CustomConverter is null || IsStandard(property.CustomConverter))
        && IsExactMember(property.PropertyType, seen);

    /// <summary>Returns the field whose value a property carries in both directions, or null.</summary>
    private static FieldInfo? CopiedField(JsonPropertyInfo property, Dictionary<FieldInfo, int> arguments)
    {
        if (property.AttributeProvider is not MemberInfo member || FieldAccess.FieldBehind(member) is not { } field)
            return null;

        var isCopied = property.AssociatedParameter is { IsMemberInitializer: false, Position: var position }
            ? arguments.GetValueOrDefault(field, -1) == position
            : member is not PropertyInfo { SetMethod: var setter } || (setter is not null && FieldAccess.FieldSetBy(setter) == field);
        return isCopied ? field : null;
    }
}
