using System.Net;

namespace HyperToken.Overlay.Reachability;

/// <summary>The IP addresses of the machine on which a peer runs, each with its subnet.</summary>
internal sealed record Machine(IReadOnlyList<(IPAddress Address, IPNetwork Subnet)> Addresses)
{
    /// <summary>A machine whose host cannot list its addresses.</summary>
    public static Machine Unknown { get; } = new([]);

    public bool Has(IPAddress ip) => Addresses.Any(own => own.Address.Equals(ip));

    public bool HasSubnetWith(IPAddress ip) => Addresses.Any(own => own.Subnet.Contains(ip));
}
