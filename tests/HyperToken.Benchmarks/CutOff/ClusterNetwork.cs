using Akka.Actor;
using Akka.Cluster.Tools.PublishSubscribe;
using HyperToken.Clustering;

namespace HyperToken.Benchmarks.CutOff;

/// <summary>Members of an Akka.NET cluster, each with one subscriber to one topic: of DistributedPubSub, or of HyperToken.</summary>
/// <param name="isHyperToken">Whether to use HyperToken's topics instead of DistributedPubSub.</param>
internal sealed class ClusterNetwork(bool isHyperToken) : INetwork
{
    private const string Topic = "talk";
    private readonly List<(ActorSystem System, Func<byte[], Task> Publish)> _nodes = [];
    private int _firstPort;

    public async Task AddNodeAsync(NodePorts ports, Action<byte[]> onReceived)
    {
        if (_nodes.Count == 0)
            _firstPort = ports.Outside;

        // By default, the split-brain resolver removes a node that has been unreachable for 20 seconds, and the node must then be
        // restarted. An operator who expects longer partitions raises that time-out, as this benchmark does. The shutdown hook is off so
        // that Ctrl-C does not wait until every member has left the cluster. All other settings are Akka.NET's defaults.
        var system = ActorSystem.Create("cluster", $$"""
            akka {
              loglevel = OFF
              stdout-loglevel = OFF
              actor.provider = cluster
              coordinated-shutdown.run-by-clr-shutdown-hook = off
              remote.dot-netty.tcp { hostname = 127.0.0.1, port = {{ports.Inside}}, public-port = {{ports.Outside}} }
              cluster {
                seed-nodes = ["akka.tcp://cluster@127.0.0.1:{{_firstPort}}"]
                split-brain-resolver.stable-after = 1 h
              }
            }
            """);
        var subscriber = system.ActorOf(Props.Create(() => new Subscriber(onReceived)));
        if (isHyperToken)
        {
            var topics = (await ClusterPeer.StartAsync(system)).Topics;
            await topics.SubscribeAsync(Topic, subscriber);
            _nodes.Add((system, message => topics.PublishAsync(Topic, message)));
            return;
        }

        var mediator = DistributedPubSub.Get(system).Mediator;
        await mediator.Ask<SubscribeAck>(new Subscribe(Topic, subscriber));
        _nodes.Add((system, message =>
        {
            mediator.Tell(new Publish(Topic, message));
            return Task.CompletedTask;
        }
        ));
    }

    public Task PublishAsync(int node, byte[] message) => _nodes[node].Publish(message);

    public async ValueTask DisposeAsync() => await Task.WhenAll(_nodes.Select(node => node.System.Terminate()));

    private sealed class Subscriber : ReceiveActor
    {
        public Subscriber(Action<byte[]> onReceived) => Receive(onReceived);
    }
}
