using HyperToken.Overlay.Strategy;

namespace HyperToken;

/// <summary>
/// The estimated sizes of the network at which a <see cref="RoutedPeerManager"/> on <see cref="RoutingStrategy.Auto"/> changes its
/// strategy.
/// </summary>
public sealed record AutoRoutingThresholds
{
    private static readonly StrategyThresholds Defaults = new();

    /// <summary>
    /// With at least this many peers, the network uses supernodes if it has stable peers. Smaller networks are a full mesh. 2 to
    /// 10,000,000, default 50.
    /// </summary>
    public int SupernodeThreshold { get; init; } = Defaults.Supernode;

    /// <summary>
    /// With at least this many peers, the network uses Kademlia: <see cref="SupernodeThreshold"/> to 10,000,000, default 100.
    /// </summary>
    public int KademliaThreshold { get; init; } = Defaults.Kademlia;
}
