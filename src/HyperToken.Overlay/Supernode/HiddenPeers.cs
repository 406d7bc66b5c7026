using System.Net;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Supernode;

/// <summary>
/// Knows which peers are probably hidden behind NAT although their records have an address. As supernodes, they could serve only their own
/// site. Records show a NAT only if it faces the internet, but links show one inside a private network too.
/// </summary>
internal sealed class HiddenPeers(OwnRole own)
{
    /// <summary>The neighbours whose links come from another IP address than their own.</summary>
    private HashSet<PeerId>? _translated;

    /// <summary>The IP address from which the latest link that this peer has dialled came, as its other end saw it.</summary>
    private IPAddress? _ownSource;

    /// <summary>Whether some neighbours have failed to dial this peer in the latest check.</summary>
    public bool HasFailedDialBacks { get; set; }

    public bool IncludesSelf => HasFailedDialBacks || IsTranslated(own.Self, _ownSource);

    public bool Includes(Contact other) => other.Site.IsSet || _translated?.Contains(other.Id) == true;

    public void OnLinkOpened(LinkOpened opened)
    {
        if (IsTranslated(opened.Contact, opened.Ends?.Remote))
            (_translated ??= []).Add(opened.Contact.Id);
        if (opened.Ends is { IsInbound: false, SeenAt: { } seenAt })
            _ownSource = seenAt.Address;
    }

    public void OnLinkClosed(in PeerId id) => _translated?.Remove(id);

    /// <summary>A link from loopback comes from the same machine or through a local proxy, and shows nothing.</summary>
    private static bool IsTranslated(Contact peer, IPAddress? source) =>
        source is not null && !IPAddress.IsLoopback(source) && AddressNetwork.IpOf(peer.Address)?.Equals(source) == false;
}
