using System.Collections.Concurrent;
using System.ComponentModel;
using System.Dynamic;
using System.Reflection;
using System.Runtime.CompilerServices;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;
using JsonIncludeAttribute = System.Text.Json.Serialization.JsonIncludeAttribute;

namespace HyperToken.Serialization;

/// <summary>
/// Decides once for each type how it is written or read. Writing has its own contracts, because Json.NET writes references to the values of
/// writable members, and earlier releases skip the members that only this reader can assign.
/// </summary>
internal sealed class JsonContracts(ExactJson json, bool isReading) : DefaultContractResolver
{
    private readonly JsonSerializer _settings = JsonSerializer.CreateDefault(json.Settings);

    /// <summary>The program's types limit its size.</summary>
    private readonly ConcurrentDictionary<Type, bool> _isHandle = new();

    /// <summary>False if the application has its own binder. That is usually an allow-list, which lacks types such as Guid.</summary>
    public bool MayNameAnyType =>
        _settings.TypeNameHandling != TypeNameHandling.None
        && _settings.SerializationBinder.GetType() == typeof(DefaultSerializationBinder);

    public bool HasOwnReferenceResolver => json.Settings.ReferenceResolverProvider is not null;

    protected override JsonContract CreateContract(Type objectType)
    {
        var contract = CreateStandardContract(objectType);
        var type = Nullable.GetUnderlyingType(objectType) ?? objectType;
        var hasConverter = contract.Converter is not null || _settings.Converters.Any(each => each.CanConvert(objectType));
        if (!hasConverter && ReplacementFor(contract, type) is { } replacement)
            return isReading ? replacement : Watch(replacement, type, shape: null);

        WebCallbacks.AddMissingTo(contract);
        var shape = contract is JsonObjectContract members ? Adjust(members, type, hasConverter) : null;
        if (contract is JsonDictionaryContract dictionary)
            JsonDictionaries.Adjust(dictionary, isReading, hasConverter);
        if (isReading)
            return contract;
        if (!hasConverter)
            JsonValues.Adjust(contract, type);

        JsonCollections.Adjust(contract);
        return Watch(contract, type, shape);
    }

    protected override List<MemberInfo> GetSerializableMembers(Type objectType)
    {
        var standard = base.GetSerializableMembers(objectType);
        var included = TypeMembers.FieldsOf(objectType).Concat<MemberInfo>(TypeMembers.PropertiesOf(objectType))
            .Where(member => member.IsDefined(typeof(JsonIncludeAttribute)));
        return [.. standard, .. included.ExceptBy(standard.Select(member => member.Name), member => member.Name)];
    }

    protected override JsonProperty CreateProperty(MemberInfo member, MemberSerialization memberSerialization)
    {
        var property = base.CreateProperty(member, memberSerialization);
        property.ValueProvider = new JsonMember(member, property, json.HaveSameJson);
        if (!isReading && JsonValues.IsUntyped(property.PropertyType))
            property.Converter ??= JsonValues.Untyped;

        return property;
    }

    protected override JsonProperty CreatePropertyFromConstructorParameter(JsonProperty? member, ParameterInfo parameterInfo)
    {
        // Akka.NET's converter of numbers does not recognize the type of an "in" parameter.
        var parameter = base.CreatePropertyFromConstructorParameter(member, parameterInfo);
        if (parameterInfo.ParameterType.IsByRef)
            parameter.PropertyType = parameterInfo.ParameterType.GetElementType();

        return parameter;
    }

    /// <summary>Whether a type's <see cref="TypeConverter"/> only parses, as for a route, and nothing writes the text it expects.</summary>
    private static bool HasNoText(Type type) =>
        !TypeMembers.IsBuiltIn(type) && !type.IsAssignableTo(typeof(IFormattable))
        && TypeDescriptor.GetConverter(type).GetType().GetMember(nameof(TypeConverter.ConvertTo))
            .All(method => method.DeclaringType == typeof(TypeConverter))
        && type.GetMethod(nameof(ToString), []) is { } toString
        && (TypeMembers.IsBuiltIn(toString.DeclaringType!) || toString.IsDefined(typeof(CompilerGeneratedAttribute)));

