using Akka.Actor;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Serialization;
using HyperToken.Benchmarks.Publishing;
using HyperToken.Clustering;
using Membership = Akka.Cluster.Cluster;

namespace HyperToken.Benchmarks.Cluster;

/// <summary>
/// The nodes of one cluster. Each subscription exists twice: to DistributedPubSub, and to HyperToken. Both use Akka.Remote's TLS.
/// </summary>
internal sealed class ClusterNodes(ClusterOptions options) : IAsyncDisposable
{
    private const int SubscribersPerTopic = 3;

    private readonly ServerCertificate _certificate = new();
    private readonly string[] _topics = [.. Enumerable.Range(0, options.Topics).Select(number => $"talk.{number}")];
    private readonly List<(ActorSystem System, IActorRef Mediator, ClusterPeer Peer)> _nodes = [];

    public int Count => _nodes.Count;

    /// <summary>The number of nodes that receive each message. With a single topic, all nodes do.</summary>
    public int SubscriberCount => _topics.Length == 1 ? Count : Math.Min(Count, SubscribersPerTopic);

    /// <summary>The number of bytes that the first node has written to its connections.</summary>
    public long SentByFirst => SentBytes.Of(_nodes[0].System);

    public static async Task<ClusterNodes> StartAsync(int count, ClusterOptions options, DeliveryCount deliveries)
    {
        var nodes = new ClusterNodes(options);
        var first = await nodes.StartNodeAsync(seed: null);
        nodes._nodes.Add(first);
        foreach (var batch in Enumerable.Range(1, count - 1).Chunk(5))
            nodes._nodes.AddRange(await Task.WhenAll(batch.Select(_ => nodes.StartNodeAsync(Membership.Get(first.System).SelfAddress))));

        await nodes.SubscribeAsync(deliveries);
        return nodes;
    }

    public Task PublishAsync(bool isHyperToken, int node, int number, object message)
    {
        // The step is prime, so that each publisher uses all topics.
        var topic = _topics[(int)(number * 7919L / 3 % _topics.Length)];
        if (isHyperToken)
            return _nodes[node].Peer.Topics.PublishAsync(topic, message);

        _nodes[node].Mediator.Tell(new Publish(topic, message));
        return Task.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_nodes.Select(node => node.System.Terminate()));
        _certificate.Dispose();
    }

    private async Task<(ActorSystem System, IActorRef Mediator, ClusterPeer Peer)> StartNodeAsync(Address? seed)
    {
        var system = ActorSystem.Create("cluster", $$"""
            akka {
              loglevel = OFF
              stdout-loglevel = OFF
              actor.provider = cluster
              extensions = ["HyperToken.Serializers.HyperionExtension, HyperToken.Akka.Hyperion"]
              coordinated-shutdown.run-by-clr-shutdown-hook = off

              # Keeps the gossip of thousands of subscriptions well below the 128 KB of a frame. The default is 3000.
              cluster.pub-sub.max-delta-elements = 500

              # Many nodes on few cores miss heartbeats and handshakes. They would down each other, or lose messages.
              cluster.failure-detector.acceptable-heartbeat-pause = 60 s
              remote {
                handshake-timeout = 120 s
                dot-netty.tcp { hostname = 127.0.0.1, port = 0, connection-timeout = 120 s, applied-adapters = [counted] }
                adapters.counted = "{{typeof(SentBytes).FullName}},HyperToken.Benchmarks"
              }
            }
            {{_certificate.AkkaRemoteHocon}}
            hypertoken.link.cluster-port = {{(options.IsDirect ? "0" : "off")}}
            hypertoken.topics.selective = [{{(options.Topics > 1 ? "\"talk.*\"" : "")}}]
            hypertoken.hyperion.types = ["{{typeof(Payload.HyperionOrder).AssemblyQualifiedName}}"]
            """);
        if (system.Serialization.FindSerializerForType(typeof(Payload.HyperionOrder)) is NewtonSoftJsonSerializer)
            throw new InvalidOperationException("Hyperion did not start, so its rows would measure JSON.");

        var (membership, mediator) = (Membership.Get(system), DistributedPubSub.Get(system).Mediator);
        await membership.JoinAsync(seed ?? membership.SelfAddress);
        return (system, mediator, await ClusterPeer.StartAsync(system));
    }

    /// <summary>Subscribes nodes at random, and waits until DistributedPubSub has gossiped all subscriptions to every node.</summary>
    private async Task SubscribeAsync(DeliveryCount deliveries)
    {
        var random = new Random(1);
        var topicsOf = _topics.SelectMany(
            topic => Enumerable.Range(0, Count).OrderBy(_ => random.Next()).Take(SubscriberCount),
            (topic, node) => (topic, node)).ToLookup(each => each.node, each => each.topic);
        await Task.WhenAll(_nodes.Select(async (node, index) =>
        {
            var (theirs, ours) = (
                node.System.ActorOf(Props.Create(() => new Subscriber(deliveries))),
                node.System.ActorOf(Props.Create(() => new Subscriber(deliveries))));
            await Task.WhenAll(topicsOf[index].SelectMany(topic =>
                (Task[])[node.Mediator.Ask(new Subscribe(topic, theirs)), node.Peer.Topics.SubscribeAsync(topic, ours)]));
            await node.Mediator.Ask(new Subscribe($"last-{index}", theirs));
        }));
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        foreach (var node in _nodes)
        {
            while ((await node.Mediator.Ask<CurrentTopics>(GetTopics.Instance)).Topics.Count < _topics.Length + Count)
                await Task.Delay(TimeSpan.FromSeconds(1), timeout.Token);
        }
    }

    private sealed class Subscriber : ReceiveActor
    {
        public Subscriber(DeliveryCount deliveries) => ReceiveAny(deliveries.OnReceived);
    }
}
