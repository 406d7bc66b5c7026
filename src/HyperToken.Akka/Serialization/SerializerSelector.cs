using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Serialization;

namespace HyperToken.Serialization;

/// <summary>
/// Finds an object's serializer regardless of earlier messages. Akka.NET caches its choice for each type and treats the cache as bindings.
/// Once a base class was serialized as JSON, a subclass may be too, although one of its interfaces is bound to another serializer.
/// </summary>
internal sealed class SerializerSelector(ExtendedActorSystem system)
{
    /// <summary>Caches, for each message type, the type whose serialization binding applies. The program's types limit its size.</summary>
    private readonly ConcurrentDictionary<Type, Type?> _bound = new();

    private readonly Serializer _akkaJson = StoredJson.SerializerOf(system);

    /// <summary>Returns null if the object has no binding, and would fall back to Akka.NET's JSON.</summary>
    public Serializer? For(object message)
    {
        var found = system.Serialization.FindSerializerFor(message);
        if (found is not NewtonSoftJsonSerializer)
            return found;
        if (_bound.GetOrAdd(message.GetType(), BoundTypeOf, system) is { } bound)
            return system.Serialization.FindSerializerForType(bound);

        return found == _akkaJson && found.GetType() == typeof(NewtonSoftJsonSerializer) ? null : found;
    }

    /// <summary>Returns the most specific of the bound types that a type belongs to, or null.</summary>
    private static Type? BoundTypeOf(Type type, ExtendedActorSystem system)
    {
        var bound = system.Settings.Config.GetConfig("akka.actor.serialization-bindings").AsEnumerable()
            .Select(binding => Type.GetType(binding.Key))
            .OfType<Type>()
            .Where(each => each != typeof(object) && each.IsAssignableFrom(type))
            .ToList();
        return bound.Find(each => !bound.Exists(other => other != each && each.IsAssignableFrom(other)));
    }
}
