using HyperToken.Configuration;
using HyperToken.Relay.Clients;

namespace HyperToken.Relay.Access;

/// <summary>Keeps a relay's rooms from strangers who come as peers. Rooms travel as broadcasts, which every peer can read.</summary>
internal static class AccessRules
{
    /// <summary>Refuses the links of peers for which nothing vouches, unless the network is open.</summary>
    public static void GuardLinks(HyperTokenPeer peer) => peer.Connections.RefuseStrangers(evenIfDialled: true);

    /// <exception cref="HyperTokenConfigurationException">The relay would check its clients, although any peer may join.</exception>
    public static void ThrowIfOpenAndChecked(HyperTokenSettings network, ClientSettings clients)
    {
        if (clients.Authorize is not null || clients.ClientToken is not null)
            ThrowIfOpen(network);
    }

    /// <exception cref="HyperTokenConfigurationException">Any peer may join.</exception>
    public static void ThrowIfOpen(HyperTokenSettings network)
    {
        if (network is { IsOpen: true, ChecksPeers: false })
        {
            throw new HyperTokenConfigurationException(
                "hypertoken.open",
                "on (--open), so any peer could read the rooms that this relay protects with tokens or an access check",
                "hypertoken.network-secret (--secret-file) in its place");
        }
    }
}
