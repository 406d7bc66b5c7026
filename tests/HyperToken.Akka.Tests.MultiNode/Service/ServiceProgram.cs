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
internal sealed class ServiceProgram(ActorSystem system, HyperTokenTopics topics, IActorRef mediator, Reports reports, Number published)
{
    /// <summary>The first argument, which makes this program run the service.</summary>
    public const string Flag = "--service";

    public const string SystemName = "service";

    /// <summary>The setting that adds a plain subscription and Akka's DistributedPubSub, for comparison.</summary>
    public const string Compares = "service.compares";

    /// <summary>The setting that makes the node a member of a group, in place of its named subscription.</summary>
    public const string InGroup = "service.in-group";

    /// <summary>The setting that gives the named subscription a handler, in place of an actor.</summary>
    public const string HasHandler = "service.has-handler";

    /// <summary>The setting that lets the node join the group only when it has heard of another member.</summary>
    public const string AwaitsMember = "service.awaits-member";

    /// <summary>The setting that gives the node subscriptions of all three kinds, and makes it report all that a checker needs.</summary>
    public const string IsObserved = "service.is-observed";

    /// <summary>Under this setting, <c>named</c> and <c>member</c> are the times that those subscribers need for a message.</summary>
    public const string Work = "service.work";

    /// <summary>The setting with the value of the numbers that the subscribers never confirm.</summary>
    public const string Forgets = "service.forgets";

    /// <summary>The setting that makes the subscribers ask for every message again in an hour.</summary>
    public const string Postpones = "service.postpones";

    public const string Topic = "numbers";
    public const string Subscription = "reporter";
    public const string Group = "workers";

    private readonly bool _isObserved = system.Settings.Config.GetBoolean(IsObserved);

    public static async Task<int> RunAsync(string node, int life, Config settings)
    {
        var reports = new Reports(Console.Out);
        Console.SetOut(Console.Error);
        var system = ActorSystem.Create(SystemName, settings);
        var mediator = settings.GetBoolean(Compares) ? DistributedPubSub.Get(system).Mediator : ActorRefs.Nobody;
        var peer = await ClusterPeer.StartAsync(system);
        var program = new ServiceProgram(system, peer.Topics, mediator, reports, new Number(node, life, Value: 0));
        if (program._isObserved)
            LifecycleReporter.Start(system, peer.Peer, reports);

        // Reading the console blocks, which would take one of the few threads that run the actors.
        new Thread(program.Obey) { IsBackground = true }.Start();
        if (program._isObserved)
            program.SubscribeAll();
        else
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
        while (system.Settings.Config.GetBoolean(AwaitsMember) && !(await topics.SubscribersAsync(Topic)).Any(each => each.Group == Group))
            await Task.Delay(TimeSpan.FromMilliseconds(50));

        if (system.Settings.Config.GetBoolean(InGroup))
            await topics.SubscribeGroupAsync(Topic, Group, NewSubscriber("member"));
        else if (system.Settings.Config.GetBoolean(HasHandler))
            await StartHandlerAsync();
        else
            await topics.SubscribeNamedAsync(Topic, Subscription, NewSubscriber("named"));

        Cluster.Get(system).RegisterOnMemberUp(() => reports.Write("ready"));
    }

    private async Task StartHandlerAsync() => await topics.HandleAsync<string>(
        Topic,
        new() { Name = Subscription, OnGap = gap => reports.Write("named-gap", gap) },
        (number, _) =>
        {
            reports.Write(number.MayBeRepeated ? "named-marked" : "named", number.Message);
            return Task.CompletedTask;
        });

    private void SubscribeAll()
    {
        _ = BeginAsync("named", subscriber => topics.SubscribeNamedAsync(Topic, Subscription, subscriber));
        reports.Write("subscribed", "named");
        _ = BeginAsync("member", subscriber => topics.SubscribeGroupAsync(Topic, Group, subscriber));
        _ = BeginAsync("plain", subscriber => topics.SubscribeAsync(Topic, subscriber));
    }

    private async Task BeginAsync(string kind, Func<IActorRef, Task> subscribe)
    {
        try
        {
            await subscribe(NewSubscriber(kind));
            reports.Write("begun", kind);
        }
        catch (Exception failure)
        {
            // That is no fault if the node stops before it has joined.
            reports.Write("not-begun", $"{kind}: {failure.Message}");
        }
    }

    private IActorRef NewSubscriber(string kind) => system.ActorOf(
        Props.Create<Reporter>(kind, reports, system.Settings.Config.GetTimeSpan($"{Work}.{kind}", TimeSpan.Zero)), kind);

    private void Obey()
    {
        var publishing = Task.CompletedTask;
        while (Console.ReadLine() is { } line)
        {
            switch (MultiNodeRun.Split(line))
            {
                case ("publish", var count):
                    publishing = Task.WhenAll(Enumerable.Range(0, int.Parse(count)).Select(_ => PublishNextAsync()).Append(publishing));
                    break;
                case ("join", var address):
                    Cluster.Get(system).Join(Address.Parse(address));
                    break;
                default:
                    publishing.Wait();
                    _ = CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClrExitReason.Instance);
                    break;
            }
        }

        // The spec's process is gone.
        Environment.Exit(1);
    }

    private async Task PublishNextAsync()
    {
        published = published with { Value = published.Value + 1 };
        var number = published.ToString();
        if (_isObserved)
            reports.Write("publishes", number);

        try
        {
            mediator.Tell(new Publish(Topic, number));
            await topics.PublishAsync(Topic, number);
            reports.Write("accepted", number);
        }
        catch (Exception failure)
        {
            reports.Write("refused", $"{number}: {failure.Message}");
        }
    }
}
