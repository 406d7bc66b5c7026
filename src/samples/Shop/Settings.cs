using System.Text.Json;

namespace Shop;

/// <summary>Reads the settings that differ between the launcher and the container platforms.</summary>
internal static class Settings
{
    /// <summary>Loads each secret file of the container as a setting, and keeps requests and probes out of the log.</summary>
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

    /// <summary>Returns HOCON with the network secret. During a rotation, the setting contains both the old and the new secret.</summary>
    public static string SecretHocon(this IConfiguration settings) =>
        $"hypertoken.network-secret = {JsonSerializer.Serialize(settings.Words("network-secret"))}";

    /// <summary>Returns HOCON with the addresses of this node and of the seed nodes.</summary>
    public static string ClusterHocon(this IConfiguration settings)
    {
        var host = settings["cluster-host"] ?? "127.0.0.1";
        var port = settings["cluster-port"] ?? "4053";
        var seeds = settings.Words("seeds");

        // The first seed node forms a cluster when all other seed nodes respond that they are in none, or after this time-out. Make it
        // practically infinite there: after that node restarts, the others often cannot respond within the default of 5 s, which would
        // leave two clusters permanently. For the other nodes, this is the interval between join attempts.
        var seedTimeout = seeds[0] == $"{host}:{port}" ? "365 d" : "5 s";
        return $$"""
            akka.actor.provider = cluster
            akka.remote.dot-netty.tcp { hostname = "{{settings["cluster-listen"] ?? host}}", public-hostname = "{{host}}", port = {{port}} }
            akka.cluster.seed-nodes = {{JsonSerializer.Serialize(seeds.Select(seed => $"akka.tcp://shop@{seed}"))}}
            akka.cluster.seed-node-timeout = {{seedTimeout}}

            # A restarted node and its cluster dial each other simultaneously. If they share connections, one side may then write to a
            # connection that the other no longer reads (akka/akka-core #24393). A node that still cannot join restarts.
            akka.remote.use-passive-connections = off
            akka.cluster.shutdown-after-unsuccessful-join-seed-nodes = 2 m
            """;
    }
}
