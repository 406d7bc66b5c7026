using HyperToken.Overlay.Strategy;

namespace HyperToken.Simulation.Options;

/// <summary>How simulated peers organise their network.</summary>
public enum Topology
{
    /// <summary>A full mesh, in which every message goes over every link.</summary>
    Naive = 0,

    /// <summary>Kademlia routing tables.</summary>
    Kademlia = 1,

    /// <summary>Leaves attached to a mesh of supernodes.</summary>
    Supernode = 2,

    /// <summary>Leaves attached to a mesh of supernodes, which also store records by which leaves can be found.</summary>
    Hybrid = 3,

    /// <summary>Each peer chooses by the size of the network.</summary>
    Auto = 4,
}

/// <summary>Connects topologies with the routing strategies of peers.</summary>
internal static class Topologies
{
    /// <summary>Returns the routing strategy of the peers.</summary>
    public static RoutingStrategy StrategyOf(Topology topology) => topology switch
    {
        Topology.Naive => RoutingStrategy.Naive,
        Topology.Kademlia => RoutingStrategy.Kademlia,
        Topology.Supernode => RoutingStrategy.Supernode,
        Topology.Auto => RoutingStrategy.Auto,
        _ => RoutingStrategy.Hybrid,
    };

    /// <summary>Whether the topology may divide peers into supernodes and leaves.</summary>
    public static bool HasRoles(Topology topology) => topology == Topology.Auto || StrategyPlans.HasRoles(StrategyOf(topology));
}
