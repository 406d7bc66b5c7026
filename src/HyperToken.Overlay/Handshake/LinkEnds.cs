using System.Net;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;

namespace HyperToken.Overlay.Handshake;

/// <summary>The IP addresses at the two ends of a network link.</summary>
/// <param name="Remote">
/// The address of the other side, as this side's socket sees it. Null if it is unknown, as through some proxies.
/// </param>
/// <param name="IsInbound">Whether the other side has dialled.</param>
/// <param name="SeenAt">
/// Where the other side says that it sees this one, with the port that it has dialled or 0. Null if it does not know.
/// </param>
internal sealed record LinkEnds(IPAddress? Remote, bool IsInbound, IPEndPoint? SeenAt)
{
    /// <summary>The site from which the link comes. It is not set unless the link crosses the internet.</summary>
    public SiteId Site => Remote is null || AddressNetwork.IsPrivate(Remote) ? default : SiteId.Of(Remote);

    /// <summary>Adds the <see cref="Contact.Site"/> to the record of the other side, if its address is private.</summary>
    public Contact WithSite(Contact remote) =>
        remote.With(AddressNetwork.IpOf(remote.Address) is { } ip && AddressNetwork.IsPrivate(ip) ? Site : default);
}
