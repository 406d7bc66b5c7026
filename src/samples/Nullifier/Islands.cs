using Akka.Actor;
using Akka.Cluster;
using Akka.Remote;
using Akka.Remote.Transport;
using HyperToken;
using HyperToken.Clustering;

namespace Nullifier;

/// <summary>Four nodes of a cluster in this process, two on each of two islands. The cable between the islands can break.</summary>
internal sealed class Islands : IAsyncDisposable
{
    /// <summary>
    /// trttl is Akka.Remote's throttling test adapter, which can drop all traffic between nodes. The short intervals speed up the sample.
    /// </summary>
    private const string Config = """
        akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = cluster }
        akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0, applied-adapters = [trttl] }
        hypertoken { link.keep-alive = 2 s, kademlia.probe-interval = 1 s, claims { in-memory = on, network-size = 4 } }
        """;

    private readonly ActorSystem[] _nodes = [.. Enumerable.Range(0, 4).Select(_ => ActorSystem.Create("islands", Config))];

    /// <summary>The peers: two in the north, then two in the south.</summary>
    public HyperTokenPeer[] Peers { get; private set; } = [];

    public async Task ConnectAsync(ClusterPeerOptions options)
    {
        foreach (var node in _nodes)
        {
            await Cluster.Get(node).JoinAsync(Cluster.Get(_nodes[0]).SelfAddress);
            Peers = [.. Peers, (await ClusterPeer.StartAsync(node, options)).Peer];
        }

        await WaitForLinksAsync(links => links >= 3);
    }

    /// <summary>Breaks the cable, and waits until the peers have noticed.</summary>
    public async Task BreakCableAsync()
    {
        await SetCableAsync(Blackhole.Instance);
        await WaitForLinksAsync(links => links <= 1);
    }

    public Task RepairCableAsync() => SetCableAsync(Unthrottled.Instance);

    public async ValueTask DisposeAsync() => await Task.WhenAll(_nodes.Select(node => node.Terminate()));

    private async Task SetCableAsync(ThrottleMode mode)
    {
        foreach (var (north, south) in _nodes[..2].SelectMany(north => _nodes[2..].Select(south => (north, south))))
        {
            var remoting = ((IRemoteActorRefProvider)((ExtendedActorSystem)north).Provider).Transport;
            await remoting.ManagementCommand(
                new SetThrottle(Cluster.Get(south).SelfAddress, ThrottleTransportAdapter.Direction.Both, mode));
        }
    }

    private async Task WaitForLinksAsync(Func<int, bool> isReached)
    {
        while (!(await Task.WhenAll(Peers.Select(peer => peer.InspectAsync()))).All(report => isReached(report.Links.Count)))
            await Task.Delay(100);
    }
}
