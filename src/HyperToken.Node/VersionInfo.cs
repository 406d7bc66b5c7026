using System.Reflection;
using Akka.Actor;

namespace HyperToken.Node;

/// <summary>The versions of this program and of Akka.NET.</summary>
internal static class VersionInfo
{
    /// <summary>Akka.NET with its version, for example <c>Akka.NET 1.5.75</c>.</summary>
    public static string EngineName { get; } = $"Akka.NET {VersionOf(typeof(ActorSystem))}";

    /// <summary>The product's version, without the commit.</summary>
    public static string ProductVersion { get; } = VersionOf(typeof(VersionInfo));

    private static string VersionOf(Type type) =>
        type.Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];
}
