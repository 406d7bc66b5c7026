using System.Reflection;
using Akka.Actor;

namespace HyperToken.Node;

/// <summary>The versions of this program and of Akka.NET.</summary>
internal static class Engine
{
    /// <summary>Akka.NET with its version, for example <c>Akka.NET 1.5.75</c>.</summary>
    public static string Name { get; } = $"Akka.NET {VersionOf(typeof(ActorSystem))}";

    /// <summary>The product's version, without the commit.</summary>
    public static string Version { get; } = VersionOf(typeof(Engine));

    private static string VersionOf(Type type) =>
        type.Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];
}
