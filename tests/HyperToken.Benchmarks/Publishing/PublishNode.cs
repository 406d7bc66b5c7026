using System.Globalization;
using System.Runtime;

namespace HyperToken.Benchmarks.Publishing;

/// <summary>One process of a <see cref="Fleet"/>.</summary>
internal static class PublishNode
{
    public const string Verb = "publish-node";

    /// <param name="contender">The system.</param>
    /// <param name="node">The number of this node, from 0.</param>
    /// <param name="nodes">The number of nodes.</param>
    /// <param name="countersFile">The file of their <see cref="SharedCounters"/>.</param>
    /// <param name="hocon">Further settings of an Akka node.</param>
    public static Task<int> RunAsync(Contender contender, int node, int nodes, string countersFile, string hocon) =>
        ChildProcess.ServeAsync(() => Task.FromResult(Start(contender, node, new SharedCounters(countersFile, nodes), hocon)));

    private static Func<string[], Task<object?>> Start(Contender contender, int node, SharedCounters counters, string hocon)
    {
        Inbox[] inboxes = [.. counters.OthersThan(node).Select(other => new Inbox(counters, other, node))];
        var akka = contender.IsNats ? null : new AkkaNode(contender, hocon);
        Publisher? publisher = null;
        return async command =>
        {
            switch (command)
            {
                case ["address"]:
                    return akka?.Address;
                case ["join", var address]:
                    var topic = Inbox.TopicOf(node);
                    var send = await (akka?.JoinAsync(address, topic, inboxes) ?? NatsNode.ConnectAsync(address, topic, inboxes));
                    publisher = new Publisher(counters, node, send);
                    return null;
                case ["greet"]:
                    await publisher!.GreetAsync();
                    return null;
                case ["publish", var name, var time]:
                    return await publisher!.RunAsync(Case.Named(name)!, TimeSpan.Parse(time, CultureInfo.InvariantCulture));
                case ["used"]:
                    return ResourceUsage.OfThisProcess();
                case ["delays"]:
                    return inboxes.SelectMany(inbox => inbox.TakeDelays()).ToArray();
                case ["collector"]:
                    var mode = GCSettings.LatencyMode == GCLatencyMode.Batch ? "non-concurrent" : "concurrent";
                    return $"{mode} {(GCSettings.IsServerGC ? "server" : "workstation")} GC";
                default:
                    throw new ArgumentException($"Unknown command: {string.Join(' ', command)}");
            }
        };
    }
}
