using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Event;

namespace HyperToken.Clustering.Tests.Mediators;

/// <summary>Nodes that each run Akka.NET's mediator and ours. The two exchange no messages.</summary>
internal sealed class TwinCluster : IAsyncDisposable
{
    private const string Config = $$"""
        {{ClusterNode.Config}}
        akka.remote.dot-netty.tcp.applied-adapters = []
        akka.cluster.pub-sub { gossip-interval = 30 ms, buffered-messages.timeout-check-interval = 50 ms }
        """;

    private readonly List<ActorSystem> _nodes = [];
    private readonly List<IActorRef> _collectors = [];

    public IReadOnlyList<ActorSystem> Nodes => _nodes;

    /// <summary>The ids of the objects that were dead letters on any node.</summary>
    public ConcurrentDictionary<string, bool> DeadLetters { get; } = new();

    /// <param name="count">The number of nodes, or 0 for one that joins no cluster.</param>
    /// <param name="settings">Further settings.</param>
    public static async Task<TwinCluster> StartAsync(int count, string settings = "")
    {
        var twins = new TwinCluster();
        while (twins._nodes.Count < Math.Max(1, count))
        {
            var system = ActorSystem.Create("shop", $"{Config}\n{settings}");
            twins._nodes.Add(system);
            twins._collectors.Add(system.ActorOf(Props.Create<Collector>(twins.DeadLetters)));
            system.EventStream.Subscribe(twins._collectors[^1], typeof(AllDeadLetters));
            if (count > 0)
                await Cluster.Get(system).JoinAsync(Cluster.Get(twins._nodes[0]).SelfAddress).WaitAsync(Poll.Timeout);
        }

        return twins;
    }

    public IActorRef MediatorOf(int node, bool isOurs) =>
        isOurs ? HyperTokenPubSub.Get(_nodes[node]).Mediator : DistributedPubSub.Get(_nodes[node]).Mediator;

    /// <summary>Ends when the dead letters so far are recorded.</summary>
    public Task FlushAsync() => Task.WhenAll(_collectors.Select(actor => actor.Ask(new Identify(null), Poll.Timeout)));

    public async ValueTask DisposeAsync() => await Task.WhenAll(_nodes.Select(node => node.Terminate()));

    private sealed class Collector(ConcurrentDictionary<string, bool> ids) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (Payloads.IdOf(message) is { } id)
                ids[id] = true;
        }
    }
}
