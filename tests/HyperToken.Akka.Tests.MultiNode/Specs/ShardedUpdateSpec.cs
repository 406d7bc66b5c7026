using System.Diagnostics;
using HyperToken.MultiNode.Service;

namespace HyperToken.MultiNode.Specs;

/// <summary>
/// A service with Cluster.Sharding and a singleton is updated node by node, while 100 messages a second are published. Its entities and its
/// singleton publish as they stop, and every node receives all those messages.
/// </summary>
internal sealed class ShardedUpdateSpec(string logs, TextWriter output) : ServiceSpec(logs, output)
{
    // Idle entities stop, so that they publish the last numbers. A busy machine needs longer for a hand-over than the defaults allow.
    private const string Settings = $$"""
        {{ShardedProgram.IsChosen}} = on
        akka.cluster { gossip-interval = 200 ms, leader-actions-interval = 200 ms, failure-detector.acceptable-heartbeat-pause = 60 s }
        akka.cluster.sharding { state-store-mode = ddata, passivate-idle-entity-after = 3 s, retry-interval = 500 ms }
        akka.coordinated-shutdown {
          default-phase-timeout = 60 s
          phases { cluster-sharding-shutdown-region.timeout = 60 s, cluster-exiting.timeout = 60 s }
        }
        hypertoken.publish.leave-wait = 30 s
        """;

    private const int PerSecond = 100;

    private readonly Stopwatch _publishing = new();

    /// <summary>The numbers, and the names of the entities and singletons that have stopped.</summary>
    private readonly HashSet<string> _expected = [];
    private readonly Dictionary<ServiceNode, HashSet<string>> _heard = [];

    /// <summary>How often each process has made each kind of report.</summary>
    private readonly Dictionary<(string Process, string Kind), int> _counts = [];
    private readonly List<string> _handedOver = [];
    private int _publisher;
    private int _published;

    protected override async Task OperateAsync()
    {
        foreach (var node in Nodes)
        {
            _heard[node] = [];
            node.Observer = report => OnReport(node, report);
            node.Start(seedNodes: [Nodes[0]], Settings);
        }

        await UntilAsync("all nodes are ready", () => Nodes.All(node => Has(node, "ready")));
        _publishing.Start();
        var waiting = Nodes.ToList();
        while (waiting.Count > 0)
        {
            // The oldest node has the singleton, the coordinator of the shards and the group's dispatcher, so each step moves all three.
            await UntilAsync("the singleton runs", () => waiting.Any(node => Has(node, "singleton-started")));
            var oldest = waiting.First(node => Has(node, "singleton-started"));
            waiting.Remove(oldest);
            await UpdateAsync(oldest);
        }

        _publishing.Stop();
        await UntilAsync(
            "all numbers are published", () => _counts.Where(each => each.Key.Kind == "publishes").Sum(each => each.Value) == _published);
        await UntilAsync("every node has heard everything", () => _heard.Values.All(_expected.IsSubsetOf));
        var singletons = _handedOver.Count(name => name.StartsWith("singleton", StringComparison.Ordinal));
        var entities = _handedOver.Count - singletons;
        Print($"None of {_published} numbers is missing. Handed over: {entities} entities, {singletons} singletons.");
        Assert.Equal(Nodes.Count, singletons);
        Assert.True(entities > 0, "No entity has published during a shutdown.");
    }

    protected override void OnTick()
    {
        var due = (int)(_publishing.Elapsed.TotalSeconds * PerSecond);
        if (due > _published)
            Nodes[_publisher].Publish(due - _published);

        _published = due;
    }

    private async Task UpdateAsync(ServiceNode node)
    {
        await UntilAsync("entities run", () => Nodes.Any(each => Has(each, "entity-started")));
        _publisher = Nodes[0] == node ? 1 : 0;
        node.Stop();
        await UntilAsync($"{node} has stopped", () => node.HasEnded);
        await node.KillAsync();
        node.Start(seedNodes: Nodes.Except([node]), Settings);
        await UntilAsync($"{node} is ready", () => Has(node, "ready"));
    }

    private bool Has(ServiceNode node, string kind) => _counts.ContainsKey((node.ToString(), kind));

    private void OnReport(ServiceNode node, Report report)
    {
        var (_, _, kind, text) = report;
        Assert.False(kind is "refused" or "gap", $"{node} reports {kind} {text}");
        _counts[(node.ToString(), kind)] = _counts.GetValueOrDefault((node.ToString(), kind)) + 1;
        if (kind is "publishes" or "stops" or "hands-over")
            _expected.Add(text);
        if (kind == "hands-over")
            _handedOver.Add(text);
        if (kind == "heard")
            _heard[node].UnionWith(text.Split(' '));
    }
}
