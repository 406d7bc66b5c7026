using System.Reflection;
using Akka.Hosting;
using Akka.Util;

namespace HyperToken.Serializers;

/// <summary>
/// Serializes an application's messages with Hyperion, which then instantiates only the message types and the types that they contain.
/// </summary>
/// <remarks>Calls are cumulative. A type that is bound to another serializer keeps that binding.</remarks>
public static class HyperionHosting
{
    /// <summary>Uses Hyperion for a type, and for all types in its assembly that implement it or derive from it.</summary>
    /// <typeparam name="TMarker">A marker interface, a base class or a single type of the application.</typeparam>
    /// <exception cref="ArgumentException">The type belongs to .NET, as <see cref="object"/> does, or holds no data.</exception>
    public static AkkaConfigurationBuilder WithHyperion<TMarker>(this AkkaConfigurationBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.Add(HyperionSettings.TypesPath, HyperionSettings.CheckMarker(typeof(TMarker)).TypeQualifiedName());
    }

    /// <summary>Uses Hyperion for the types of an assembly.</summary>
    /// <param name="builder">The actor system's builder.</param>
    /// <param name="messages">
    /// An assembly that holds only messages, because other nodes can make this node instantiate any of its types.
    /// </param>
    public static AkkaConfigurationBuilder WithHyperion(this AkkaConfigurationBuilder builder, Assembly messages)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(messages);
        return builder.Add(HyperionSettings.AssembliesPath, messages.GetName().Name!);
    }

    private static AkkaConfigurationBuilder Add(this AkkaConfigurationBuilder builder, string path, string name)
    {
        var earlier = builder.Configuration.HasValue ? HyperionSettings.ReadNames(builder.Configuration.Value, path) : [];
        var names = earlier.Append(name).Select(each => $"\"{each}\"");
        return builder.AddHocon($"{path} = [{string.Join(", ", names)}]", HoconAddMode.Prepend).WithExtension<HyperionExtension>();
    }
}
