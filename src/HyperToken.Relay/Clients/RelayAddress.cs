using System.Net;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Relaying;
using HyperToken.Relay.Overlay;

namespace HyperToken.Relay.Clients;

/// <summary>Determines the address at which clients connect to a relay, so that other relays can advertise it.</summary>
internal static class RelayAddress
{
    /// <summary>
    /// Returns the configured address. The default is the peer's address, with the client path in place of the overlay path. Returns an
    /// empty string if that address is unusable for clients.
    /// </summary>
    public static string Of(RelaySettings settings, Contact peer, string path = "")
    {
        if (settings.Address.Length > 0)
            return settings.Address;

        // The part after a # is for members of the same Akka cluster.
        var address = peer.Address.Split('#')[0];
        if (address.EndsWith(OverlayListener.Path, StringComparison.Ordinal))
            address = address[..^OverlayListener.Path.Length] + path;

        return Uri.TryCreate(address, UriKind.Absolute, out var uri) && !IsAny(uri) ? address : "";
    }

    /// <summary>Whether the host is a wildcard address, such as 0.0.0.0.</summary>
    private static bool IsAny(Uri address) =>
        IPAddress.TryParse(address.IdnHost, out var ip) && (ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any));
}
