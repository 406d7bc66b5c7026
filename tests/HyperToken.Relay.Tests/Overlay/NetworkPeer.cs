using System.Collections.Concurrent;
using System.Net;
using System.Security.Authentication;
using System.Text;
using Akka.Actor;
using HyperToken.Operations;
using HyperToken.Overlay.Identity;
using HyperToken.Peers;
using HyperToken.Relay.Overlay;

namespace HyperToken.Relay.Tests.Overlay;

/// <summary>A peer in an actor system of its own, which others reach over a socket of this machine.</summary>
internal sealed class NetworkPeer : IAsyncDisposable
{
    private readonly KeyPair _keys;

    private NetworkPeer(ActorSystem system, KeyPair keys, OverlayListener listener, HyperTokenPeer peer)
    {
        (System, _keys, Listener, Peer) = (system, keys, listener, peer);
    }

    public ActorSystem System { get; }

    public OverlayListener Listener { get; }

    public HyperTokenPeer Peer { get; }

    public string Address => Peer.Contact.Address;

    /// <summary>The texts of the messages it was given, in order.</summary>
    public ConcurrentQueue<string> Received { get; } = new();

    public static async Task<NetworkPeer> StartAsync(
        string config = "",
        KeyPair? keys = null,
        int port = 0,
        OverlayListenerSettings? settings = null,
        IPAddress? address = null,
        SslProtocols tls = SslProtocols.None)
    {
        keys ??= KeyPair.Generate();

        // Some peers restart later, and their port must still be free then.
        var endpoint = new IPEndPoint(address ?? IPAddress.Loopback, port == 0 ? Ports.Free() : port);
        var listener = await OverlayListener.StartAsync(endpoint, settings);
        var system = ActorSystem.Create(
            "test", $"akka {{ loglevel = WARNING, stdout-loglevel = OFF }}\n{LongTimeouts.Handshake}\n{config}");
        var usual = system.HyperToken().Settings;
        var peer = await system.HyperToken().StartPeerAsync(
            new PeerOptions
            {
                Keys = keys,
                Address = $"ws://{listener.Endpoint}",
                Settings = usual with { Link = usual.Link with { TlsVersions = tls } },
            });
        listener.Serve(peer);
        var started = new NetworkPeer(system, keys, listener, peer);
        await peer.SubscribeAsync(started.Hear);
        return started;
    }

    public async Task JoinAsync(NetworkPeer seed) => await Peer.JoinAsync(await Peer.IntroduceAsync(seed.Address));

    /// <summary>Returns the transport and the encryption of each link.</summary>
    public async Task<string[]> CarriersAsync() =>
        [.. (await new PeerInspector(Peer).LinksAsync()).Links.Select(link => $"{link.Transport} {link.Encryption}")];

    public Task BroadcastAsync(string text) => Peer.BroadcastAsync("text", Encoding.UTF8.GetBytes(text));

    /// <summary>Stops without notifying other peers, as in a power failure.</summary>
    public async Task CrashAsync()
    {
        await Peer.KillAsync();
        await Listener.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await Peer.KillAsync();
        await Listener.DisposeAsync();
        await System.Terminate();
        _keys.Dispose();
    }

    private void Hear(IPeerEvent peerEvent)
    {
        if (peerEvent is MessageReceived message)
            Received.Enqueue(Encoding.UTF8.GetString(message.Body.Payload.Span));
    }
}
