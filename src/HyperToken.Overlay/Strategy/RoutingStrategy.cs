namespace HyperToken.Overlay.Strategy;

/// <summary>How a peer organises its network.</summary>
public enum RoutingStrategy
{
    /// <summary>A full mesh, in which every message goes over every link. For networks of fewer than 50 peers.</summary>
    Naive = 0,

    /// <summary>A Kademlia routing table, which broadcasts follow too. For networks of more than 100 peers.</summary>
    Kademlia = 1,

    /// <summary>Leaves that are attached to a mesh of supernodes. For networks of 50 to 100 peers, some of them stable.</summary>
    Supernode = 2,

    /// <summary>Kademlia among the supernodes, with leaves attached to them. It is the same as <see cref="Supernode"/>.</summary>
    Hybrid = 3,

    /// <summary>The strategy follows the estimated size of the network.</summary>
    Auto = 4,
}

/// <summary>The network sizes at which a peer on <see cref="RoutingStrategy.Auto"/> changes its strategy.</summary>
/// <param name="Supernode">The size from which <see cref="RoutingStrategy.Supernode"/> replaces the naive strategy, at least 2.</param>
/// <param name="Kademlia">
/// The size from which <see cref="RoutingStrategy.Kademlia"/> is used, at least <paramref name="Supernode"/>.
/// </param>
public sealed record StrategyThresholds(int Supernode = 50, int Kademlia = 100)
{
    /// <summary>Returns the strategy for a network of this size, without hysteresis.</summary>
    /// <param name="networkSize">The estimated number of peers, at least 1.</param>
    /// <param name="hasStableNodes">
    /// Whether there are peers stable enough to be supernodes. Without them, a medium-sized network uses Kademlia.
    /// </param>
    public RoutingStrategy Choose(int networkSize, bool hasStableNodes) => networkSize switch
    {
        _ when networkSize < Supernode => RoutingStrategy.Naive,
        _ when networkSize < Kademlia && hasStableNodes => RoutingStrategy.Supernode,
        _ => RoutingStrategy.Kademlia,
    };
}

/// <summary>
/// The settings of a peer on <see cref="RoutingStrategy.Auto"/>.
/// Simulations start from the defaults here and apply their options. Live peers take their defaults from <c>reference.conf</c>.
/// </summary>
public sealed record AutoSettings
{
    /// <summary>The network sizes at which the strategy changes.</summary>
    public StrategyThresholds Thresholds { get; init; } = new();

    /// <summary>
    /// The margin around a threshold as a share of it: at least 0, 0.3 by default. The strategy changes upwards at 1.3 times
    /// the threshold, and downwards at the threshold divided by 1.3.
    /// </summary>
    public double Hysteresis { get; init; } = 0.3;

    /// <summary>
    /// The minimum time between two changes of strategy, and the time for which stable peers must be present or absent before
    /// it counts: at least 0, 30 s by default.
    /// </summary>
    public TimeSpan Dwell { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The interval between estimates of the network's size: above zero, 1 s by default.</summary>
    public TimeSpan SampleInterval { get; init; } = TimeSpan.FromSeconds(1);
}
