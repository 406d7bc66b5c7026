using Akka.Actor;
using HyperToken.Clustering;
using HyperToken.Topics;
using Membership = Akka.Cluster.Cluster;

namespace HyperToken.Benchmarks.Log;

/// <summary>A cluster node with default settings, except for its log.</summary>
internal sealed class LogNode(ActorSystem system, HyperTokenTopics topics) : IAsyncDisposable
{
    public const string Topic = "orders";

    public HyperTokenTopics Topics => topics;

    public Address Address => Membership.Get(system).SelfAddress;

    public static string WithFile(string folder, bool sync) =>
        $"path = \"\"\"{Path.Combine(folder, Path.GetRandomFileName())}\"\"\", sync = {(sync ? "on" : "off")}";

    public static async Task<LogNode> StartAsync(Address? seed, string log, string durable = "")
    {
        var system = ActorSystem.Create("log", $$"""
            akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = cluster, remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 } }
            hypertoken.log { {{log}} }
            hypertoken.topics.durable = [{{durable}}]
            """);
        await Membership.Get(system).JoinAsync(seed ?? Membership.Get(system).SelfAddress);
        var peer = await ClusterPeer.StartAsync(system);
        await peer.Tried;
        return new LogNode(system, peer.Topics);
    }

    public Task SubscribeAsync(string topic, Action<object> handle) =>
        topics.SubscribeAsync(topic, system.ActorOf(Props.Create<Subscriber>(handle)));

    public Task SubscribeNamedAsync(Action<object> handle) =>
        topics.SubscribeNamedAsync(Topic, "billing", system.ActorOf(Props.Create<Subscriber>(handle)));

    public async ValueTask DisposeAsync() => await system.Terminate();

    private sealed class Subscriber : ReceiveActor
    {
        public Subscriber(Action<object> handle)
        {
            Receive<Confirmable>(received =>
            {
                handle(received.Message);
                received.Confirm();
            });
            Receive<SubscriptionGap>(gap => Console.Error.WriteLine(gap));
            ReceiveAny(handle);
        }
    }
}
