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

    /// <summary>
    /// A configuration file can override these settings. The <c>hypertoken</c> settings let peers change roles and strategies within
    /// seconds, because a network may run for only a few minutes.
    /// </summary>
    public static Config Defaults { get; } = ConfigurationFactory.ParseString($$"""
        akka {
          log-dead-letters = off
          log-dead-letters-during-shutdown = off
          scheduler.implementation = "{{typeof(SleepingScheduler).AssemblyQualifiedName}}"
        }
        hypertoken.supernode.preset = quick
        hypertoken.auto.dwell = 5 s
        """);
}
