using System.Collections;
using System.Reflection;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace HyperToken.Serialization;

/// <summary>Warns the publisher of the parts of an object that do not travel as their author would expect.</summary>
internal static class JsonLosses
{
    public const string LostFields = "has fields that do not arrive";
    public const string LostType = "arrives as a JObject or JArray";
    public const string LostTypeAdvice = "its JSON does not name its type. Publish a record with a member of this type instead.";

    public static JsonContract Watch(JsonContract contract, Type type, ObjectShape? shape)
    {
        // Json.NET also creates contracts for types that are merely declared, so wait for the first value.
        var isKnown = false;
        contract.OnSerializingCallbacks.Add((_, _) =>
        {
            if (isKnown || MessageWriter.Current is not { ReportsLosses: true } writer)
                return;

            isKnown = true;
            writer.NeedsTrialRead = true;
            WarnOfMembers(writer, type, shape);
        });

        if (shape is { HasParameters: true })
        {
            contract.OnSerializingCallbacks.Add((value, _) => MessageWriter.Current.Unconstructed.Push(value));
            contract.OnSerializedCallbacks.Add((_, _) => MessageWriter.Current.Unconstructed.TryPop(out var _));
        }

        if (contract is JsonDictionaryContract dictionary && JsonValues.IsUntyped(dictionary.DictionaryKeyType))
            contract.OnSerializingCallbacks.Add((value, _) => WarnOfKeys(value));
        if (shape is null && ComparerOf(type) is { PropertyType.GenericTypeArguments: [var compared] } comparer)
            contract.OnSerializingCallbacks.Add(TypeMembers.Call<SerializationCallback>(WarningOfComparer<object>, [compared], comparer));

        return contract;
    }

    /// <summary>Returns the path of a value that a copy has changed. It ignores order, which many collections do not keep.</summary>
    public static string? FirstDifference(string sent, string copy)
    {
        var one = ValuesOf(sent);
        var other = ValuesOf(copy);
        return one.Concat(other).FirstOrDefault(same => one[same.Key].Count() != other[same.Key].Count())?.First();
    }

    private static ILookup<object, string> ValuesOf(string json)
    {
        List<(object Value, string Path)> values = [];
        using var reader = new JsonTextReader(new StringReader(json)) { MaxDepth = null };
        while (reader.Read())
        {
            if (reader is { TokenType: JsonToken.PropertyName, Value: "$id" or "$ref" or "$type" })
                reader.Skip();
            else if (reader is { TokenType: not JsonToken.PropertyName, Value: { } value })
                values.Add((value, reader.Path));
        }

        return values.ToLookup(each => each.Value, each => each.Path);
    }

    private static void WarnOfMembers(MessageWriter writer, Type type, ObjectShape? shape)
    {
        if (shape is null)
        {
            var own = TypeMembers.PropertiesOf(type).Where(property => type.IsAssignableTo(typeof(IEnumerable)) && IsOwnState(property));
            Warn("is a collection, so these properties are not sent", own.Select(property => property.Name), "Keep the items in a member.");
            return;
        }

        Warn(
            LostFields,
            shape.LostFields.Select(TypeMembers.NameOf),
            "Mark a field [JsonInclude] to send it, or [NonSerialized] if receivers do not need it.");
        Warn(
            "has members that are sent and stored despite System.Text.Json's [JsonIgnore]",
            shape.Members.Where(member => member.IsSent && TypeMembers.HasJsonIgnore(member.Info)).Select(member => member.Info.Name),
            "Add [IgnoreDataMember] to leave a member out.");

        void Warn(string problem, IEnumerable<string> members, string advice)
        {
            if (string.Join(", ", members) is { Length: > 0 } names)
                writer.Warn(type, problem, $"{names}. {advice}");
        }
    }

    private static bool IsOwnState(PropertyInfo property) =>
        property.GetMethod is { IsPublic: true } && !TypeMembers.IsBuiltIn(property.DeclaringType!)
        && TypeMembers.FieldsOf(property.DeclaringType).Any(field => TypeMembers.NameOf(field) == property.Name);

    private static void WarnOfKeys(object value)
    {
        if (value is IDictionary dictionary && dictionary.Keys.Cast<object>().Any(key => key is not string))
            MessageWriter.Current.Warn(value.GetType(), "arrives with strings as keys", $"see '{MessageWriter.Current.Path}'.");
    }

    private static PropertyInfo? ComparerOf(Type type) =>
        TypeMembers.IsBuiltIn(type) ? Array.Find(type.GetProperties(), property => property.Name is "Comparer" or "KeyComparer") : null;

    private static SerializationCallback WarningOfComparer<T>(PropertyInfo property)
    {
        object?[] standard = property.PropertyType == typeof(IComparer<T>)
            ? [Comparer<T>.Default]
            : [EqualityComparer<T>.Default, StringComparer.Ordinal];
        return (value, _) =>
        {
            if (!standard.Contains(property.GetValue(value)))
                MessageWriter.Current.Warn(value.GetType(), "is sent without its comparer", $"see '{MessageWriter.Current.Path}'.");
        };
    }
}
