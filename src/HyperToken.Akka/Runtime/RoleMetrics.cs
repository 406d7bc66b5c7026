namespace HyperToken.Runtime;

/// <summary>A peer's score and its estimate of the network's size, as last computed.</summary>
/// <param name="Score">The peer's fitness as a supernode, 0 to 1.</param>
/// <param name="EstimatedPeers">How many peers the network is estimated to have; 0 while there is no estimate.</param>
internal sealed record RoleMetrics(float Score, int EstimatedPeers);
