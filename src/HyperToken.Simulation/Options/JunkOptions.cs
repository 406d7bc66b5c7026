namespace HyperToken.Simulation.Options;

/// <summary>Peers that publish 100 bytes of junk at a time, for as long as the other broadcasts are published.</summary>
/// <param name="Count">The number of these peers, 1 to 1,000.</param>
/// <param name="Rate">The broadcasts per second of each, 0.001 to 100.</param>
public sealed record JunkOptions(int Count, double Rate);
