using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using HyperToken.Clustering;
using HyperToken.MultiNode.Kit;
using HyperToken.Topics;

namespace HyperToken.MultiNode.Service;

/// <summary>
/// A <see cref="ServiceProgram"/> with a plain subscription, which awaits each message that it publishes. Unless it is told to replay, it
/// starts no log and uses only what every release with a cluster package has.
/// </summary>
internal sealed class PlainProgram(ActorSystem system, HyperTokenTopics topics, Reports reports, Number published)
{
    /// <summary>The setting that makes a node run this program.</summary>
    public const string IsChosen = "service.is-plain";

    public static async Task<int> RunAsync(string node, int life, Config settings)
    {
        var reports = new Reports(Console.Out);
        Console.SetOut(Console.Error);
        var system = ActorSystem.Create(ServiceProgram.SystemName, settings);
        var peer = await ClusterPeer.StartAsync(system);
        await peer.Topics.SubscribeAsync(ServiceProgram.Topic, system.ActorOf(Props.Create<Listener>(reports)));
        var program = new PlainProgram(system, peer.Topics, reports, new Number(node, life, Value: 0));

        // Reading the console blocks, which would take one of the few threads that run the actors.
        new Thread(program.Obey) { IsBackground = true }.Start();
        Cluster.Get(system).RegisterOnMemberUp(() => reports.Write("ready"));
        await system.WhenTerminated;
        return 0;
    }

    private void Obey()
    {
        while (Console.ReadLine() is { } line)
        {
            switch (MultiNodeRun.Split(line))
            {
                case ("publish", var text):
                    var words = Array.ConvertAll(text.Split(' '), int.Parse);
                    PublishAsync(count: words[0], length: words.ElementAtOrDefault(1)).Wait();
                    break;
                case ("replay", _):
                    Replay();
                    break;
                default:
                    _ = CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClrExitReason.Instance);
                    break;
            }
        }

        // The test's process is gone.
        Environment.Exit(1);
    }

    private async Task PublishAsync(int count, int length)
    {
        for (var left = count; left > 0; left--)
        {
            published = published with { Value = published.Value + 1 };
            await topics.PublishAsync(ServiceProgram.Topic, published.ToString().PadRight(length));
            reports.Write("accepted", published);
        }
    }

    /// <summary>A method of its own, so that a release without named subscriptions never compiles it.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Replay() => topics.SubscribeNamed(
        ServiceProgram.Topic,
        ServiceProgram.Subscription,
        system.ActorOf(Props.Create<Reporter>("named", reports, TimeSpan.Zero)),
        SubscriptionStart.Beginning);

    private sealed class Listener(Reports reports) : UntypedActor
    {
        protected override void OnReceive(object message) => reports.Write("plain", ((string)message).TrimEnd());
    }
}
