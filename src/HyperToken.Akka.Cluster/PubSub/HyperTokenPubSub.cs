using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Tools.PublishSubscribe;
using HyperToken.Clustering.PubSub;
using HyperToken.Configuration;

namespace HyperToken.Clustering;

/// <summary>
/// A drop-in replacement for Akka.NET's <see cref="DistributedPubSub"/>. Its mediator accepts the same messages and sends the same replies,
/// but delivers through the topics of this node's <see cref="ClusterPeer"/>.
/// </summary>
/// <example><code>
/// var mediator = HyperTokenPubSub.Get(system).Mediator;
/// mediator.Tell(new Publish("prices", new PriceChanged("ACME", 12.5m)));
/// </code></example>
public sealed class HyperTokenPubSub : IExtension
{
    private readonly ActorSystem _system;
    private readonly IActorRef? _mediator;

    internal HyperTokenPubSub(ExtendedActorSystem system)
    {
        _system = system;
        ClusterPeer.CheckIsNode(system);
        system.Settings.InjectTopLevelFallback(DistributedPubSub.DefaultConfig());
        var settings = DistributedPubSubSettings.Create(system);
        var role = string.IsNullOrEmpty(settings.Role) ? null : settings.Role;
        if (role is not null && !Cluster.Get(system).SelfRoles.Contains(role))
            return;

        var peer = ClusterPeer.FindOrStartAsync(system, new ClusterPeerOptions { Role = role });
        var migrationStep = system.HyperToken().Settings.DistributedPubSub;
        var props = Props.Create<Mediator>(peer, settings, migrationStep).WithDeploy(Deploy.Local);
        if (system.Settings.Config.GetString("akka.cluster.pub-sub.use-dispatcher") is { Length: > 0 } dispatcher)
            props = props.WithDispatcher(dispatcher);

        _mediator = system.SystemActorOf(props, NameOf(system, migrationStep));
    }

    /// <summary>
    /// The actor that takes <see cref="Publish"/>, <see cref="Subscribe"/>, <see cref="Send"/> and the other messages of DistributedPubSub.
    /// </summary>
    public IActorRef Mediator => IsTerminated ? _system.DeadLetters : _mediator!;

    /// <summary>
    /// Whether this node has left its cluster, or lacks the role in <c>akka.cluster.pub-sub.role</c>. If so, messages to its mediator
    /// become dead letters.
    /// </summary>
    public bool IsTerminated => _mediator is null || Cluster.Get(_system).IsTerminated;

    /// <summary>Returns the extension of a node. It starts the node's peer if none runs, with the host's options if it has any.</summary>
    /// <exception cref="InvalidOperationException">The actor system is not a cluster node.</exception>
    /// <exception cref="Configuration.HyperTokenConfigurationException">A setting is invalid.</exception>
    public static HyperTokenPubSub Get(ActorSystem system)
    {
        ArgumentNullException.ThrowIfNull(system);
        return system.WithExtension<HyperTokenPubSub, HyperTokenPubSubExtensionProvider>();
    }

    /// <summary>
    /// Returns the mediator's actor name: the configured name, unless Akka's own mediator needs it. Avoids the default name, because other
    /// libraries may start Akka's mediator.
    /// </summary>
    private static string NameOf(ActorSystem system, PubSubMigrationStep migrationStep)
    {
        const string Setting = "akka.cluster.pub-sub.name";
        var name = system.Settings.Config.GetString(Setting);
        return migrationStep == PubSubMigrationStep.Off && name != DistributedPubSub.DefaultConfig().GetString(Setting)
            ? name
            : "hypertoken-mediator";
    }
}

/// <summary>Starts the mediator with the actor system, if <c>akka.extensions</c> names it.</summary>
public sealed class HyperTokenPubSubExtensionProvider : ExtensionIdProvider<HyperTokenPubSub>
{
    /// <inheritdoc/>
    public override HyperTokenPubSub CreateExtension(ExtendedActorSystem system)
    {
        ArgumentNullException.ThrowIfNull(system);
        return new HyperTokenPubSub(system);
    }
}
