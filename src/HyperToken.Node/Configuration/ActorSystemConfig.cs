using Akka.Configuration;
using HyperToken.Node.Logs;
using HyperToken.Node.Scheduling;

namespace HyperToken.Node.Configuration;

/// <summary>How the program sets up its actor system.</summary>
internal static class ActorSystemConfig
{
    private static readonly string Logger = typeof(StandardErrorLogger).AssemblyQualifiedName!;

    /// <summary>
    /// A configuration file cannot override these settings, because standard output is reserved for the program's results. Nothing is
    /// logged until <see cref="LogLevelOption"/> sets the level. The program handles signals and shuts down its peers and relays itself, so
    /// Akka.NET's shutdown hook would race with it.
    /// </summary>
    public static Config Forced { get; } = ConfigurationFactory.ParseString($$"""
        akka {
          stdout-loglevel = OFF
          stdout-logger-class = "{{Logger}}"
          loggers = ["{{Logger}}"]
          coordinated-shutdown.run-by-clr-shutdown-hook = off
        }
        """);

    /// <summary>A configuration file can override these settings.</summary>
    public static Config Defaults { get; } = ConfigurationFactory.ParseString($$"""
        akka {
          log-dead-letters = off
          log-dead-letters-during-shutdown = off
          scheduler.implementation = "{{typeof(SleepingScheduler).AssemblyQualifiedName}}"
        }
        """);

    /// <summary>
    /// Lets peers change roles and strategies within seconds, for a network inside one process that runs for a few minutes. On real links,
    /// its heartbeats would cost a leaf several times the usual upkeep.
    /// </summary>
    public static Config Demonstration { get; } = ConfigurationFactory.ParseString("""
        hypertoken.supernode.preset = quick
        hypertoken.auto.dwell = 5 s
        """);

    /// <summary>Merges the environment, the configuration file and the defaults, in that order of precedence.</summary>
    /// <exception cref="UsageException">The file or an environment variable cannot be used.</exception>
    public static Config Read(string? path) => Forced
        .WithFallback(EnvironmentSettings.Current.Read(Console.Error))
        .WithFallback(path is null ? Config.Empty : ConfigFile.Read(path, Environment.GetEnvironmentVariable, Console.Error))
        .WithFallback(Defaults);
}
