using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using HyperToken.Clustering;
using HyperToken.MultiNode.Kit;
using HyperToken.Topics;

namespace HyperToken.MultiNode.Service;

/// <summary>A <see cref="ServiceProgram"/> with a named subscription, and with a member of a group that parks some messages.</summary>
internal sealed class ParkingProgram(ActorSystem system, HyperTokenTopics topics, Reports reports, Number published)
{
    /// <summary>The setting that names the group, and makes a node run this program.</summary>
    public const string Group = "service.parking-group";

    private readonly string _group = system.Settings.Config.GetString(Group);
    private volatile bool _isFixed;

    public static bool Parks(Number number) => number.Value is 3 or 4 or 15;

    public static async Task<int> RunAsync(string node, int life, Config settings)
    {
        var reports = new Reports(Console.Out);
        Console.SetOut(Console.Error);
        var system = ActorSystem.Create(ServiceProgram.SystemName, settings);
        var peer = await ClusterPeer.StartAsync(system);
        var program = new ParkingProgram(system, peer.Topics, reports, new Number(node, life, Value: 0));

        // Reading the console blocks, which would take one of the few threads that run the actors.
        new Thread(program.Obey) { IsBackground = true }.Start();
        await program.SubscribeAsync();
        Cluster.Get(system).RegisterOnMemberUp(() => reports.Write("ready"));
        await system.WhenTerminated;
        return 0;
    }

    private async Task SubscribeAsync()
    {
        await topics.SubscribeNamedAsync(
            ServiceProgram.Topic, ServiceProgram.Subscription, system.ActorOf(Props.Create<Reporter>("named", reports, TimeSpan.Zero)));
        await topics.HandleAsync<string>(
            ServiceProgram.Topic, new() { Group = _group, OnGap = gap => reports.Write("member-gap", gap) }, HandleAsync);
    }

    private Task HandleAsync(Confirmable<string> number, CancellationToken stop)
    {
        if (!_isFixed && Parks(Number.Parse(number.Message)))
            number.Park("The handler has a bug.");
        else
            reports.Write(number.MayBeRepeated ? "member-marked" : "member", number.Message);
        return Task.CompletedTask;
    }

    private void Obey()
    {
        while (Console.ReadLine() is { } line)
        {
            switch (MultiNodeRun.Split(line))
            {
                case ("publish", var count):
                    Task.WaitAll(Enumerable.Range(0, int.Parse(count)).Select(_ => PublishNextAsync()));
                    break;
                case ("retry", _):
                    _isFixed = true;
                    topics.Subscriptions.RetryParkedAsync(SubscriptionId.Group(ServiceProgram.Topic, _group)).Wait();
                    break;
                default:
                    _ = CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClrExitReason.Instance);
                    break;
            }
        }

        // The test's process is gone.
        Environment.Exit(1);
    }

    private async Task PublishNextAsync()
    {
        var number = published = published with { Value = published.Value + 1 };
        await topics.PublishAsync(ServiceProgram.Topic, number.ToString());
        reports.Write("accepted", number);
    }
}
