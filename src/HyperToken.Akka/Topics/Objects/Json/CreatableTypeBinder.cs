using System.Collections.Concurrent;
using Newtonsoft.Json.Serialization;

namespace HyperToken.Topics;

/// <summary>Writes each value under the name of a type that the reader can instantiate.</summary>
internal sealed class CreatableTypeBinder(ISerializationBinder configured) : ISerializationBinder
{
    private static readonly ConcurrentDictionary<Type, Type> Creatable = new();

    public Type BindToType(string? assemblyName, string typeName) => configured.BindToType(assemblyName, typeName);

    public void BindToName(Type serializedType, out string? assemblyName, out string? typeName) =>
        configured.BindToName(Creatable.GetOrAdd(serializedType, CreatableFor), out assemblyName, out typeName);

    private static Type CreatableFor(Type type) => TextForm.Of(type)?.Type ?? JsonCollections.CreatableFor(type);
}
