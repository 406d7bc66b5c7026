using System.Collections;
using System.Collections.Immutable;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;
using Contract = Newtonsoft.Json.Serialization.JsonContract;

namespace HyperToken.Serialization;

/// <summary>Reads the collections that the extended form holds in another way than Json.NET does.</summary>
internal static class StoredCollections
{
    /// <summary>Json.NET would take these for metadata, so the first key of a dictionary has a prefix if it is one of them.</summary>
    private static readonly Dictionary<string, string> Escaped =
        ((string[])["$id", "$ref", "$type", "$values"]).ToDictionary(key => key, key => $"\0${key}");

    /// <summary>Returns null if the standard contract applies.</summary>
    public static JsonObjectContract? ReplacementFor(Contract standard, Type type, Func<Type, Contract> contractOf)
    {
        if (standard is JsonDictionaryContract { DictionaryKeyType: { } key, DictionaryValueType: { } value })
            return IsName(contractOf(key)) ? null : TypeMembers.Call<JsonObjectContract>(OfEntries<object, object>, [key, value], standard);

        var definition = type.IsGenericType ? type.GetGenericTypeDefinition() : null;
        return definition == typeof(KeyValuePair<,>) ? OfPair((JsonObjectContract)standard)
            : definition == typeof(Memory<>) || definition == typeof(ReadOnlyMemory<>)
                ? TypeMembers.Call<JsonObjectContract>(OfMemory<object>, type.GenericTypeArguments, standard.UnderlyingType, type)
            : null;
    }

    public static void UnescapeKeys(JsonDictionaryContract contract)
    {
        if (contract.DictionaryKeyType?.IsAssignableFrom(typeof(string)) is not false)
        {
            contract.OnDeserializedCallbacks.Add(
                TypeMembers.Call<SerializationCallback>(Unescaping<object>, [contract.DictionaryValueType ?? typeof(object)]));
        }
    }

    private static bool IsName(Contract key) =>
        key is JsonPrimitiveContract or JsonStringContract || key.UnderlyingType.IsAssignableFrom(typeof(string))
        || Array.Exists(["op_Implicit", "op_Explicit"], name => key.UnderlyingType.GetMethod(name, [typeof(string)]) is not null);

    /// <summary>Json.NET's converter for a <see cref="KeyValuePair{TKey, TValue}"/> cannot read Akka.NET's numbers.</summary>
    private static JsonObjectContract OfPair(JsonObjectContract pair)
    {
        var contract = new JsonObjectContract(pair.UnderlyingType) { OverrideCreator = pair.OverrideCreator };
        foreach (var (property, parameter) in pair.Properties.Zip(pair.CreatorParameters))
        {
            contract.Properties.Add(property);
            contract.CreatorParameters.Add(parameter);
        }

        return contract;
    }

    private static JsonObjectContract OfMemory<T>(Type declared, Type type) => AddedProperty.ContractOf<T[]>(
        declared, items => type == typeof(Memory<T>) ? new Memory<T>(items) : (object)new ReadOnlyMemory<T>(items));

    /// <summary>A dictionary whose keys are no names is a list of entries.</summary>
    private static JsonObjectContract OfEntries<TKey, TValue>(JsonDictionaryContract standard)
        where TKey : notnull
    {
        var contract = AddedProperty.ContractOf<KeyValuePair<TKey, TValue>[]>(
            standard.UnderlyingType, entries => Create(standard, entries ?? []));
        contract.Properties[0].ItemTypeNameHandling = TypeNameHandling.None;

        // Entries that are written as names must not vanish.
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
}
