using System.Reflection;
using System.Runtime.Serialization;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using JsonNet = Newtonsoft.Json;

namespace HyperToken.Serialization;

/// <summary>
/// Finds a type's instructions for Json.NET that System.Text.Json would overlook. They withhold, rename or encrypt members, which no
/// comparison of values reveals.
/// </summary>
internal static class JsonNetAttributes
{
    private static readonly (Type Own, Type Counterpart)[] Counterparts =
    [
        (typeof(JsonNet.JsonIgnoreAttribute), typeof(JsonIgnoreAttribute)),
        (typeof(JsonNet.JsonConverterAttribute), typeof(JsonConverterAttribute)),
        (typeof(JsonNet.JsonExtensionDataAttribute), typeof(JsonExtensionDataAttribute)),
    ];

    private static readonly (Type Attribute, Type Interface)[] Callbacks =
    [
        (typeof(OnSerializingAttribute), typeof(IJsonOnSerializing)),
        (typeof(OnDeserializedAttribute), typeof(IJsonOnDeserialized)),
    ];

    /// <summary>Returns what the type relies on and how to mend that, or null.</summary>
    public static string? FindReliance(JsonTypeInfo contract)
    {
        var type = contract.Type;
        if (type.IsDefined(typeof(JsonNet.JsonConverterAttribute)))
            return Explain($"{type}", "[JsonConverter]", "[JsonConverter]");

        var methods = type.GetMethods(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic);
        foreach (var (attribute, callback) in Callbacks.Where(each => !type.IsAssignableTo(each.Interface)))
        {
            if (Array.Find(methods, each => each.IsDefined(attribute)) is { } method)
                return Explain($"'{method.Name}' of {type}", NameOf(attribute), callback.Name);
        }

        return contract.Properties.Where(property => property.Get is not null).Select(property => property.AttributeProvider)
            .OfType<MemberInfo>().Select(member => FindReliance(member, type)).FirstOrDefault(reason => reason is not null);
    }

    private static string? FindReliance(MemberInfo member, Type type)
    {
        var subject = $"'{member.Name}' of {type}";
        foreach (var (own, counterpart) in Counterparts)
        {
            if (member.IsDefined(own) && !member.IsDefined(counterpart, inherit: false))
                return Explain(subject, NameOf(own), NameOf(counterpart));
        }

        var listing = member.GetCustomAttribute<JsonNet.JsonPropertyAttribute>();
        var dataMember = IsOptIn(type) ? member.GetCustomAttribute<DataMemberAttribute>() : null;
        var isRenamed = !member.Name.Equals(listing?.PropertyName ?? dataMember?.Name ?? member.Name, StringComparison.OrdinalIgnoreCase);
        if (isRenamed && !member.IsDefined(typeof(JsonPropertyNameAttribute)))
            return Explain(subject, "name for it", "[JsonPropertyName]");

        // The attribute shows that the author has decided whether System.Text.Json sends the member.
        if (member.IsDefined(typeof(JsonIgnoreAttribute), inherit: false) || member.IsDefined(typeof(JsonIncludeAttribute), inherit: false))
            return null;
        if (IsIgnoredAbove(member, type))
            return $"{subject} is ignored in an interface or a base class. Add [JsonIgnore] or [JsonInclude] to it.";

        var isWithheld = (listing is null && dataMember is null && IsOptIn(type))
            || type.GetMethod($"ShouldSerialize{member.Name}", []) is not null;
        return isWithheld ? Explain(subject, "rules for leaving it out", "[JsonIgnore] or [JsonInclude]") : null;
    }

    /// <summary>Json.NET obeys interfaces and base classes, and so does System.Text.Json for a member that is declared as one.</summary>
    private static bool IsIgnoredAbove(MemberInfo member, Type type) =>
        type.GetInterfaces().SelectMany(each => each.GetProperties()).Concat(TypeMembers.PropertiesOf(member.DeclaringType!.BaseType))
            .Where(each => each.Name == member.Name)
            .Any(each => each.IsDefined(typeof(JsonNet.JsonIgnoreAttribute)) || StateComparer.IsIgnored(each));

    private static bool IsOptIn(Type? type) => type is not null && (type.GetCustomAttribute<JsonNet.JsonObjectAttribute>() is { } declared
        ? declared.MemberSerialization == JsonNet.MemberSerialization.OptIn
        : type.IsDefined(typeof(DataContractAttribute)) || IsOptIn(type.BaseType));

    private static string NameOf(Type attribute) => $"[{attribute.Name[..^nameof(Attribute).Length]}]";

    /// <summary>The instruction for Json.NET has to stay as long as stored messages need it.</summary>
    private static string Explain(string subject, string instruction, string remedy) =>
        $"{subject} relies on Json.NET's {instruction}. Keep that, and add {remedy} of System.Text.Json.";
}
