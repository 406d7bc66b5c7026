using System.Text.Json.Serialization;
using Newtonsoft.Json.Serialization;

namespace HyperToken.Serialization;

/// <summary>Makes Json.NET call the interfaces through which a type learns that System.Text.Json writes or reads it.</summary>
internal static class WebCallbacks
{
    private static readonly Type[] Interfaces =
        [typeof(IJsonOnSerializing), typeof(IJsonOnSerialized), typeof(IJsonOnDeserializing), typeof(IJsonOnDeserialized)];

    public static bool AreImplementedBy(Type type) => Array.Exists(Interfaces, type.IsAssignableTo);

    /// <summary>A type that has a callback for each serializer expects only one of them to run.</summary>
    public static void AddMissingTo(JsonContract contract)
    {
        AddIfEmpty<IJsonOnSerializing>(contract.OnSerializingCallbacks, value => value.OnSerializing());
        AddIfEmpty<IJsonOnSerialized>(contract.OnSerializedCallbacks, value => value.OnSerialized());
        AddIfEmpty<IJsonOnDeserializing>(contract.OnDeserializingCallbacks, value => value.OnDeserializing());
        AddIfEmpty<IJsonOnDeserialized>(contract.OnDeserializedCallbacks, value => value.OnDeserialized());

        void AddIfEmpty<T>(IList<SerializationCallback> callbacks, Action<T> call)
        {
            if (callbacks.Count == 0 && contract.CreatedType.IsAssignableTo(typeof(T)))
                callbacks.Add((value, _) => call((T)value));
        }
    }
}
