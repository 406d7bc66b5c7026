using System.Runtime.Serialization;
using System.Text.Json.Nodes;
using Akka.Util;
using Newtonsoft.Json.Serialization;

namespace HyperToken.Serialization;

/// <summary>Lets Json.NET create only data, and the types that such data declares for its fields. It serves one message.</summary>
/// <param name="configured">The application's binder, or the default one.</param>
/// <param name="root">The type of the message. If it is null, the message may name no type at all.</param>
internal sealed class StoredBinder(ISerializationBinder configured, Type? root) : ISerializationBinder
{
    private static readonly string JsonValueName = typeof(JsonValue).FullName!;

    /// <summary>The types that the message has named so far.</summary>
    private readonly HashSet<Type> _named = root is null ? [] : [root];

    /// <summary>Reads .NET's internal subclasses of <see cref="JsonValue"/> as that class, because a later .NET may rename them.</summary>
    public Type Find(string? assemblyName, string typeName)
    {
        var isJsonValue = typeName.StartsWith(JsonValueName, StringComparison.Ordinal)
            && char.IsLetter(typeName.ElementAtOrDefault(JsonValueName.Length));
        return configured.BindToType(assemblyName, isJsonValue ? JsonValueName : typeName);
    }

    public Type BindToType(string? assemblyName, string typeName)
    {
        var type = Find(assemblyName, typeName);
        if (root is null || !(_named.Contains(type) || CreatableTypes.Allows(typeof(object), type) || IsDeclared(type)))
            throw new SerializationException($"No subscription here takes a {type}.");

        _named.Add(type);
        return type;
    }

    public void BindToName(Type serializedType, out string? assemblyName, out string? typeName) => throw new NotSupportedException();

    private static IEnumerable<Type> PartsOf(Type type) =>
        type.GetElementType() is { } element ? PartsOf(element) : type.GenericTypeArguments.SelectMany(PartsOf).Append(type);

    /// <summary>Whether fields are declared with a type, or with the parts of it that are no data, as for the items of a list.</summary>
    private bool IsDeclared(Type type)
    {
        var declared = _named.Where(named => named == root || !CreatableTypes.IsFramework(named) || !CreatableTypes.IsData(named))
            .SelectMany(TypeMembers.FieldsOf).SelectMany(field => PartsOf(field.FieldType)).ToList();
        return PartsOf(type.IsAssignableTo(typeof(ISurrogate)) ? type.DeclaringType ?? type : type).All(part =>
            declared.Exists(each => CreatableTypes.Allows(each, part))
            || CreatableTypes.Allows(typeof(object), part.IsGenericType ? part.GetGenericTypeDefinition() : part));
    }
}
