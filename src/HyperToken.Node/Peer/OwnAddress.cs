using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace HyperToken.Node.Peer;

/// <summary>
/// The address of this machine, for peers that listen at all addresses and have to tell the others one. A container usually has exactly one, and it
/// is new after each start, so nobody could write it into the command.
/// </summary>
internal static class OwnAddress
{
    /// <summary>The only IPv4 address that other machines may reach; null if there is none, or if it would be a guess.</summary>
    public static IPAddress? Only() => OnlyOf(All());

    /// <inheritdoc cref="Only"/>
    /// <param name="addresses">All addresses of the machine.</param>
    public static IPAddress? OnlyOf(IEnumerable<IPAddress> addresses)
    {
        try
        {
            return addresses.Where(IsReachable).Take(2).ToArray() is [var only] ? only : null;
        }
        catch (NetworkInformationException)
        {
            // A sandbox may forbid the question, as systemd does without AF_NETLINK. The operator is then asked for --advertise.
            return null;
        }
    }

    private static IEnumerable<IPAddress> All()
    {
        var cards = NetworkInterface.GetAllNetworkInterfaces().Where(card => card.OperationalStatus != OperationalStatus.Down);
        foreach (var own in cards.SelectMany(card => card.GetIPProperties().UnicastAddresses))
            yield return own.Address;
    }

    private static bool IsReachable(IPAddress address) =>
        address.AddressFamily == AddressFamily.InterNetwork && !IPAddress.IsLoopback(address) && !IsLinkLocal(address);

    private static bool IsLinkLocal(IPAddress address) => address.GetAddressBytes() is [169, 254, ..];
}
