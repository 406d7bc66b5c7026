using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Relaying;
using HyperToken.Relay.Overlay;

namespace HyperToken.Relay.Clients;

/// <summary>Determines the address at which clients connect to a relay, so that other relays can advertise it.</summary>
internal static class RelayAddress
{
    /// <summary>
    /// Returns the configured address. The default is the peer's current address, with the client path in place of the overlay path.
    /// Returns an empty string if that address is unusable for clients.
    /// </summary>
    /// <param name="settings">The relay's settings.</param>
    /// <param name="peer">The relay's peer.</param>
    /// <param name="path">The client path, or null while no web server takes clients.</param>
    public static string Of(RelaySettings settings, HyperTokenPeer peer, string? path)
    {
        if (settings.Address.Length > 0 || path is null)
            return settings.Address;

        // The part after a # is for members of the same Akka cluster.
        var address = peer.Memory.AddressForClients.Split('#')[0];
        if (address.EndsWith(OverlayListener.Path, StringComparison.Ordinal))
            address = address[..^OverlayListener.Path.Length] + path;

        return Uri.TryCreate(address, UriKind.Absolute, out _) && !AddressNetwork.IsWildcard(AddressNetwork.IpOf(address)) ? address : "";
    }
}
