using System.Collections;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer.Channels;

/// <summary>
/// The peer's links as a channel sees them. It may ask about any link, but lists only its carrier and its leaves: whoever has no table
/// sends its digests to those.
/// </summary>
internal sealed class ScopeLinks(PeerNeighbours network) : ILinkedContacts
{
    public IReadOnlyList<Contact> Attached { private get; set; } = [];

    public int Count => Attached.Count;

    public Contact? Find(in PeerId id) => network.FindLinked(id);

    public LinkAbilities AbilitiesOf(in PeerId id) => network.AbilitiesOf(id);

    public LinkEnds? EndsOf(in PeerId id) => network.EndsOf(id);

    public IEnumerator<Contact> GetEnumerator() => Attached.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
