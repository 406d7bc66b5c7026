using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using HyperToken.Overlay.Kademlia;
using HyperToken.Relay.Overlay;
using HyperToken.Transport;

namespace HyperToken.Listeners.Overlay;

/// <summary>
/// Finds the address that a peer advertises first when it listens on all interfaces. A container usually has exactly one address, which
/// changes at each start and therefore cannot be given on the command line.
/// </summary>
internal static class ListenerAddress
{
    /// <summary>Returns the address that a peer advertises for its listener, unless it is given one.</summary>
    /// <param name="listener">Where the peer listens.</param>
    /// <param name="scheme">How others connect: ws or wss.</param>
    public static string UrlOf(IPEndPoint listener, string scheme)
    {
        var reachable = AddressNetwork.IsWildcard(listener.Address) && FindSingle() is { } own
            ? new IPEndPoint(own, listener.Port)
            : listener;
        return $"{scheme}://{reachable}{OverlayListener.Path}";
    }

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
            // A sandbox may forbid listing interfaces, as systemd does without AF_NETLINK.
            return null;
        }
    }

    /// <summary>An iterator, so that a refusal is thrown where the addresses are read.</summary>
    private static IEnumerable<IPAddress> All()
    {
        foreach (var (address, _) in MachineWatcher.List().Addresses)
            yield return address;
    }

    private static bool IsReachable(IPAddress address) =>
        address.AddressFamily == AddressFamily.InterNetwork && !IPAddress.IsLoopback(address) && !AddressNetwork.IsLinkLocal(address);
}
