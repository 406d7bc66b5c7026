using System.Text.Json;

namespace Shop;

/// <summary>Reads the settings that differ between the launcher and the container platforms.</summary>
internal static class Settings
{
    /// <summary>Makes a setting of each file of a container's secrets, and keeps requests and probes out of the log.</summary>
    public static void AddShopDefaults(this ConfigurationManager settings) => settings
        .AddKeyPerFile(settings["secrets"] ?? "/run/secrets", optional: true)
        .AddInMemoryCollection(
        [
            new("Logging:LogLevel:Microsoft", "Warning"),
            new("Logging:LogLevel:Microsoft.Extensions.Diagnostics.HealthChecks", "None"),
        ]);

    /// <summary>Returns the words or lines of a setting.</summary>
    public static string[] Words(this IConfiguration settings, string name) =>
        (settings[name] ?? throw new InvalidOperationException($"The shop needs the setting '{name}'."))
        .Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Returns HOCON with the network secret. While it changes, its file has the old and the new one.</summary>
    public static string SecretHocon(this IConfiguration settings) =>
        $"hypertoken.network-secret = {JsonSerializer.Serialize(settings.Words("network-secret"))}";

    /// <summary>Returns HOCON with the addresses of this node and of the seed nodes.</summary>
    public static string ClusterHocon(this IConfiguration settings) => $$"""
        akka.actor.provider = cluster
        akka.remote.dot-netty.tcp {
          hostname = "{{settings["cluster-listen"] ?? "127.0.0.1"}}"
          public-hostname = "{{settings["cluster-host"] ?? "127.0.0.1"}}"
          port = {{settings["cluster-port"] ?? "4053"}}
        }
        akka.cluster.seed-nodes = {{JsonSerializer.Serialize(settings.Words("seeds").Select(seed => $"akka.tcp://shop@{seed}"))}}
        """;
}
