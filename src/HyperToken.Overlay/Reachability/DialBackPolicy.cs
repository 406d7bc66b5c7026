using System.Net;
using HyperToken.Overlay.Kademlia;

namespace HyperToken.Overlay.Reachability;

/// <summary>
/// Decides whether a witness dials the address that a neighbour claims. The neighbour may name any address, so a witness must become
/// neither a tool against third parties nor a port scanner for its own network.
/// </summary>
internal static class DialBackPolicy
{
    /// <param name="source">The IP address from which the neighbour's link comes.</param>
    /// <param name="claimed">An IP address of the host that the neighbour has named.</param>
    /// <param name="isSourceOwnMachine">Whether the link comes from the witness's machine, maybe through a proxy there.</param>
    public static DialBackAction For(IPAddress source, IPAddress claimed, bool isSourceOwnMachine)
    {
        if (claimed.Equals(source) && !isSourceOwnMachine)
            return DialBackAction.Connect;
        if (!AddressNetwork.IsPrivate(claimed))
            return DialBackAction.Decline;

        // A private address means nothing on the internet, and a loopback address nothing on another machine.
        if (!AddressNetwork.IsPrivate(source) || (IPAddress.IsLoopback(claimed) && !isSourceOwnMachine))
            return DialBackAction.ReportUnreachable;

        return IsOnlyForOwnMachine(claimed) ? DialBackAction.Decline : DialBackAction.Handshake;
    }

    /// <summary>Link-local addresses include the metadata services of clouds.</summary>
    private static bool IsOnlyForOwnMachine(IPAddress address) =>
        IPAddress.IsLoopback(address) || AddressNetwork.IsLinkLocal(address) || address.GetAddressBytes() is [0, _, _, _];
}

/// <summary>A witness's reaction to a request, in ascending order of preference if a name has several addresses.</summary>
internal enum DialBackAction
{
    ReportUnreachable,
    Decline,

    /// <summary>
    /// Both are in private networks, with a NAT or a proxy between them. The asker counts as reached only if it proves its id there, so it
    /// learns nothing about other ports.
    /// </summary>
    Handshake,

    /// <summary>The address is the asker's own. Opening a connection is enough, and succeeds however busy its process is.</summary>
    Connect,
}
