using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Akka.Actor;

namespace HyperToken.Serialization;

/// <summary>How the values of exactly one type are written and read.</summary>
/// <param name="Info">The contract of System.Text.Json.</param>
/// <param name="Named">The same with the type's name as its first property, or null if it has no room for that.</param>
/// <param name="IsExact">Whether every value is known to arrive unchanged.</param>
internal sealed record JsonContract(JsonTypeInfo Info, JsonTypeInfo? Named, bool IsExact);

/// <summary>
/// Supplies the application's contracts to System.Text.Json. Where that would lose the type of a value, it puts a converter in between.
/// </summary>
internal sealed class JsonContracts : IJsonTypeInfoResolver
{
    private readonly JsonSerializerOptions _options;
    private readonly IJsonTypeInfoResolver _resolver;
    private readonly ExactTypes _exactTypes;
    private readonly bool _expectsSubclasses;

    /// <summary>The types that the process has loaded limit its size.</summary>
    private readonly ConcurrentDictionary<Type, JsonContract> _contracts = new();
    private readonly ConcurrentDictionary<Type, Type> _roots = new();

    /// <param name="application">The application's options.</param>
    /// <param name="converters">Further converters, over which those of the application take precedence.</param>
    /// <param name="expectsSubclasses">False if the contracts only read JSON that names no type, which saves a second pass.</param>
    public JsonContracts(JsonSerializerOptions application, JsonConverter[] converters, bool expectsSubclasses)
    {
        _expectsSubclasses = expectsSubclasses;

        // A source-generated context need not list every subtype, or the strings and numbers that are whole messages.
        _resolver = JsonTypeInfoResolver.Combine(application.TypeInfoResolver, new DefaultJsonTypeInfoResolver());
        _options = new JsonSerializerOptions(application)
        {
            TypeInfoResolver = this,
            IncludeFields = true,
            NumberHandling = application.NumberHandling
                | JsonNumberHandling.AllowReadingFromString | JsonNumberHandling.AllowNamedFloatingPointLiterals,
            Encoder = JsonOutput.Encoder,
            MaxDepth = JsonOutput.MaxDepth,
        };
        Array.ForEach(converters, _options.Converters.Add);
        _options.MakeReadOnly();
        _exactTypes = new ExactTypes(application, _options.GetTypeInfo);
    }

    /// <summary>
    /// Whether a value must have exactly a type that its member declares. A sender then cannot choose what its receiver creates.
    /// </summary>
    public bool HasOnlyDeclaredTypes { get; init; }

    public JsonContract Of(Type type) => _contracts.GetOrAdd(type, static (type, self) => self.CreateContract(type), this);

    /// <summary>
    /// Returns the type under whose name a value travels. The subclasses of three kinds are details of their implementation.
    /// </summary>
    public static Type TypeOf(object value) => value switch
    {
        IActorRef => typeof(IActorRef),
        JsonValue => typeof(JsonValue),
        _ => value.GetType() is var type && type.BaseType is { } parent && FSharpUnions.Includes(parent) ? parent : type,
    };

    /// <summary>Returns the root of the hierarchy that lists a type with <c>[JsonDerivedType]</c>, or else the type itself.</summary>
    public Type RootOf(Type type) => _roots.GetOrAdd(
        type, static (type, self) => AncestorsOf(type).LastOrDefault(ancestor => self.ListsAsDerived(ancestor, type)) ?? type, this);

    public bool HasConverter(Type type) => !ExactTypes.IsStandard(_options.GetTypeInfo(type).Converter);

    /// <summary>Returns the contract for the members and items that are declared with a type.</summary>
    JsonTypeInfo IJsonTypeInfoResolver.GetTypeInfo(Type type, JsonSerializerOptions options)
    {
        var info = CreateInfo(type);
        return info.Kind == JsonTypeInfoKind.Union ? TypeMembers.Call<JsonTypeInfo>(OfUnion<object>, [type], this, info)
            : LosesSubtypes(info) ? TypeMembers.Call<JsonTypeInfo>(OfBaseType<object>, [type], this)
            : info;
    }

    private static JsonTypeInfo<T> OfUnion<T>(JsonContracts self, JsonTypeInfo union) =>
        JsonMetadataServices.CreateValueInfo<T>(self._options, new UnionConverter<T>(self, union));

    private static JsonTypeInfo<T> OfBaseType<T>(JsonContracts self) =>
        JsonMetadataServices.CreateValueInfo<T>(self._options, new SubtypeConverter<T>(self));

    private static bool HasMembers(JsonTypeInfo info) => info.Kind == JsonTypeInfoKind.Object && !FSharpUnions.Includes(info.Type);

    private static bool HasRoomForName(JsonTypeInfo info) =>
        HasMembers(info) && info.PolymorphismOptions is null
        && !info.Properties.Any(property => property.IsExtensionData || property.Name.StartsWith('$'));

    private JsonContract CreateContract(Type type)
    {
        var declared = _options.GetTypeInfo(type);
        var info = declared.Converter is ISubtypeConverter ? CreateInfo(type) : declared;
        return new JsonContract(info, HasRoomForName(info) ? WithName(CreateInfo(type)) : null, _exactTypes.IsExact(info));
    }

    private static JsonTypeInfo WithName(JsonTypeInfo info)
    {
        var name = info.CreateJsonPropertyInfo(typeof(string), NamedValues.TypeProperty);
        name.Get = _ => TypeNames.Of(info.Type);
        name.Order = int.MinValue;
        info.Properties.Insert(0, name);
        return info;
    }

    private JsonTypeInfo CreateInfo(Type type)
    {
        // A generic type can declare ever larger ones, whose contracts would overflow the stack. Their names reach a limit first.
        TypeNames.ClrNameOf(type);
        var info = _resolver.GetTypeInfo(type, _options)!;
        if (HasMembers(info))
            ObjectRules.Apply(info);
        else if (info.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary && !type.IsArray)
            info.OnSerializing += CollectionState.WatcherOf(type);

        return info;
    }

    /// <summary>A hierarchy with <c>[JsonDerivedType]</c> keeps its own discriminators, which no converter may interrupt.</summary>
    private bool LosesSubtypes(JsonTypeInfo info) => info.Type == typeof(object)
        ? ExactTypes.IsStandard(info.Converter)
        : HasMembers(info) && info is { Type.IsSealed: false, PolymorphismOptions: null } && (_expectsSubclasses || info.Type.IsAbstract)
            && !AncestorsOf(info.Type).Any(ancestor => ListsAsDerived(ancestor, info.Type));

    private static IEnumerable<Type> AncestorsOf(Type type) =>
        type.BaseType is { } parent ? [parent, .. AncestorsOf(parent), .. type.GetInterfaces()] : type.GetInterfaces();

    private bool ListsAsDerived(Type ancestor, Type type) => !CreatableTypes.IsFramework(ancestor)
        && _resolver.GetTypeInfo(ancestor, _options)!.PolymorphismOptions?.DerivedTypes.Any(each => each.DerivedType == type) is true;
}
