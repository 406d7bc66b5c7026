using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Kademlia;

/// <summary>
/// A range of ids around a lookup's target. All contacts in it must respond, even if there are more than the lookup looks for.
/// </summary>
/// <param name="Radius">The first 64 bits of the range's maximum distance from the target.</param>
/// <param name="Request">A request that contacts in the range get together with the lookup's query, which saves a round trip.</param>
/// <param name="RequiredPlans">The capabilities that a contact needs to get the request.</param>
internal sealed record LookupRange(ulong Radius, Frame Request, PlanSet RequiredPlans)
{
    /// <inheritdoc cref="LookupTiming.WaitsForAll"/>
    public bool WaitsForAll { get; init; } = true;

    /// <summary>Whether a contact gets the request together with the query.</summary>
    public bool SendsRequestTo(Contact contact, in PeerId target) =>
        Contains(contact.Id, target) && (contact.Plans & RequiredPlans) == RequiredPlans;

    public bool Contains(in PeerId id, in PeerId target) => target.DistanceTo(id).Prefix < Radius;
}
