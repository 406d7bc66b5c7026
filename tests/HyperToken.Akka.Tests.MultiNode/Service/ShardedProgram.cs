using Akka;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.Singleton;
using Akka.Configuration;
using HyperToken.Clustering;
using HyperToken.MultiNode.Kit;
using HyperToken.Topics;

namespace HyperToken.MultiNode.Service;

/// <summary>
/// One process of a service with Cluster.Sharding and a singleton. A group feeds numbers to the entities, which keep them in memory and
/// publish them only as they stop. So a number arrives only if that last message gets out.
/// </summary>
internal sealed class ShardedProgram(ActorSystem system, ITopics topics, Reports reports, Number published)
{
    /// <summary>The setting that makes the process run this program.</summary>
    public const string IsChosen = "service.is-sharded";

    private const string Farewells = "farewells";
    private const int Entities = 30;

    public static async Task<int> RunAsync(string node, int life, Config settings)
    {
        var reports = new Reports(Console.Out);
        Console.SetOut(Console.Error);
        var system = ActorSystem.Create(ServiceProgram.SystemName, settings);
        var program = new ShardedProgram(system, (await ClusterPeer.StartAsync(system)).Topics, reports, new Number(node, life, Value: 0));
        new Thread(program.Obey) { IsBackground = true }.Start();
        await program.StartAsync();
        await system.WhenTerminated;
        return 0;
    }

    private async Task StartAsync()
    {
        var extractor = HashCodeMessageExtractor.Create(10, message => $"{Number.Parse((string)message).Value % Entities}");
        var region = await ClusterSharding.Get(system)
            .StartAsync("keepers", Props.Create<Keeper>(this, "entity"), ClusterShardingSettings.Create(system), extractor);
        system.ActorOf(
            ClusterSingletonManager.Props(
                Props.Create<Keeper>(this, "singleton"), PoisonPill.Instance, ClusterSingletonManagerSettings.Create(system)),
            "singleton");

        await topics.HandleAsync<string>(
            Farewells,
            new() { Name = ServiceProgram.Subscription, OnGap = gap => reports.Write("gap", gap) },
            (farewell, _) =>
            {
                reports.Write("heard", farewell.Message);
                return Task.CompletedTask;
            });
        await topics.HandleAsync<string>(
            ServiceProgram.Topic,
            new() { Group = ServiceProgram.Group, Concurrency = 32, Timeout = TimeSpan.FromSeconds(5) },
            (number, stop) => region.Ask<Done>(number.Message, stop));
        Cluster.Get(system).RegisterOnMemberUp(() => reports.Write("ready"));
    }

    private void Obey()
    {
        var publishing = Task.CompletedTask;
        while (Console.ReadLine() is { } line)
        {
            if (MultiNodeRun.Split(line) is ("publish", var count))
            {
                publishing = Task.WhenAll(Enumerable.Range(0, int.Parse(count)).Select(_ => PublishNextAsync()).Append(publishing));
                continue;
            }

            publishing.Wait();
            _ = CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClrExitReason.Instance);
        }

        // The spec's process is gone.
        Environment.Exit(1);
    }

    private Task PublishNextAsync()
    {
        published = published with { Value = published.Value + 1 };
        reports.Write("publishes", published);
        return PublishAsync(ServiceProgram.Topic, published.ToString());
    }

    private async Task PublishAsync(string topic, string text)
    {
        try
        {
            await topics.PublishAsync(topic, text);
        }
        catch (Exception failure)
        {
            reports.Write("refused", $"{text}: {failure.Message}");
        }
    }

    private void OnStarted(string kind) => reports.Write($"{kind}-started");

    private void OnStopped(string kind, IEnumerable<string> kept)
    {
        var name = $"{kind}-{Guid.NewGuid():N}";
        reports.Write(CoordinatedShutdown.Get(system).ShutdownReason is null ? "stops" : "hands-over", name);
        _ = PublishAsync(Farewells, string.Join(' ', kept.Prepend(name)));
    }

    private sealed class Keeper(ShardedProgram program, string kind) : UntypedActor
    {
        private readonly List<string> _kept = [];

        protected override void PreStart() => program.OnStarted(kind);

        protected override void PostStop() => program.OnStopped(kind, _kept);

        protected override void OnReceive(object message)
        {
            _kept.Add((string)message);
            Sender.Tell(Done.Instance);
        }
    }
}
