using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace HyperToken.Node.Peer;

/// <summary>
/// Finds the address that a peer advertises when it listens on all interfaces. A container usually has exactly one address, which changes
/// at each start and therefore cannot be given on the command line.
/// </summary>
internal static class OwnAddress
{
    /// <summary>The only IPv4 address that other machines may reach; null if there are none or several.</summary>
    public static IPAddress? FindSingle() => FindSingleIn(All());

    /// <inheritdoc cref="FindSingle"/>
    /// <param name="addresses">All addresses of the machine.</param>
    public static IPAddress? FindSingleIn(IEnumerable<IPAddress> addresses)
    {
        try
        {
            return addresses.Where(IsReachable).Take(2).ToArray() is [var only] ? only : null;
        }
        catch (NetworkInformationException)
        {
            // A sandbox may forbid listing interfaces, as systemd does without AF_NETLINK. The operator is then asked for --advertise.
            return null;
        }
    }

    private static IEnumerable<IPAddress> All()
    {
        var interfaces = NetworkInterface.GetAllNetworkInterfaces().Where(adapter => adapter.OperationalStatus != OperationalStatus.Down);
        foreach (var own in interfaces.SelectMany(adapter => adapter.GetIPProperties().UnicastAddresses))
            yield return own.Address;
    }

    private static bool IsReachable(IPAddress address) =>
        address.AddressFamily == AddressFamily.InterNetwork && !IPAddress.IsLoopback(address) && !IsLinkLocal(address);

    private static bool IsLinkLocal(IPAddress address) => address.GetAddressBytes() is [169, 254, ..];
}
