using System.Net;
using System.Net.Sockets;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;

namespace HyperToken.Overlay.Reachability;

/// <summary>
/// Ranks the witnesses for a peer's address. The peers of one office can dial each other although nobody else can, so a peer with a
/// private address believes those that are farthest outside.
/// </summary>
internal sealed class Vantage(string ownAddress)
{
    /// <summary>The rank of a peer that proves nothing, such as one on the same machine.</summary>
    public const int Useless = 0;

    public const int Best = 3;

    private const int SameSubnet = 1;
    private const int OtherSubnet = 2;

    private readonly string? _ownHost = HostOf(ownAddress);
    private readonly bool _isPublic = AddressNetwork.Of(ownAddress) is not null;

    public int RankOf(Contact witness)
    {
        if (witness.Mode == ContactMode.Leaf)
            return Useless;

        // Simulated peers have no hosts.
        if (_ownHost is null)
            return Best;

        return HostOf(witness.Address) switch
        {
            null => Useless,
            var host when host == _ownHost || (IsLoopback(host) && IsLoopback(_ownHost)) => Useless,
            _ when _isPublic || AddressNetwork.Of(witness.Address) is not null => Best,
            var host => SubnetOf(host) == SubnetOf(_ownHost) ? SameSubnet : OtherSubnet,
        };
    }

    /// <summary>Returns the highest rank among some peers, and those that have it.</summary>
    public (int Rank, Contact[] Witnesses) BestOf(IEnumerable<Contact> peers) =>
        peers.GroupBy(RankOf).MaxBy(group => group.Key) is { } best ? (best.Key, [.. best]) : (Useless, []);

    private static string? HostOf(string address) =>
        Uri.TryCreate(address, UriKind.Absolute, out var uri) && uri.IdnHost.Length > 0 ? uri.IdnHost : null;

    private static bool IsLoopback(string host) =>
        host == "localhost" || (IPAddress.TryParse(host, out var ip) && IPAddress.IsLoopback(ip));

    /// <summary>Returns the /24 or /64 of an IP address. All local names count as one subnet.</summary>
    private static string SubnetOf(string host) => IPAddress.TryParse(host, out var ip)
        ? Convert.ToHexString(ip.GetAddressBytes(), 0, ip.AddressFamily == AddressFamily.InterNetwork ? 3 : 8)
        : "";
}
