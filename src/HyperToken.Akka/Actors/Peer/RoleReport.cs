using HyperToken.Overlay.Supernode;

namespace HyperToken.Peers;

/// <summary>A peer's role in a network of supernodes and leaves.</summary>
/// <param name="Snapshot">Its role, and its supernodes or leaves.</param>
/// <param name="Score">Its fitness as a supernode, 0 to 1, as last computed.</param>
public sealed record RoleReport(RoleSnapshot Snapshot, double Score);
