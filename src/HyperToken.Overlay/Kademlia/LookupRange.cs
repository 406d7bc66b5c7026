using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Kademlia;

/// <summary>
/// A range of ids around a lookup's target. All contacts in it must respond, even if there are more than the lookup looks for.
/// </summary>
/// <param name="Radius">The first 64 bits of the range's maximum distance from the target.</param>
/// <param name="Request">A request that contacts in the range get together with the lookup's query, which saves a round trip.</param>
internal sealed record LookupRange(ulong Radius, Frame Request)
{
    /// <inheritdoc cref="LookupTiming.WaitsForAll"/>
    public bool WaitsForAll { get; init; } = true;

    public bool Contains(in PeerId id, in PeerId target) => target.DistanceTo(id).Prefix < Radius;
}
