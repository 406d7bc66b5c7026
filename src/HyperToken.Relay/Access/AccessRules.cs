using HyperToken.Configuration;
using HyperToken.Relay.Clients;
using HyperToken.Transport;

namespace HyperToken.Relay.Access;

/// <summary>Keeps a relay's rooms from strangers who come as peers, and its peers from strangers who come as clients.</summary>
internal static class AccessRules
{
    /// <summary>Refuses the links of strangers, unless the network is open. Every peer can read all rooms.</summary>
    public static void GuardLinks(HyperTokenPeer peer)
    {
        // Server code may enter its first room long after the peer has joined.
        if (peer.Connections.RefuseStrangers())
        {
            peer.Extension.LimitLog.WarnOf(
                nameof(GuardLinks), $"This peer closes its links to outside peers, because it now keeps rooms. {Admission.Remedy}");
        }
    }

    /// <summary>Whether only authenticated clients may exchange messages with peers. A lone relay has no peers to keep them from.</summary>
    public static bool GuardsPeers(HyperTokenPeer peer, ClientSettings clients)
    {
        var isPrivate = peer.Settings.ChecksPeers || (peer.Cluster is not null && !peer.Settings.IsOpen);
        return isPrivate && !clients.HasPublicLobby;
    }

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
