using Akka.Actor;
using Akka.Event;
using Akka.Util;

namespace HyperToken.Serializers;

/// <summary>
/// Adds the serializer to an actor system, and binds the configured message types to it. Users name this class in <c>akka.extensions</c>.
/// </summary>
internal sealed class HyperionExtension : ExtensionIdProvider<HyperionExtension>, IExtension
{
    private const string Alias = "hypertoken-hyperion";

    public override HyperionExtension CreateExtension(ExtendedActorSystem system)
    {
        var settings = HyperionSettings.Read(system.Settings.Config);
        var bindings = (settings.IsWriteEnabled ? Unbound(system, WithSubtypes(settings.Types)) : [])
            .Select(type => $"\"{type.TypeQualifiedName()}\" = {Alias}");

        // Akka.NET rebuilds its serializers from the settings whenever a module adds some, and would forget a call of AddSerializer.
        system.Settings.InjectTopLevelFallback($$"""
            akka.actor {
              serializers.{{Alias}} = "{{typeof(AllowListSerializer).TypeQualifiedName()}}"
              serialization-bindings {
                {{string.Join('\n', bindings)}}
              }
            }
            """);
        return this;
    }

    /// <summary>
    /// Returns the types and their subtypes. Akka.NET applies the serializer that it resolved for a base class to all subclasses, so each
    /// subclass needs its own binding. For the same reason, subtypes come first.
    /// </summary>
    private static IEnumerable<Type> WithSubtypes(IReadOnlyList<Type> types)
    {
        var configured = types.ToHashSet();
        return new AllowList(types).Types.Where(type => AllowList.IsData(type) && AllowList.ParentsOf(type).Any(configured.Contains))
            .Union(types)
            .OrderByDescending(type => AllowList.ParentsOf(type).Count());
    }

    /// <summary>Leaves out the types that the application has bound to another serializer.</summary>
    private static IEnumerable<Type> Unbound(ExtendedActorSystem system, IEnumerable<Type> types)
    {
        var serialization = system.Serialization;
        var standard = serialization.FindSerializerForType(typeof(object));
        foreach (var type in types.Where(type => !type.ContainsGenericParameters))
        {
            var serializer = serialization.FindSerializerForType(type);
            if (serializer == standard)
                yield return type;
            else
                system.Log.Info("{0} is bound to {1}, so {2} does not write it.", type, serializer.GetType(), Alias);
        }
    }
}
