using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Newtonsoft.Json.Serialization;

namespace HyperToken.Serialization;

/// <summary>Writes each value under the name of a type that the reader can instantiate.</summary>
internal sealed class CreatableTypeBinder(ISerializationBinder configured) : ISerializationBinder
{
    private static readonly ConcurrentDictionary<Type, Type> Creatable = new();
    private static readonly ConcurrentDictionary<Type, string?> FormerNames = new();
    private static readonly string JsonValueName = typeof(JsonValue).FullName!;

    /// <summary>Reads .NET's internal subclasses of <see cref="JsonValue"/> as that class, because a later .NET may rename them.</summary>
    public Type BindToType(string? assemblyName, string typeName) =>
        configured.BindToType(assemblyName, IsJsonValueSubclass(typeName) ? JsonValueName : typeName);

    public void BindToName(Type serializedType, out string? assemblyName, out string? typeName)
    {
        var type = Creatable.GetOrAdd(serializedType, CreatableFor);
        configured.BindToName(type, out assemblyName, out typeName);

        // Json.NET only joins the two parts, so one of them may hold the whole name.
        if (typeName == type.FullName && assemblyName is not null && FormerNames.GetOrAdd(type, FormerNameOf) is { } former)
        {
            typeName = former;
            assemblyName = null;
        }
    }

    /// <summary>Returns null unless the type is or contains one that .NET has moved.</summary>
    private static string? FormerNameOf(Type type) =>
        type.AssemblyQualifiedName is { } name && StableNames.OfMovedTypes.ToStableName(name) is var former && former != name
            ? former
            : null;

    /// <summary>Earlier releases cannot read a message that names an abstract class, such as <see cref="JsonValue"/>.</summary>
    private static Type CreatableFor(Type type) =>
        TextForm.Of(type) is { Type.IsAbstract: false } form ? form.Type : JsonCollections.CreatableFor(type);

    private static bool IsJsonValueSubclass(string name) =>
        name.StartsWith(JsonValueName, StringComparison.Ordinal) && char.IsLetter(name.ElementAtOrDefault(JsonValueName.Length));
}
