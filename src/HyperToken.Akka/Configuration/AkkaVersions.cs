using System.Reflection;
using Akka.Event;

namespace HyperToken.Configuration;

/// <summary>Detects parts of Akka.NET with different versions. They use each other's internals, but NuGet resolves each alone.</summary>
internal static class AkkaVersions
{
    /// <summary>The parts that our packages bring. Akka.Hosting is released separately, so its version may differ.</summary>
    private static readonly string[] Parts =
    [
        "Akka", "Akka.Cluster", "Akka.Cluster.Tools", "Akka.Coordination", "Akka.DependencyInjection", "Akka.Discovery", "Akka.Remote",
        "Akka.Serialization.Hyperion", "Akka.Streams",
    ];

    private static readonly string? Mixture = DescribeMixture(VersionOf);

    public static void WarnIfMixed(ILoggingAdapter log)
    {
        if (Mixture is not null)
            log.Warning(
                "This application mixes versions of Akka.NET: {Versions}. Add the older packages to its project, in the newest version",
                Mixture);
    }

    /// <summary>Lists the parts by their versions. Returns null if all have the same.</summary>
    internal static string? DescribeMixture(Func<string, string?> versionOf)
    {
        var versions = Parts.GroupBy(versionOf).Where(parts => parts.Key is not null).ToArray();
        return versions.Length < 2 ? null : string.Join(" and ", versions.Select(parts => $"{parts.Key} ({string.Join(", ", parts)})"));
    }

    /// <summary>Returns null for a part that the application does not have.</summary>
    private static string? VersionOf(string part)
    {
        try
        {
            return Assembly.Load(part).GetName().Version?.ToString(3);
        }
        catch (IOException)
        {
            return null;
        }
    }
}
