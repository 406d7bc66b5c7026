using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Tree;

/// <summary>
/// Chooses the other geographic regions that get a tree of their own, so that a broadcast enters each of them once. One more tree reaches
/// all remaining peers, so a peer is reached even if the root does not know its region.
/// </summary>
internal static class RegionSplit
{
    /// <summary>
    /// Above this share of contacts without a region, no region gets its own tree. Such a contact forwards to all regions in its subtree,
    /// which causes duplicates.
    /// </summary>
    private const double MaxShareWithoutRegion = 0.25;

    /// <summary>Returns the regions, each with the contacts through which a broadcast could enter it.</summary>
    public static (RegionId Region, Candidate[] Candidates)[] Of(PeerNeighbours neighbours, ResponseTimeouts timeouts)
    {
        var table = neighbours.Table;
        var byRegion = table.Entries
            .Where(entry => timeouts.TrustIn(entry) != Trust.Dead)
            .ToLookup(entry => entry.Contact.Region, entry => timeouts.ToCandidate(table.Self, entry));
        var contactsWithoutRegion = byRegion[default].Count();
        if (contactsWithoutRegion > MaxShareWithoutRegion * table.Count)
            return [];

        // A region with less than one contact per full bucket on average would need a delegate from another region in most subtrees.
        var minContacts = Math.Max(2, table.Count / table.K);
        return
        [
            .. byRegion
                .Where(region => region.Key.IsSet && region.Key != neighbours.Region && region.Count() >= minContacts)
                .OrderByDescending(region => region.Count())
                .Take(RegionScope.MaxExcluded)
                .Select(region => (region.Key, region.ToArray())),
        ];
    }
}
