using System.Net;
using HyperToken.Configuration;
using HyperToken.Transport.Sockets;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Listeners.Overlay;

/// <summary>Confines a peer to its own machine, unless it has a network secret or a list of peers, or is open.</summary>
internal static class Exposure
{
    private static readonly string[] ProxyHeaders = ["Forwarded", "X-Forwarded-For", "X-Original-For", "X-Real-IP"];

    /// <summary>
    /// Refuses to serve a peer that expects other machines but would admit none of them. A cluster's member is exempt: it has its links,
    /// and may listen only for health checks.
    /// </summary>
    /// <param name="peer">The peer.</param>
    /// <param name="listener">Where it listens; null in an application's web server.</param>
    /// <exception cref="HyperTokenConfigurationException">The settings do not say which peers may join.</exception>
    public static void Check(HyperTokenPeer peer, IPEndPoint? listener)
    {
        if (peer.Settings.AdmitsOtherMachines || peer.IsClusterMember)
            return;

        var exposed = listener is not null && !IPAddress.IsLoopback(listener.Address) ? $"{listener}" : PublicAddressOf(peer);
        if (exposed is not null)
        {
            throw new HyperTokenConfigurationException(
                "hypertoken.network-secret",
                $"empty, although other machines can reach this peer at {exposed}",
                "a secret that all peers share (--secret-file), or hypertoken.open = on (--open) to admit anybody");
        }
    }

    /// <summary>Whether a peer outside the cluster may try the handshake.</summary>
    /// <param name="peer">The peer that it dials.</param>
    /// <param name="isLocal">Whether it seems to run on this machine.</param>
    public static bool Admits(HyperTokenPeer peer, bool isLocal)
    {
        // Behind a proxy on the same machine, every caller can look local. Only a peer with a loopback address expects no proxy.
        var hasOnlyLocalCallers = !peer.Settings.Link.HasOnlyClusterAddress && PublicAddressOf(peer) is null;
        return peer.Connections.Authentication.Admission.AllowsOutsidePeers
            && (peer.Settings.AdmitsOtherMachines || (isLocal && hasOnlyLocalCallers));
    }

    /// <summary>Whether a request comes from this machine, and shows no sign of a proxy.</summary>
    public static bool IsLocal(HttpContext context) =>
        context.Connection.RemoteIpAddress is { } remote && IPAddress.IsLoopback(remote)
        && IsLoopback($"ws://{context.Request.Host}")
        && !ProxyHeaders.Any(context.Request.Headers.ContainsKey);

    private static string? PublicAddressOf(HyperTokenPeer peer) =>
        peer.Contact.Address is var address && UrlDialler.CanDial(address) && !IsLoopback(address) ? address : null;

    private static bool IsLoopback(string url) => Uri.TryCreate(url, UriKind.Absolute, out var parsed) && parsed.IsLoopback;
}
