using Akka.Actor;
using Akka.Hosting;
using HyperToken.Clustering.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace HyperToken.Clustering;

/// <summary>Adds HyperToken to an actor system that Akka.Hosting starts.</summary>
public static class HyperTokenHosting
{
    /// <summary>
    /// Starts the peer of this node together with the actor system. <see cref="ClusterPeer.Of"/> returns it, and the registry has its actor
    /// under <see cref="HyperTokenPeer"/>. Actors that subscribe on start belong in a later <c>WithActors</c> call. The health check
    /// <c>hypertoken</c>, tagged <c>ready</c>, reports whether the peer has reached other peers, and has copied its share. On SIGTERM the
    /// peer drains while the web server answers its last requests, and stops afterwards.
    /// </summary>
    /// <remarks><c>AddHyperToken</c> does this too, registers <c>ITopics</c>, and reads the host's configuration.</remarks>
    /// <param name="akka">The actor system. It must be a cluster node.</param>
    /// <param name="options">The peer's options, or null for the defaults.</param>
    public static AkkaConfigurationBuilder WithHyperToken(this AkkaConfigurationBuilder akka, ClusterPeerOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(akka);
        return akka.AddSetup(new HostedPeer.ExplicitSetup(options ?? new ClusterPeerOptions())).WithPeer();
    }

    /// <summary>
    /// Adds the steps that every hosted peer needs. Safe to call twice, as happens with both <c>WithHyperToken</c> and
    /// <c>AddHyperToken</c>.
    /// </summary>
    internal static AkkaConfigurationBuilder WithPeer(this AkkaConfigurationBuilder akka) => akka
        .WithHostedShutdown()
        .StartActors(async (system, registry) =>
        {
            var node = await ClusterPeer.StartHostedAsync(system).ConfigureAwait(false);
            registry.TryRegister<HyperTokenPeer>(node.Peer.Actor);

            // The web server may use up the host's whole time-out before Akka.NET's phases begin.
            HostedShutdown.HostOf(system)?.ApplicationStopping.Register(node.Peer.Stop.BeginDrain);
        })
        .WithHealthCheck("hypertoken", (system, _, _) => Task.FromResult(Check(system)), tags: ["ready", "hypertoken"]);

    private static HealthCheckResult Check(ActorSystem system)
    {
        if (ClusterPeer.Find(system) is not { Peer: var peer })
            return HealthCheckResult.Unhealthy("The HyperToken peer has not started yet.");
        if (peer.Stopped.IsCancellationRequested)
            return HealthCheckResult.Unhealthy("The HyperToken peer has stopped.");

        var (obstacle, warning) = peer.LifeCycle.Probe();
        return obstacle is null ? HealthCheckResult.Healthy(warning) : HealthCheckResult.Unhealthy(obstacle.Describe("HyperToken peer"));
    }
}
