using Akka.Actor;
using Akka.Cluster;
using Akka.Remote;
using Akka.Remote.Transport;
using HyperToken.Clustering;

namespace HyperToken.Tests.Shared;

/// <summary>Settings and fault injection for a cluster node that runs in the test process.</summary>
internal static class TestNode
{
    /// <summary>No member is downed, and none is unreachable on a busy machine, unless a test says otherwise.</summary>
    public const string Config = $$"""
        akka {
          loglevel = OFF
          stdout-loglevel = OFF
          actor.provider = cluster
          coordinated-shutdown.run-by-actor-system-terminate = off
          remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0, applied-adapters = [trttl] }
          cluster { gossip-interval = 100 ms, leader-actions-interval = 100 ms, downing-provider-class = "" }
          cluster.failure-detector.acceptable-heartbeat-pause = 3 m
        }
        {{LongTimeouts.Handshake}}
        """;

    public static Task ThrottleAsync(ActorSystem node, ActorSystem other, ThrottleMode mode) =>
        ((IRemoteActorRefProvider)((ExtendedActorSystem)node).Provider).Transport
            .ManagementCommand(new SetThrottle(Cluster.Get(other).SelfAddress, ThrottleTransportAdapter.Direction.Both, mode))
            .WaitAsync(Poll.Timeout);

    /// <summary>Stops a node as a crash would, because a graceful shutdown takes seconds.</summary>
    public static async Task KillAsync(ActorSystem node)
    {
        await ClusterPeer.Of(node).Peer.KillAsync();
        await node.Terminate().WaitAsync(Poll.Timeout);
    }
}
