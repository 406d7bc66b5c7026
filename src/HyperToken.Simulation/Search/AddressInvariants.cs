using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Strategy;
using HyperToken.Simulation.Sites;

namespace HyperToken.Simulation.Search;

/// <summary>Compares a peer's address and role in a network at rest with what the simulator knows about its place.</summary>
internal static class AddressInvariants
{
    public static IEnumerable<(string Invariant, bool Holds)> Of(SitePeer peer, SiteRun run)
    {
        var host = peer.Host;
        var others = run.Alive.Where(other => other != peer).ToArray();
        var mates = run.Network.Peers.Count(other => other != peer && SiteNetwork.AreInOneSite(host, other.Host));
        var address = peer.Contact.ListeningAddress;

        yield return ("a learned address is the peer's own", address == host.LocalAddress || address == host.OuterAddress);
        if (host.Site is null || (mates == 0 && host.OuterAddress?.Contains($":{Host.Port}/") == true))
            yield return ("a peer that can be dialled finds its address", others is [] || peer.Contact.Address == host.OuterAddress);
        if (host.Site is null)
            yield return ("a peer outside all sites never withholds its address", !peer.HasEverWithheldAddress);
        if (host.Site is null && !AddressNetwork.IsPrivate(host.Address))
            yield return ("a public machine dials no private address", !peer.Links.DialledInVain.Any(IsPrivate));

        // With roles, most peers are leaves anyway, and have chosen their supernodes before the check.
        if (!peer.HasWithheldAddress || StrategyPlans.HasRoles(peer.Local.Peer.Features.Strategy.Current))
            yield break;

        // A witness introduces only the mates that are linked to it, so a narrow majority may not find itself.
        var outside = others.Count(other => other.Contact.Mode == ContactMode.Server && !IsInside(other));
        yield return ("no peer is a leaf in a site that outnumbers the servers outside twice", 2 * outside > others.Count(IsInside));
        var supernodes = others.Where(other => peer.Local.Peer.Neighbours.Role!.Supernodes.Any(supernode => supernode.Id == other.Id));
        yield return (
            "a leaf can dial its supernodes",
            supernodes.All(supernode => supernode.Host.OuterAddress is not null || SiteNetwork.AreInOneSite(host, supernode.Host)));

        bool IsInside(SitePeer other) =>
            SiteNetwork.AreInOneSite(host, other.Host) && other.Contact.ListeningAddress == other.Host.LocalAddress;
    }

    private static bool IsPrivate(string address) => AddressNetwork.IsPrivate(AddressNetwork.IpOf(address)!);
}
