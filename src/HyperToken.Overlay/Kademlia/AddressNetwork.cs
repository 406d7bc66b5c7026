using System.Net;
using System.Net.Sockets;

namespace HyperToken.Overlay.Kademlia;

/// <summary>
/// Maps an address to its subnet or domain. An attacker gets ids for free, but addresses in many networks are expensive. So a routing table
/// accepts only a few contacts from each network.
/// </summary>
internal static class AddressNetwork
{
    private const int Ipv4SubnetBytes = 3;
    private const int Ipv6SubnetBytes = 6;

    /// <summary>The suffixes of private host names.</summary>
    private static readonly string[] LocalNames = [".local", ".localhost", ".internal", ".lan", ".test", ".home.arpa"];

    /// <summary>
    /// Returns the /24 of an IPv4 address, the /48 of an IPv6 address, or the last two labels of a host name (the core does no DNS
    /// lookups). Returns null for in-process and private addresses, because a whole overlay may run in one private network.
    /// </summary>
    public static string? Of(string address)
    {
        if (!Uri.TryCreate(address, UriKind.Absolute, out var uri) || uri.Host.Length == 0)
            return null;

        if (uri.HostNameType is not (UriHostNameType.IPv4 or UriHostNameType.IPv6))
            return OfName(uri.Host.TrimEnd('.'));

        var ip = Unmapped(IPAddress.Parse(uri.Host));
        var subnetBytes = ip.AddressFamily == AddressFamily.InterNetwork ? Ipv4SubnetBytes : Ipv6SubnetBytes;
        return IsPrivate(ip) ? null : Convert.ToHexString(ip.GetAddressBytes(), 0, subnetBytes);
    }

    /// <summary>Returns the IP address in a peer's address, or null if that has a name or no host.</summary>
    public static IPAddress? IpOf(string address) =>
        Uri.TryCreate(address, UriKind.Absolute, out var uri) && IPAddress.TryParse(uri.IdnHost, out var ip) ? Unmapped(ip) : null;

    /// <summary>Sockets that serve both families report IPv4 addresses as mapped to IPv6.</summary>
    public static IPAddress Unmapped(IPAddress ip) => ip.IsIPv4MappedToIPv6 ? ip.MapToIPv4() : ip;

    /// <summary>Whether an address is 0.0.0.0 or ::, which stand for all addresses of a machine.</summary>
    public static bool IsWildcard(IPAddress? ip) => IPAddress.Any.Equals(ip) || IPAddress.IPv6Any.Equals(ip);

    /// <summary>Whether an address is valid only on one cable. A machine takes such an address if DHCP fails.</summary>
    public static bool IsLinkLocal(IPAddress ip) => ip.IsIPv6LinkLocal || ip.GetAddressBytes() is [169, 254, _, _];

    /// <summary>Whether an address is not routed on the internet. An IPv4 address must not be mapped to IPv6.</summary>
    public static bool IsPrivate(IPAddress ip) => ip.AddressFamily == AddressFamily.InterNetwork
        ? IsPrivate(ip.GetAddressBytes())
        : IPAddress.IsLoopback(ip) || ip.IsIPv6LinkLocal || ip.IsIPv6UniqueLocal || ip.IsIPv6SiteLocal;

    private static bool IsPrivate(byte[] ip) => ip is
        [10 or 127, ..] or [172, >= 16 and < 32, ..] or [192, 168, ..] or [169, 254, ..] or [100, >= 64 and < 128, ..] or [0, ..];

    private static string? OfName(string name)
    {
        var labels = name.Split('.');
        return labels.Length == 1 || LocalNames.Any(ending => name.EndsWith(ending, StringComparison.OrdinalIgnoreCase))
            ? null
            : $"{labels[^2]}.{labels[^1]}".ToLowerInvariant();
    }
}
