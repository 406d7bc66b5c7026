using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Configuration;
using HyperToken.Clustering;
using HyperToken.MultiNode.Kit;
using HyperToken.Topics;

namespace HyperToken.MultiNode.Service;

/// <summary>
/// One process of a small service with a named subscription. It obeys its <see cref="ServiceNode"/> on standard input, and reports each
/// message on standard output. It ends with its actor system.
/// </summary>
internal sealed class ServiceProgram(ActorSystem system, HyperTokenTopics topics, IActorRef mediator, TextWriter reports, Number published)
{
    /// <summary>The first argument, which makes this program run the service.</summary>
    public const string Flag = "--service";

    public const string SystemName = "service";

    /// <summary>The setting that adds a plain subscription and Akka's DistributedPubSub, for comparison.</summary>
    public const string Compares = "service.compares";

    /// <summary>The setting that makes the node a member of a group, in place of its named subscription.</summary>
    public const string InGroup = "service.in-group";

    private const string Topic = "numbers";

    public static async Task<int> RunAsync(string node, int life, Config settings)
    {
        var reports = Console.Out;
        Console.SetOut(Console.Error);
        var system = ActorSystem.Create(SystemName, settings);
        var mediator = settings.GetBoolean(Compares) ? DistributedPubSub.Get(system).Mediator : ActorRefs.Nobody;
        var peer = await ClusterPeer.StartAsync(system);
        var program = new ServiceProgram(system, peer.Topics, mediator, reports, new Number(node, life, Value: 0));

        // Reading the console blocks, which would take one of the few threads that run the actors.
        new Thread(program.Obey) { IsBackground = true }.Start();
        await program.SubscribeAsync();
        await system.WhenTerminated;
        return 0;
    }

    private async Task SubscribeAsync()
    {
        if (!mediator.IsNobody())
        {
            topics.Subscribe(Topic, NewSubscriber("plain"));
            mediator.Tell(new Subscribe(Topic, NewSubscriber("pubsub")));
        }

        Cluster.Get(system).Subscribe(NewSubscriber("cluster"), ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.MemberDowned));
        await (system.Settings.Config.GetBoolean(InGroup)
            ? topics.SubscribeGroupAsync(Topic, "reporters", NewSubscriber("member"))
            : topics.SubscribeNamedAsync(Topic, "reporter", NewSubscriber("named")));
        Cluster.Get(system).RegisterOnMemberUp(() => reports.WriteLine("ready"));
    }

    private IActorRef NewSubscriber(string kind) => system.ActorOf(Props.Create<Reporter>(kind, reports), kind);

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

    private async Task PublishNextAsync()
    {
        published = published with { Value = published.Value + 1 };
        var number = published.ToString();
        try
        {
            mediator.Tell(new Publish(Topic, number));
            await topics.PublishAsync(Topic, number);
            await reports.WriteLineAsync($"accepted\t{number}");
        }
        catch (Exception failure)
        {
            await reports.WriteLineAsync($"cannot publish {number}: {failure.Message}");
        }
    }

    private sealed class Reporter : ReceiveActor
    {
        public Reporter(string kind, TextWriter reports)
        {
            Receive<Confirmable>(number =>
            {
                // The line is in the pipe before the confirmation, so the spec reads it even if this process is killed.
                reports.WriteLine($"{kind}{(number.MayBeRepeated ? "-marked" : "")}\t{number.Message}");
                number.Confirm();
            });
            Receive<string>(number => reports.WriteLine($"{kind}\t{number}"));
            Receive<SubscriptionGap>(gap => reports.WriteLine($"gap\t{gap}"));
            Receive<ClusterEvent.MemberDowned>(downed => reports.WriteLine($"downed\t{downed.Member.Address}"));
        }
    }
}
