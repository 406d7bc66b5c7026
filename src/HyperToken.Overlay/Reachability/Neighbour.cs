using System.Net;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Reachability;

/// <summary>A linked peer or a contact of the routing table, as a possible witness.</summary>
/// <param name="Contact">Its record.</param>
/// <param name="Vantage">Where it is, as seen from this peer.</param>
/// <param name="Ends">The IP addresses of its link, if it has one and they are known.</param>
/// <param name="IsLinked">Whether it has a link, without which it is not asked.</param>
internal sealed record Neighbour(Contact Contact, Vantage Vantage, LinkEnds? Ends, bool IsLinked)
{
    /// <summary>Whether it has dialled this peer, and so knows an address that works.</summary>
    public bool HasDialled => Ends is { IsInbound: true };

    /// <summary>Lists a peer's neighbours, without those on its own machine, which prove nothing.</summary>
    public static Neighbour[] AllOf(PeerNeighbours neighbours, OwnAddress own)
    {
        var table = neighbours.Table;
        var unlinked = table.Closest(table.Self, table.Count).Where(contact => !neighbours.HasLink(contact.Id));
        return [.. neighbours.Linked.Concat(unlinked).Select(contact => Of(contact, neighbours, own)).OfType<Neighbour>()];
    }

    /// <summary>Returns null for a peer on the same machine.</summary>
    public static Neighbour? Of(Contact contact, PeerNeighbours neighbours, OwnAddress own)
    {
        var ends = neighbours.EndsOf(contact.Id);
        return VantageOf(contact, ends, own) is { } vantage ? new Neighbour(contact, vantage, ends, neighbours.HasLink(contact.Id)) : null;
    }

    private static Vantage? VantageOf(Contact contact, LinkEnds? ends, OwnAddress own)
    {
        // Most simulated peers have no hosts.
        if (own.Current == Contact.InProcessAddress)
            return Vantage.Internet;

        // Many sites use the same private addresses, so the link knows better than the record, unless it comes from a local proxy.
        var isPublic = AddressNetwork.Of(contact.Address) is not null;
        if (ends?.Remote is { } remote && !(isPublic && IPAddress.IsLoopback(remote)))
            return VantageOf(remote, own);
        if (!Uri.TryCreate(contact.Address, UriKind.Absolute, out var uri) || uri.IdnHost is "" or "localhost" || own.HasHost(uri.IdnHost))
            return null;

        return AddressNetwork.IpOf(contact.Address) is { } ip ? VantageOf(ip, own) : isPublic ? Vantage.Internet : Vantage.OtherSubnet;
    }

    private static Vantage? VantageOf(IPAddress ip, OwnAddress own) =>
        IPAddress.IsLoopback(ip) || own.Machine.Has(ip) ? null
        : own.Machine.HasSubnetWith(ip) ? Vantage.SameSubnet
        : AddressNetwork.IsPrivate(ip) ? Vantage.OtherSubnet
        : Vantage.Internet;
}

/// <summary>NATs and firewalls stand between these places, so a few witnesses in one of them speak for all neighbours there.</summary>
internal enum Vantage
{
    SameSubnet,

    /// <summary>Another private subnet.</summary>
    OtherSubnet,

    Internet,
}
