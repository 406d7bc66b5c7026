using System.Net;
using System.Net.Sockets;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Reachability;

/// <summary>
/// Keeps a peer from dialling the private addresses of other sites. Such a dial can only time out, and hosters take it for a port scan.
/// </summary>
internal sealed class DialFilter(PeerCounters counters) : IPeerFeature
{
    /// <summary>A site may have several outer addresses, and a laptop changes its site.</summary>
    private const int MaxOwnSites = 4;

    private static readonly IPNetwork[] PrivateRanges =
        Array.ConvertAll(["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "169.254.0.0/16", "fc00::/7"], IPNetwork.Parse);

    /// <summary>The ranges into which this machine has a route, as a link from beyond its own subnets has shown.</summary>
    private readonly HashSet<IPNetwork> _routedRanges = [];

    private readonly Queue<SiteId> _ownSites = [];
    private Machine _machine = Machine.Unknown;
    private bool _hasFoundPublicAddress;

    /// <summary>The peers that the application has named. They are always dialled.</summary>
    public IReadOnlyList<Contact> BootstrapPeers { get; set; } = [];

    public Instant NextDeadline => Instant.Never;

    private bool IsOnInternet => _hasFoundPublicAddress || _machine.Addresses.Any(own => IsPublicIpv4(own.Address));

    public void Advance(Turn turn)
    {
    }

    public void OnSignal(PeerSignal signal, Turn turn)
    {
        switch (signal)
        {
            case MachineChanged changed:
                _machine = changed.Machine;
                break;
            case AddressFound found:
                _hasFoundPublicAddress = AddressNetwork.IpOf(found.Address) is { } ip && IsPublicIpv4(ip);
                break;
            case LinkOpened opened when turn.Neighbours.EndsOf(opened.Contact.Id) is { } ends:
                LearnFrom(ends);
                break;
        }
    }

    /// <summary>Returns whether a contact may be dialled, and counts a refusal.</summary>
    public bool Admits(Contact contact)
    {
        var isAdmitted = AddressNetwork.IpOf(contact.Address) is not { } ip || RangeOf(ip) is not { } range
            || _machine.HasSubnetWith(ip)
            || _routedRanges.Contains(range)
            || (!IsOnInternet && MayBeOwn(contact.Site))
            || BootstrapPeers.Any(named => named.Address == contact.Address);
        if (!isAdmitted)
            counters.PrivateDialsSkipped++;

        return isAdmitted;
    }

    /// <summary>Most laptops have a public IPv6 address, so that says nothing about where their IPv4 packets go.</summary>
    private static bool IsPublicIpv4(IPAddress ip) => ip.AddressFamily == AddressFamily.InterNetwork && !AddressNetwork.IsPrivate(ip);

    private static IPNetwork? RangeOf(IPAddress ip) =>
        Array.FindIndex(PrivateRanges, range => range.Contains(ip)) is >= 0 and var index ? PrivateRanges[index] : null;

    private bool MayBeOwn(SiteId site) => !site.IsSet || _ownSites.Count == 0 || _ownSites.Contains(site);

    private void LearnFrom(LinkEnds ends)
    {
        if (ends.Remote is { } remote && RangeOf(remote) is { } range && !_machine.HasSubnetWith(remote))
            _routedRanges.Add(range);

        if (ends.SeenAt is not { Address: var outer } || AddressNetwork.IsPrivate(outer) || _ownSites.Contains(SiteId.Of(outer)))
            return;

        _ownSites.Enqueue(SiteId.Of(outer));
        if (_ownSites.Count > MaxOwnSites)
            _ownSites.Dequeue();
    }
}
