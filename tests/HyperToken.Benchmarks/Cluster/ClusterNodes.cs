using Akka.Actor;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Serialization;
using HyperToken.Clustering;
using Membership = Akka.Cluster.Cluster;

namespace HyperToken.Benchmarks.Cluster;

/// <summary>The nodes of one cluster. Each has a subscriber to a topic of DistributedPubSub, and one to a topic of HyperToken.</summary>
internal sealed class ClusterNodes : IAsyncDisposable
{
    private const string Topic = "talk";
    private readonly List<(ActorSystem System, IActorRef Mediator, ClusterPeer Peer)> _nodes = [];

    /// <summary>How many.</summary>
    public int Count => _nodes.Count;

    /// <summary>How many bytes the first node has given to its connections.</summary>
    public long SentByFirst => SentBytes.Of(_nodes[0].System);

    public static async Task<ClusterNodes> StartAsync(int count, bool isDirect, DeliveryCount deliveries)
    {
        var nodes = new ClusterNodes();
        var first = await StartNodeAsync(seed: null, isDirect, deliveries);
        nodes._nodes.Add(first);
        nodes._nodes.AddRange(await Task.WhenAll(Enumerable.Range(1, count - 1).Select(_ => StartNodeAsync(Membership.Get(first.System).SelfAddress, isDirect, deliveries))));
        return nodes;
    }

    public Task PublishAsync(bool isHyperToken, int node, object message)
    {
        if (isHyperToken)
            return _nodes[node].Peer.Topics.PublishAsync(Topic, message);

        _nodes[node].Mediator.Tell(new Publish(Topic, message));
        return Task.CompletedTask;
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_nodes.Select(node => node.System.Terminate()));

    private static async Task<(ActorSystem System, IActorRef Mediator, ClusterPeer Peer)> StartNodeAsync(Address? seed, bool isDirect, DeliveryCount deliveries)
    {
        var system = ActorSystem.Create("cluster", $$"""
            akka {
              loglevel = OFF
              stdout-loglevel = OFF
              actor.provider = cluster
              extensions = ["HyperToken.Serializers.HyperionExtension, HyperToken.Akka.Hyperion"]
              coordinated-shutdown.run-by-clr-shutdown-hook = off
              remote {
                dot-netty.tcp { hostname = 127.0.0.1, port = 0, applied-adapters = [counted] }
                adapters.counted = "{{typeof(SentBytes).FullName}},HyperToken.Benchmarks"
              }
            }
            hypertoken.link.cluster-port = {{(isDirect ? "0" : "off")}}
            hypertoken.hyperion.types = ["{{typeof(Payload.HyperionOrder).AssemblyQualifiedName}}"]
            """);
        if (system.Serialization.FindSerializerForType(typeof(Payload.HyperionOrder)) is NewtonSoftJsonSerializer)
            throw new InvalidOperationException("Hyperion did not start, so its rows would measure JSON.");

        var membership = Membership.Get(system);
        await membership.JoinAsync(seed ?? membership.SelfAddress);
        var mediator = DistributedPubSub.Get(system).Mediator;
        var peer = await ClusterPeer.StartAsync(system);
        await mediator.Ask<SubscribeAck>(new Subscribe(Topic, system.ActorOf(Props.Create(() => new Subscriber(deliveries)))));
        await peer.Topics.SubscribeAsync(Topic, system.ActorOf(Props.Create(() => new Subscriber(deliveries))));
        return (system, mediator, peer);
    }

    private sealed class Subscriber : ReceiveActor
    {
        public Subscriber(DeliveryCount deliveries) => ReceiveAny(deliveries.Heard);
    }
}
