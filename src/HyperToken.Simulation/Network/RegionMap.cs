using HyperToken.Simulation.Engine;

namespace HyperToken.Simulation.Network;

/// <summary>Spreads the peers over regions at random.</summary>
internal sealed class RegionMap(int count, ulong seed)
{
    private readonly ulong _seed = seed ^ StatelessRandom.Salt("region");

    /// <summary>Returns the number of a peer's region, from 0.</summary>
    public int Of(int peer) => (int)StatelessRandom.Below(StatelessRandom.Bits(_seed, (ulong)peer, 0), count);
}
