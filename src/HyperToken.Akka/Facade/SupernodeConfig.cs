using HyperToken.Overlay.Supernode;

namespace HyperToken;

/// <summary>Settings for supernodes and leaves, for a <see cref="RoutedPeerManager"/>.</summary>
public sealed record SupernodeConfig
{
    private static readonly SupernodeSettings Defaults = new();

    /// <summary>How long a peer must have run before it offers itself as a supernode: 0 to 365 d, default 1 h.</summary>
    public TimeSpan MinUptime { get; init; } = Defaults.Minima.MinUptime;

    /// <summary>The minimum bytes per second that a peer must be able to send to become a supernode: 0 to 10^12, default 500,000.</summary>
    public double MinBandwidth { get; init; } = Defaults.Minima.MinBandwidth;

    /// <summary>The minimum number of links for a peer to become a supernode: 0 to 10,000, default 10.</summary>
    public int MinConnections { get; init; } = Defaults.Minima.MinConnections;

    /// <summary>
    /// The maximum number of leaves that a supernode serves as their primary: 1 to 10,000, default 100. It redirects further leaves.
    /// </summary>
    public int MaxLeavesPerSupernode { get; init; } = Defaults.MaxLeaves;

    /// <summary>
    /// The number of supernodes per leaf, one primary and the rest standbys: 1 to 16, default 3. Unless it is set, it rises while the
    /// network loses frames.
    /// </summary>
    public int TargetSupernodeCount { get => ExplicitSupernodeCount ?? Defaults.SupernodesPerLeaf; init => ExplicitSupernodeCount = value; }

    /// <summary>The number of subtrees into which a supernode divides the other supernodes for a broadcast: 1 to 255, default 24.</summary>
    public int SupernodeGossipFanout { get; init; } = Defaults.MeshFanOut;

    /// <summary>How often a peer computes its score, which rates its fitness as a supernode: 100 ms to 1 h, default 60 s.</summary>
    public TimeSpan EvaluationInterval { get; init; } = Defaults.EvaluationInterval;

    /// <summary>The score that a peer needs to become and to remain a supernode: 0 to 1, default 0.7.</summary>
    public double MinSupernodeScore { get; init; } = Defaults.MinScore;

    /// <summary>How long a supernode's score may stay too low before it becomes a leaf: 0 to 1 d, default 300 s.</summary>
    public TimeSpan DemotionGracePeriod { get; init; } = Defaults.GracePeriod;

    internal int? ExplicitSupernodeCount { get; private init; }
}
