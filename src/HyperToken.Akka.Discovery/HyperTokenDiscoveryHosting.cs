using System.Globalization;
using System.Text.Json;
using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using HyperToken.Clustering;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace HyperToken.Discovery;

/// <summary>Adds service discovery and cluster bootstrap to an actor system that Akka.Hosting starts.</summary>
public static class HyperTokenDiscoveryHosting
{
    /// <summary>
    /// Makes <c>hypertoken</c> the discovery method of Akka.Discovery, unless the configuration names another, and starts its peer.
    /// </summary>
    /// <param name="akka">The actor system.</param>
    /// <param name="options">The discovery options, or null to use the configuration.</param>
    public static AkkaConfigurationBuilder WithHyperTokenDiscovery(this AkkaConfigurationBuilder akka, DiscoveryOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(akka);
        options ??= new DiscoveryOptions();
        return akka
            .AddHocon(
                "akka.discovery { method = hypertoken, hypertoken.class = \"HyperToken.Discovery.HyperTokenDiscovery, "
                + "HyperToken.Akka.Discovery\" }",
                HoconAddMode.Append)
            .Set("secret", options.Secret)
            .Set("peer.listen", options.Listen)
            .Set("peer.address", options.Address)
            .Set("peer.seeds", options.Seeds)
            .Set("peer.contacts", options.ContactsPath)
            .WithHostedShutdown()
            .AddStartup((system, _) => ServiceDirectory.For(system).Started);
    }

    /// <summary>
    /// Joins the node to its cluster without seed nodes: see <see cref="ClusterBootstrap"/>. The health check <c>hypertoken-bootstrap</c>,
    /// tagged <c>ready</c>, reports what the node is waiting for. Call <see cref="WithHyperTokenDiscovery"/> first.
    /// </summary>
    /// <param name="akka">The actor system. It must be a cluster node, without seed nodes.</param>
    /// <param name="options">The bootstrap options, or null to use the configuration.</param>
    public static AkkaConfigurationBuilder WithHyperTokenBootstrap(this AkkaConfigurationBuilder akka, BootstrapOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(akka);
        options ??= new BootstrapOptions();
        ClusterBootstrap? bootstrap = null;
        return akka
            .Set("bootstrap.service", options.Service)
            .Set("bootstrap.required-nodes", options.RequiredNodes)
            .Set(
                "bootstrap.stable-for",
                options.StableFor is { } stable ? string.Create(CultureInfo.InvariantCulture, $"{stable.TotalMilliseconds} ms") : null)
            .AddStartup((system, _) =>
            {
                bootstrap = ClusterBootstrap.Start(system);
                return Task.CompletedTask;
            })
            .WithHealthCheck(
                "hypertoken-bootstrap", (system, _, _) => Task.FromResult(Check(system, bootstrap)), tags: ["ready", "hypertoken"]);
    }

    private static HealthCheckResult Check(ActorSystem system, ClusterBootstrap? bootstrap) =>
        Cluster.Get(system).State.Members.IsEmpty
            ? HealthCheckResult.Unhealthy($"This node is not in a cluster yet. {bootstrap?.Obstacle}".TrimEnd())
        : bootstrap?.Obstacle is { } obstacle ? HealthCheckResult.Degraded(obstacle)
        : HealthCheckResult.Healthy();

    /// <summary>Sets a value unless it is null. HOCON accepts JSON strings.</summary>
    private static AkkaConfigurationBuilder Set(this AkkaConfigurationBuilder akka, string name, object? value) =>
        value is null ? akka : akka.AddHocon($"akka.discovery.hypertoken.{name} = {JsonSerializer.Serialize(value)}", HoconAddMode.Prepend);
}
