using System.Collections;
using System.Net;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Tests.Claims;

/// <summary>Gives each peer an IP address, and no link.</summary>
internal sealed class LinksFrom(Func<PeerId, IPAddress> addressOf) : ILinkedContacts
{
    public int Count => 0;

    public Contact? Find(in PeerId id) => null;

    public LinkEnds EndsOf(in PeerId id) => new(addressOf(id), IsInbound: true, SeenAt: null);

    public IEnumerator<Contact> GetEnumerator() => Enumerable.Empty<Contact>().GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