    /// <summary>Whether a type is a handle that Json.NET would take apart, rather than write as items or through a converter.</summary>
    private bool IsHandle(Type type) => _isHandle.GetOrAdd(type, static (type, contracts) =>
        NonPublicValues.IsHandle(type)
        && !contracts._settings.Converters.Any(each => each.CanConvert(type))
        && contracts.CreateStandardContract(type) is (JsonObjectContract or JsonISerializableContract)
            and { Converter: null, InternalConverter: null },
        this);

    private JsonContract Watch(JsonContract contract, Type type, ObjectShape? shape)
    {
        var isHandle = IsHandle(type);
        contract.OnSerializingCallbacks.Add((_, _) => MessageWriter.Current.NonPublic.Visit(type, isHandle));
        return JsonLosses.Watch(contract, type, shape);
    }

    private JsonContract CreateStandardContract(Type type) => base.CreateContract(type) switch
    {
        JsonStringContract when HasNoText(Nullable.GetUnderlyingType(type) ?? type) => CreateObjectContract(type),

        // Json.NET's converter would add $id and $type to the entries.
        { Converter: null } when type == typeof(ExpandoObject) =>
            new JsonDictionaryContract(type) { DefaultCreator = () => new ExpandoObject() },
        var contract => contract,
    };

    private JsonObjectContract? ReplacementFor(JsonContract standard, Type type)
    {
        if (TextForm.Of(type) is { } form)
            return AddedProperty.ContractOf(standard.UnderlyingType, form.Format, form.Parse);
        if (standard is JsonDictionaryContract { DictionaryKeyType: { } key } dictionary)
            return JsonDictionaries.IsWrittenAsName(CreateStandardContract(key)) ? null : JsonDictionaries.AsEntries(dictionary);
        if (JsonCollections.Is(type, typeof(KeyValuePair<,>)) && (isReading || MayNameAnyType))
            return JsonDictionaries.WithoutConverter((JsonObjectContract)standard);

        return JsonCollections.MemoryContractOf(standard.UnderlyingType, type);
    }

    private ObjectShape Adjust(JsonObjectContract contract, Type type, bool hasConverter)
    {
        var shape = ShapeOf(contract, type);
        if (isReading)
            shape.PrepareReading();
        else
            shape.PrepareWriting(IsHandle);

        var skipsUnknownProperties = !hasConverter && contract.ExtensionDataSetter is null && contract.ItemConverter is null
            && (contract.MissingMemberHandling ?? _settings.MissingMemberHandling) == MissingMemberHandling.Ignore
            && _settings.TypeNameHandling != TypeNameHandling.None;
        if (skipsUnknownProperties)
        {
            WebConverters.Apply(shape, isReading, LosesState);
            JsonUnions.PreserveTextCases(shape, isReading, CreateStandardContract);
        }

        if (!isReading)
            RequiredMembers.WriteAlways(shape);

        JsonDefaults.Preserve(shape, _settings, skipsUnknownProperties);
        return shape;
    }

    private bool LosesState(Type type) =>
        TextForm.Of(type) is null && !_settings.Converters.Any(each => each.CanConvert(type))
        && CreateStandardContract(type) is JsonObjectContract { Converter: null } contract
        && ShapeOf(contract, type).NeedsConverter;

    private ObjectShape ShapeOf(JsonObjectContract contract, Type type)
    {
        // With this setting, Json.NET prefers a public constructor to a private one without parameters.
        if (_settings.ConstructorHandling == ConstructorHandling.Default
            && contract is { DefaultCreatorNonPublic: true, CreatorParameters: not [] })
            contract.DefaultCreator = null;

        return new(contract, type, constructor => CreateConstructorParameters(constructor, contract.Properties));
    }
}
