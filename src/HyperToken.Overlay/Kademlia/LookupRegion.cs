using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Kademlia;

/// <summary>
/// A range of ids around a lookup's target. All contacts in it must respond, even if their number exceeds the lookup's width.
/// </summary>
/// <param name="Radius">The first 64 bits of the range's maximum distance from the target.</param>
/// <param name="Question">A request that contacts in the range get together with the lookup's query, which saves a round trip.</param>
/// <param name="Needs">The capabilities that a contact needs to get the request.</param>
internal sealed record LookupRegion(ulong Radius, Frame Question, PlanSet Needs)
{
    /// <inheritdoc cref="LookupPace.NeedsEverybody"/>
    public bool NeedsEverybody { get; init; } = true;

    /// <summary>Whether a contact gets the request together with the query.</summary>
    public bool Asks(Contact contact, in PeerId target) => Contains(contact.Id, target) && (contact.Plans & Needs) == Needs;

    public bool Contains(in PeerId id, in PeerId target) => target.DistanceTo(id).Prefix < Radius;
}
