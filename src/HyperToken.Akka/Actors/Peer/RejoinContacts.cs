using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Runtime;

namespace HyperToken.Actors;

/// <summary>The contacts through which a peer rejoins its network after a crash.</summary>
/// <param name="Contacts">The contacts; null when it had not joined.</param>
internal sealed record RejoinContacts(IReadOnlyList<Contact>? Contacts)
{
    private const int MaxSupernodes = 3;

    /// <summary>
    /// Returns the bootstrap peers, or the closest contacts if there are none. A peer with a role restarts as a leaf, which has no routing
    /// table. In that case this method clears the saved role and table, and puts the known supernodes first.
    /// </summary>
    public static RejoinContacts PrepareRestart(PeerMemory memory)
    {
        if (memory.Seeds is not { } seeds)
            return new RejoinContacts(Contacts: null);

        var self = memory.Self.Id;
        var table = memory.Table;
        if (memory.Role is not { } role)
            return new RejoinContacts(seeds.Count > 0 ? seeds : table.Closest(self, table.K));

        memory.Role = null;
        memory.Table = NeighbourSnapshot.Empty(self, table.K);
        var known = role.Supernodes.Concat(table.Closest(self, MaxSupernodes)).Concat(seeds);
        return new RejoinContacts([.. known.DistinctBy(contact => contact.Id)]);
    }
}
