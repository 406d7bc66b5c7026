using System.Net;
using Akka.Actor;
using HyperToken.Peers;
using HyperToken.Relay.Overlay;

namespace HyperToken.Benchmarks.CutOff;

/// <summary>Peers of HyperToken, linked by WebSocket.</summary>
/// <param name="hocon">Settings that differ from the defaults.</param>
internal sealed class HyperTokenNetwork(string hocon = "") : INetwork
{
    private readonly List<(ActorSystem System, OverlayListener Listener, HyperTokenPeer Peer)> _nodes = [];

    public IEnumerable<HyperTokenPeer> Peers => _nodes.Select(node => node.Peer);

    public async Task AddNodeAsync(NodePorts ports, Action<byte[]> onReceived)
    {
        var system = ActorSystem.Create("peer", $"akka {{ loglevel = OFF, stdout-loglevel = OFF }}\n{hocon}");
        var listener = await OverlayListener.StartAsync(new IPEndPoint(IPAddress.Loopback, ports.Inside));
        var peer = await system.HyperToken()
            .StartPeerAsync(new PeerOptions { Address = $"ws://127.0.0.1:{ports.Outside}{OverlayListener.Path}" });
        listener.Serve(peer);
        _nodes.Add((system, listener, peer));
        await peer.SubscribeAsync(peerEvent =>
        {
            if (peerEvent is MessageReceived message)
                onReceived(message.Body.Payload.ToArray());
        });

        // The first peer has no bootstrap peer. Later peers retry until the first one responds.
        await (_nodes.Count == 1 ? peer.JoinAsync() : peer.JoinAsync(_nodes[0].Peer.Contact));
    }

    public Task PublishAsync(int node, byte[] message) => _nodes[node].Peer.BroadcastAsync("talk", message);

    public async ValueTask DisposeAsync()
    {
        // Stop the actor systems first, because a listener waits until its connections have closed.
        await Task.WhenAll(_nodes.Select(node => node.System.Terminate()));
        await Task.WhenAll(_nodes.Select(node => node.Listener.DisposeAsync().AsTask()));
    }
}
