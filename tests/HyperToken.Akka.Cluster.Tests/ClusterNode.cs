using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Akka.Remote;
using Akka.Remote.Transport;

namespace HyperToken.Clustering.Tests;

/// <summary>A node of a cluster in this process. It reaches the others over sockets of this machine, which tests can cut.</summary>
internal sealed class ClusterNode : IAsyncDisposable
{
    /// <summary>
    /// With short times, so that nodes join and leave quickly. Nothing is downed: that would be the split-brain resolver's decision.
    /// </summary>
    public const string Config = $$"""
        akka {
          loglevel = OFF
          stdout-loglevel = OFF
          actor.provider = cluster
          remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0, applied-adapters = [trttl] }
          cluster { gossip-interval = 200 ms, leader-actions-interval = 200 ms }
        }
        {{LongTimeouts.Handshake}}
        """;

    /// <summary>Turns direct links on. They stay off under the throttle adapter, so Akka's failure injector takes its place.</summary>
    public const string Direct = "hypertoken.link.cluster-port = 0\nakka.remote.dot-netty.tcp.applied-adapters = [gremlin]";

    /// <summary>The options with which a durable topic works on a lone node without a log file.</summary>
    public const string Anywhere = "in-memory = on, min-copies = 1";

    private ClusterNode(ActorSystem system, ClusterPeer peer)
    {
        (System, Peer) = (system, peer);
        Subscriber = system.ActorOf(Props.Create<Listener>(Received));
    }

    public ClusterPeer Peer { get; }

    public IActorRef Subscriber { get; }

    /// <summary>The objects that the node's subscriber has received, in order.</summary>
    public ConcurrentQueue<object> Received { get; } = new();

    public ActorSystem System { get; }

    public required RecordedLog Log { get; init; }

    public Address Address => Cluster.Get(System).SelfAddress;

    /// <summary>Starts a node with a subscriber, alone or in the cluster of another.</summary>
    public static async Task<ClusterNode> StartAsync(ClusterNode? seed = null, string? address = null, string config = "")
    {
        var system = ActorSystem.Create("shop", ConfigurationFactory.ParseString($"{Config}\n{RecordedLog.Config}\n{config}"));
        var log = RecordedLog.Start(system);
        var cluster = Cluster.Get(system);
        await cluster.JoinAsync(seed?.Address ?? cluster.SelfAddress).WaitAsync(Poll.Timeout);
        var node = new ClusterNode(system, await ClusterPeer.StartAsync(system, new ClusterPeerOptions { Address = address }))
        {
            Log = log,
        };
        await node.Peer.Topics.SubscribeAsync("topic", node.Subscriber);
        return node;
    }

    /// <summary>Starts several nodes of one cluster, and waits until all know each other.</summary>
    public static async Task<ClusterNode[]> StartAsync(int count, string config = "")
    {
        var nodes = new List<ClusterNode> { await StartAsync(config: config) };
        while (nodes.Count < count)
            nodes.Add(await StartAsync(nodes[0], config: config));

        foreach (var node in nodes)
            await Poll.UntilAsync(async () => (await node.Peer.Peer.InspectAsync()).Table.Count == count - 1, "everybody knows everybody");

        return [.. nodes];
    }

    /// <summary>Waits until each of some nodes has all others in its table, and a link to them.</summary>
    public static async Task UntilLinkedAsync(IReadOnlyCollection<ClusterNode> nodes)
    {
        foreach (var node in nodes)
        {
            await Poll.UntilAsync(
                async () => await node.Peer.Peer.InspectAsync() is var report && report.Table.Count == nodes.Count - 1
                    && report.Links.Count == nodes.Count - 1,
                "everybody is linked to everybody");
        }
    }

    /// <summary>Blocks all traffic between this node and another, in both directions.</summary>
    public Task BlackholeAsync(ClusterNode other) => ThrottleAsync(other, Blackhole.Instance);

    /// <summary>Unblocks the traffic.</summary>
    public Task PassThroughAsync(ClusterNode other) => ThrottleAsync(other, Unthrottled.Instance);

    public Task PublishAsync(object message) => Peer.Topics.PublishAsync("topic", message);

    public Task StartAnotherAsync() => ClusterPeer.StartAsync(System);

    public async ValueTask DisposeAsync() => await System.Terminate();

    private Task ThrottleAsync(ClusterNode other, ThrottleMode mode)
    {
        var remoting = (IRemoteActorRefProvider)((ExtendedActorSystem)System).Provider;
        return remoting.Transport.ManagementCommand(new SetThrottle(other.Address, ThrottleTransportAdapter.Direction.Both, mode))
            .WaitAsync(Poll.Timeout);
    }

    private sealed class Listener(ConcurrentQueue<object> heard) : UntypedActor
    {
        protected override void OnReceive(object message) => heard.Enqueue(message);
    }
}
