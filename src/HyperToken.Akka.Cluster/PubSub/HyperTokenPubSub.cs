using Akka.Actor;
using Akka.Cluster.Tools.PublishSubscribe;

namespace HyperToken.Clustering;

/// <summary>
/// Stands in for Akka.NET's <see cref="DistributedPubSub"/>. Its mediator takes the same messages and gives the same answers, and carries the
/// objects through the topics of this node's <see cref="ClusterPeer"/>.
/// </summary>
/// <example><code>
/// var mediator = HyperTokenPubSub.Get(system).Mediator;
/// mediator.Tell(new Publish("prices", new PriceChanged("ACME", 12.5m)));
/// </code></example>
public sealed class HyperTokenPubSub : IExtension
{
    private HyperTokenPubSub(ExtendedActorSystem system)
    {
        ClusterPeer.CheckIsNode(system);
        system.Settings.InjectTopLevelFallback(DistributedPubSub.DefaultConfig());
        var settings = DistributedPubSubSettings.Create(system);
        var topics = ClusterPeer.FindOrStartAsync(system, new ClusterPeerOptions { Role = string.IsNullOrEmpty(settings.Role) ? null : settings.Role });
        Mediator = system.SystemActorOf(Props.Create<Mediator>(topics, settings, system.HyperToken().Settings.DistributedPubSub).WithDeploy(Deploy.Local), "hypertoken-mediator");
    }

    /// <summary>The actor that takes <see cref="Publish"/>, <see cref="Subscribe"/>, <see cref="Send"/> and the other messages of DistributedPubSub.</summary>
    public IActorRef Mediator { get; }

    /// <summary>Returns the extension of a node. It starts the node's peer if none runs, so call it after <c>WithHyperToken</c> if you use that.</summary>
    /// <exception cref="InvalidOperationException">The actor system is no node of a cluster.</exception>
    /// <exception cref="Configuration.HyperTokenConfigurationException">A setting is not allowed.</exception>
    public static HyperTokenPubSub Get(ActorSystem system)
    {
        ArgumentNullException.ThrowIfNull(system);
        return system.WithExtension<HyperTokenPubSub, Provider>();
    }

    private sealed class Provider : ExtensionIdProvider<HyperTokenPubSub>
    {
        public override HyperTokenPubSub CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
