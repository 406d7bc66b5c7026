using System.ComponentModel;
using System.Dynamic;
using System.Reflection;
using System.Runtime.CompilerServices;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;
using Contract = Newtonsoft.Json.Serialization.JsonContract;
using Web = System.Text.Json.Serialization;

namespace HyperToken.Serialization;

/// <summary>Decides once for each type how the extended form of Akka.NET's JSON is read.</summary>
internal sealed class StoredContracts(JsonSerializerSettings settings) : DefaultContractResolver
{
    private readonly JsonSerializer _settings = JsonSerializer.CreateDefault(settings);

    protected override Contract CreateContract(Type objectType)
    {
        var contract = CreateStandardContract(objectType);
        var type = Nullable.GetUnderlyingType(objectType) ?? objectType;
        var hasConverter = contract.Converter is not null || _settings.Converters.Any(each => each.CanConvert(objectType));
        if (!hasConverter && ReplacementFor(contract, type) is { } replacement)
            return replacement;

        AddCallback<Web.IJsonOnDeserializing>(contract, contract.OnDeserializingCallbacks, value => value.OnDeserializing());
        AddCallback<Web.IJsonOnDeserialized>(contract, contract.OnDeserializedCallbacks, value => value.OnDeserialized());
        if (contract is JsonObjectContract members)
            Adjust(members, type);
        else if (contract is JsonDictionaryContract dictionary && !hasConverter)
            StoredCollections.UnescapeKeys(dictionary);

        return contract;
    }

    protected override List<MemberInfo> GetSerializableMembers(Type objectType)
    {
        var standard = base.GetSerializableMembers(objectType);
        var included = TypeMembers.FieldsOf(objectType).Concat<MemberInfo>(TypeMembers.PropertiesOf(objectType))
            .Where(member => member.IsDefined(typeof(Web.JsonIncludeAttribute)));
        return [.. standard, .. included.ExceptBy(standard.Select(member => member.Name), member => member.Name)];
    }

    protected override JsonProperty CreateProperty(MemberInfo member, MemberSerialization memberSerialization)
    {
        var property = base.CreateProperty(member, memberSerialization);
        property.ValueProvider = new StoredMember(member, property);

        // A value that was written counts, even if it equals the default.
        property.DefaultValueHandling = (property.DefaultValueHandling ?? _settings.DefaultValueHandling) & ~DefaultValueHandling.Ignore;
        property.NullValueHandling ??= NullValueHandling.Include;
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

    /// <summary>A type that has a callback for each serializer expects only one of them to run.</summary>
    private static void AddCallback<T>(Contract contract, IList<SerializationCallback> callbacks, Action<T> call)
    {
        if (callbacks.Count == 0 && contract.CreatedType.IsAssignableTo(typeof(T)))
            callbacks.Add((value, _) => call((T)value));
    }

    /// <summary>Whether a type's <see cref="TypeConverter"/> only parses, as for a route, so that it was written as an object.</summary>
    private static bool HasNoText(Type type) =>
        !TypeMembers.IsBuiltIn(type) && !type.IsAssignableTo(typeof(IFormattable))
        && TypeDescriptor.GetConverter(type).GetType().GetMember(nameof(TypeConverter.ConvertTo))
            .All(method => method.DeclaringType == typeof(TypeConverter))
        && type.GetMethod(nameof(ToString), []) is { } toString
        && (TypeMembers.IsBuiltIn(toString.DeclaringType!) || toString.IsDefined(typeof(CompilerGeneratedAttribute)));

    private Contract CreateStandardContract(Type type) => base.CreateContract(type) switch
    {
        JsonStringContract when HasNoText(Nullable.GetUnderlyingType(type) ?? type) => CreateObjectContract(type),

        // Json.NET's converter would add $id and $type to the entries.
        { Converter: null } when type == typeof(ExpandoObject) =>
            new JsonDictionaryContract(type) { DefaultCreator = () => new ExpandoObject() },
        var contract => contract,
    };

    private JsonObjectContract? ReplacementFor(Contract standard, Type type) => TextForm.Of(type) is { } form
        ? AddedProperty.ContractOf<string>(standard.UnderlyingType, form.Parse)
        : StoredCollections.ReplacementFor(standard, type, CreateStandardContract);

    private void Adjust(JsonObjectContract contract, Type type)
    {
        // With this setting, Json.NET prefers a public constructor to a private one without parameters.
        if (_settings.ConstructorHandling == ConstructorHandling.Default
            && contract is { DefaultCreatorNonPublic: true, CreatorParameters: not [] })
            contract.DefaultCreator = null;

        var shape = new StoredObject(contract, type, constructor => CreateConstructorParameters(constructor, contract.Properties));

        // Nothing was added to a type whose reader would collect or convert it.
        if (contract is { ExtensionDataSetter: null, ItemConverter: null })
            AddedProperties.AddTo(shape);
    }
}
