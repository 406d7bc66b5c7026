namespace HyperToken.Overlay.Strategy;

/// <summary>
/// The rules by which a broadcast spreads. The hop header names the plan, and every receiver follows it whatever its own
/// strategy. The values are on the wire.
/// </summary>
public enum BroadcastPlan : byte
{
    /// <summary>Flooding: each peer forwards a new message over every link except the one it came from.</summary>
    Naive = 1,

    /// <summary>Gossip: each peer forwards a new message to k contacts from different buckets, until the time to live is spent.</summary>
    Epidemic = 2,

    /// <summary>Tree: each receiver forwards to one subtree, its buckets below a given index, and every payload is acknowledged.</summary>
    Tree = 3,

    /// <summary>Leaves send their messages to a supernode. Among supernodes the tree plan applies.</summary>
    Supernode = 4,

    /// <summary>A message sent again to one peer that requested it. The peer does not forward it.</summary>
    Repair = 5,
}

/// <summary>The capabilities in a contact record. The values are on the wire.</summary>
[Flags]
[EditorBrowsable(EditorBrowsableState.Never)]
public enum PlanSet : byte
{
    /// <summary>No capability.</summary>
    None = 0,

    /// <summary>
    /// The peer signs its messages, so unsigned messages cannot impersonate it. It also verifies the messages that it forwards.
    /// </summary>
    Signatures = 16,

    /// <summary>Every peer sets all other bits.</summary>
    All = byte.MaxValue,
}

/// <summary>Connects routing strategies and broadcast plans.</summary>
internal static class StrategyPlans
{
    /// <summary>Whether the strategy divides peers into supernodes and leaves.</summary>
    public static bool HasRoles(RoutingStrategy strategy) => strategy is RoutingStrategy.Supernode or RoutingStrategy.Hybrid;

    /// <summary>
    /// Returns the default plan of a strategy. For <see cref="RoutingStrategy.Auto"/> it is the plan to use until a strategy is
    /// chosen.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The strategy is unknown.</exception>
    public static BroadcastPlan DefaultPlan(RoutingStrategy strategy) => strategy switch
    {
        RoutingStrategy.Naive => BroadcastPlan.Naive,
        RoutingStrategy.Kademlia or RoutingStrategy.Auto => BroadcastPlan.Tree,
        RoutingStrategy.Supernode or RoutingStrategy.Hybrid => BroadcastPlan.Supernode,
        _ => throw new ArgumentOutOfRangeException(nameof(strategy), strategy, "Unknown strategy."),
    };
}
