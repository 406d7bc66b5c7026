using System.Collections;
using System.Collections.Immutable;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace HyperToken.Serialization;

/// <summary>Preserves the keys of dictionaries, which Json.NET writes as property names.</summary>
internal static class JsonDictionaries
{
    private const string Escape = "\0$";

    /// <summary>Json.NET takes these for metadata until it has read an ordinary key.</summary>
    private static readonly Dictionary<string, string> Escaped =
        ((string[])["$id", "$ref", "$type", "$values"]).ToDictionary(key => key, key => Escape + key);

    public static bool IsWrittenAsName(JsonContract key) =>
        key is JsonPrimitiveContract or JsonStringContract || key.UnderlyingType.IsAssignableFrom(typeof(string))
        || Array.Exists(["op_Implicit", "op_Explicit"], name => key.UnderlyingType.GetMethod(name, [typeof(string)]) is not null);

    public static void Adjust(JsonDictionaryContract contract, bool isReading, bool hasConverter)
    {
        var key = contract.DictionaryKeyType ?? typeof(object);
        var value = contract.DictionaryValueType ?? typeof(object);
        var isEscaped = !hasConverter && key.IsAssignableFrom(typeof(string));
        if (isReading)
        {
            if (isEscaped)
                contract.OnDeserializedCallbacks.Add(TypeMembers.Call<SerializationCallback>(Unescaping<object>, [value]));

            return;
        }

        // Json.NET gives every dictionary an $id, and then refuses to read one that has no parameterless constructor.
        if (contract.DefaultCreator is null)
            contract.IsReference ??= false;
        if (JsonValues.IsUntyped(value))
            contract.ItemConverter ??= JsonValues.Untyped;
        if (key == typeof(TimeOnly) && !hasConverter)
            contract.Converter = TypeMembers.Call<JsonConverter>(TimeKeyWriter<object, object>, [contract.UnderlyingType, value]);
        if (isEscaped)
            EscapeFirstKey(contract);
    }

    /// <summary>Returns a contract that writes a list of entries, for keys that cannot be read from a name.</summary>
    public static JsonObjectContract AsEntries(JsonDictionaryContract standard) => TypeMembers.Call<JsonObjectContract>(
        OfEntries<object, object>, [standard.DictionaryKeyType!, standard.DictionaryValueType!], standard);

    /// <summary>Json.NET's converter for a <see cref="KeyValuePair{TKey, TValue}"/> cannot read Akka.NET's numbers.</summary>
    public static JsonObjectContract WithoutConverter(JsonObjectContract pair)
    {
        var contract = new JsonObjectContract(pair.UnderlyingType) { OverrideCreator = pair.OverrideCreator, IsReference = false };
        foreach (var (property, parameter) in pair.Properties.Zip(pair.CreatorParameters))
        {
            property.DefaultValueHandling = DefaultValueHandling.Include;
            contract.Properties.Add(property);
            contract.CreatorParameters.Add(parameter);
        }

        return contract;
    }

    /// <summary>Later keys stay as they are, because earlier releases read those correctly.</summary>
    private static void EscapeFirstKey(JsonDictionaryContract contract)
    {
        var resolve = contract.DictionaryKeyResolver ?? (key => key);
        contract.OnSerializingCallbacks.Add((_, _) => MessageWriter.Current.IsAtFirstKey = true);
        contract.OnSerializedCallbacks.Add((_, _) => MessageWriter.Current.IsAtFirstKey = false);
        contract.DictionaryKeyResolver = key =>
        {
            var writer = MessageWriter.Current;
            var isFirst = writer.IsAtFirstKey;
            writer.IsAtFirstKey = false;
            if (key.StartsWith(Escape, StringComparison.Ordinal) && Escaped.ContainsValue(key))
                writer.Warn(contract.UnderlyingType, "has a reserved key", $"it arrives as {key[Escape.Length..]}, near '{writer.Path}'.");

            return isFirst && Escaped.TryGetValue(key, out var escaped) ? escaped : resolve(key);
        };
    }

    /// <summary>For an immutable dictionary, Json.NET passes the mutable one from which it then creates it.</summary>
    private static SerializationCallback Unescaping<TValue>() => (dictionary, _) =>
    {
        foreach (var (key, escaped) in Escaped)
        {
            switch (dictionary)
            {
                case OrderedDictionary<string, TValue> ordered when ordered.Remove(escaped, out var value):
                    ordered.Insert(0, key, value);
                    break;
                case IDictionary<string, TValue> typed when typed.Remove(escaped, out var value):
                    typed[key] = value;
                    break;
                case IDictionary untyped and not IDictionary<string, TValue> when untyped.Contains(escaped):
                    untyped[key] = untyped[escaped];
                    untyped.Remove(escaped);
                    break;
            }
        }
    };

    private static WritingConverter TimeKeyWriter<TDictionary, TValue>() => new((writer, dictionary, serializer) =>
        serializer.Serialize(writer, new WithTextKeys<TDictionary, TValue>(((IEnumerable<KeyValuePair<TimeOnly, TValue>>)dictionary)
            .Select(entry => KeyValuePair.Create(JsonValues.Format(entry.Key), entry.Value)))));

    private static JsonObjectContract OfEntries<TKey, TValue>(JsonDictionaryContract standard)
        where TKey : notnull
    {
        // Earlier releases can read such a dictionary if it is empty, so an empty one is written as they write it.
        var contract = AddedProperty.ContractOf(
            standard.UnderlyingType,
            dictionary => ((IEnumerable<KeyValuePair<TKey, TValue>>)dictionary).ToArray() is [_, ..] entries ? entries : null,
            entries => Create(standard, entries ?? []));
        contract.IsReference = standard.DefaultCreator is null ? false : standard.IsReference;
        contract.Properties[0].ItemTypeNameHandling = TypeNameHandling.None;

        // Entries that earlier releases wrote as names must not vanish.
        contract.MissingMemberHandling = MissingMemberHandling.Error;
        return contract;
    }

    private static object Create<TKey, TValue>(JsonDictionaryContract standard, KeyValuePair<TKey, TValue>[] entries)
        where TKey : notnull
    {
        if (standard.DefaultCreator?.Invoke() is IDictionary<TKey, TValue> dictionary)
        {
            Array.ForEach(entries, entry => dictionary[entry.Key] = entry.Value);
            return dictionary;
        }

        return standard.CreatedType == typeof(ImmutableDictionary<TKey, TValue>) ? entries.ToImmutableDictionary()
            : standard.CreatedType == typeof(ImmutableSortedDictionary<TKey, TValue>) ? entries.ToImmutableSortedDictionary()
            : Activator.CreateInstance(standard.CreatedType, entries.ToDictionary())!;
    }

    /// <summary>The entries of a dictionary, which travel under the name of <typeparamref name="TDictionary"/>.</summary>
    public sealed class WithTextKeys<TDictionary, TValue>(IEnumerable<KeyValuePair<string, TValue>> entries)
        : Dictionary<string, TValue>(entries);
}
