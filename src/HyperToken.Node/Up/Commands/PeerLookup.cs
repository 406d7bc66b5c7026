using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;

namespace HyperToken.Node.Up.Commands;

/// <summary>The result of looking up one peer.</summary>
/// <param name="Result">The lookup among the peers that are in routing tables.</param>
/// <param name="Supernodes">The supernodes that a leaf has published; empty if it has not, or if the peer is not a leaf.</param>
/// <param name="Duration">The time from the call to its result.</param>
internal sealed record PeerLookup(LookupResult Result, IReadOnlyList<Contact> Supernodes, TimeSpan Duration)
{
    /// <summary>Whether the peer was found.</summary>
    public bool Found => Result.Found || Supernodes.Count > 0;
}
