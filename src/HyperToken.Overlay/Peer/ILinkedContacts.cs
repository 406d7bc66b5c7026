using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>A read-only view of the contacts that a peer has links to.</summary>
internal interface ILinkedContacts : IReadOnlyCollection<Contact>
{
    /// <summary>Returns the linked contact with this id, or null.</summary>
    Contact? Find(in PeerId id);

    /// <summary>Returns what the link to a peer accepts. Unless the host knows better, every link accepts all frames.</summary>
    LinkAbilities AbilitiesOf(in PeerId id) => Find(id) is null ? LinkAbilities.None : LinkAbilities.All;

    /// <summary>Returns whether a direct message of this length would leave room in the link's queue for the peer's other frames.</summary>
    bool HasRoomFor(in PeerId id, int bytes) => true;

    /// <summary>Returns the IP addresses of the link to a peer, or null if there is no link or it has none.</summary>
    LinkEnds? EndsOf(in PeerId id) => null;
}
