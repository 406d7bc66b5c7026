using System.Reflection;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Akka.DependencyInjection;
using Akka.Event;
using Akka.Hosting;
using Akka.Util;
using HyperToken.Configuration;
using Microsoft.Extensions.Hosting;

namespace HyperToken.Clustering.Hosting;

/// <summary>Makes a host without cluster settings a cluster of one node, which opens no port.</summary>
internal static class SingleProcess
{
    /// <summary>Any of these shows that the node may be meant to join others, if only by a call in its code.</summary>
    private static readonly string[] ClusterPaths =
        ["akka.actor.provider", "akka.remote", "akka.cluster", "akka.discovery", "akka.management"];

    public static bool Is(ActorSystem system) => system.Settings.Config.HasPath("akka.remote.portless");

    /// <summary>Adds the settings of a single process, unless the application has any for a cluster.</summary>
    public static void UseUnlessConfigured(AkkaConfigurationBuilder akka)
    {
        if (ClusterPaths.Any(akka.Configuration.GetOrElse(Config.Empty).HasPath) || HasProviderInCode(akka))
            return;

        akka.AddHocon($$"""
            akka.actor.provider = cluster
            akka.remote.enabled-transports = [akka.remote.portless]
            akka.remote.portless { transport-class = "{{typeof(PortlessTransport).AssemblyQualifiedName}}", applied-adapters = [] }
            akka.cluster.log-info = off
            """, HoconAddMode.Prepend);
    }

    /// <summary>Lets a single process join itself, and says so.</summary>
    public static void Start(ActorSystem system)
    {
        // Outside development, a deployment may have lost the cluster settings.
        var isDevelopment = DependencyResolver.For(system).Resolver.GetService<IHostEnvironment>()?.IsDevelopment() == true;
        Cluster.Get(system).Join(Cluster.Get(system).SelfAddress);
        system.Log.Log(
            isDevelopment ? LogLevel.InfoLevel : LogLevel.WarningLevel,
            cause: null,
            $"{system.Name} has no cluster settings, so it runs as a single process, and shares no messages with other instances. "
            + "To form a cluster, set akka.actor.provider = cluster and akka.cluster.seed-nodes.");
    }

    /// <summary>Warns of the durable topics that refuse every message, because they need a second node.</summary>
    public static void WarnOfMissingCopies(ActorSystem system, HyperTokenSettings settings)
    {
        foreach (var topic in settings.Log.DurableTopics.Where(topic => topic.MinCopies > 1))
        {
            system.Log.Warning(
                "The durable topic '{Topic}' will refuse every message: it needs {Copies} copies (MinCopies), and a single process keeps "
                + "one. Remove MinCopies: a cluster needs two copies by default.",
                topic.Name, topic.MinCopies);
        }
    }

    /// <summary>Akka.Hosting has no public way to read what <c>WithActorRefProvider</c> has set.</summary>
    private static bool HasProviderInCode(AkkaConfigurationBuilder akka) => typeof(AkkaConfigurationBuilder)
        .GetProperty("ActorRefProvider", BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
        ?.GetValue(akka) is Option<ProviderSelection> { HasValue: true };
}
