using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using HyperToken.Clustering;
using HyperToken.MultiNode.Kit;
using HyperToken.Topics;

namespace HyperToken.MultiNode.Service;

/// <summary>
/// A <see cref="ServiceProgram"/> that publishes records, which topics write as JSON. It reports each as a group's member does, because one
/// that was unreadable comes out of order.
/// </summary>
internal sealed class RecordProgram(ActorSystem system, HyperTokenTopics topics, Reports reports, Number published)
{
    /// <summary>The setting that makes a node run this program.</summary>
    public const string IsChosen = "service.records";

    public static async Task<int> RunAsync(string node, int life, Config settings)
    {
        var reports = new Reports(Console.Out);
        Console.SetOut(Console.Error);
        var system = ActorSystem.Create(ServiceProgram.SystemName, settings);
        var peer = await ClusterPeer.StartAsync(system);
        var program = new RecordProgram(system, peer.Topics, reports, new Number(node, life, Value: 0));

        // Reading the console blocks, which would take one of the few threads that run the actors.
        new Thread(program.Obey) { IsBackground = true }.Start();
        var isMember = settings.GetBoolean(ServiceProgram.InGroup);
        await peer.Topics.HandleAsync<Order>(
            ServiceProgram.Topic,
            isMember ? new() { Group = ServiceProgram.Group } : new() { Name = ServiceProgram.Subscription },
            program.HandleAsync);
        Cluster.Get(system).RegisterOnMemberUp(() => reports.Write("ready"));
        await system.WhenTerminated;
        return 0;
    }

    private static Order OrderOf(string number) => new(number, Cents: 1999, new Gift("Ada")) { ChargesCard = false };

    private Task HandleAsync(Confirmable<Order> order, CancellationToken stop)
    {
        if (order.Message == OrderOf(order.Message.Number))
            reports.Write(order.MayBeRepeated ? "member-marked" : "member", order.Message.Number);
        else
            reports.Write("member-gap", $"{order.Message} has arrived changed");

        return Task.CompletedTask;
    }

    private void Obey()
    {
        while (Console.ReadLine() is { } line)
        {
            if (MultiNodeRun.Split(line) is ("publish", var count))
                Task.WaitAll(Enumerable.Range(0, int.Parse(count)).Select(_ => PublishNextAsync()));
            else
                _ = CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClrExitReason.Instance);
        }

        // The test's process is gone.
        Environment.Exit(1);
    }

    private async Task PublishNextAsync()
    {
        var number = published = published with { Value = published.Value + 1 };
        await topics.PublishAsync(ServiceProgram.Topic, OrderOf($"{number}"));
        reports.Write("accepted", number);
    }

    private abstract record Extra;

    private sealed record Gift(string For) : Extra;

    private sealed record Order(string Number, int Cents, Extra Extra)
    {
        public bool ChargesCard { get; init; } = true;
    }
}
