using HyperToken.MultiNode.Orders;

namespace HyperToken.MultiNode.Specs;

/// <summary>An order kills the process that bills it. It is parked after two crashes, and the third node bills the other orders.</summary>
internal class FatalOrderSpec(string logs, TextWriter output) : OrdersSpec(logs, output)
{
    private const int Fatal = 20;

    protected override string Settings => $$"""
        {{OrdersProgram.FatalOrder}} = {{Fatal}}
        hypertoken.topics.durable = [{topic = orders, {{InMemory}} }]
        akka.cluster.split-brain-resolver.stable-after = 5 s
        akka.cluster.split-brain-resolver.down-all-when-unstable = off
        """;

    protected virtual bool IsSupervised => false;

    protected override async Task OperateAsync()
    {
        await StartAsync(Nodes, seed: Nodes[0]);
        foreach (var node in Nodes)
            node.MayEnd = true;

        Nodes[0].Publish(2 * Fatal);
        await UntilAsync("a warning names the parked order", () => Reported("fatal") is [var first, ..] && HasParked(first.Text));
        Reported("accepted").RemoveAll(each => Service.Number.Parse(each.Text).Value == Fatal);
        await UntilEachIsAsync("billed", "billed-marked");

        var survivor = Nodes.First(node => node.Life == 1 && !node.HasEnded);
        await UntilAsync("the cluster is whole again", () => !IsSupervised || Nodes.All(IsReady));
        survivor.Publish(5);
        await UntilMoreAsync("accepted", 5);
        await UntilEachIsAsync("billed", "billed-marked");
        Assert.Equal((2, IsSupervised ? 3 : 1), (Reported("fatal").Count, Nodes.Count(node => !node.HasEnded)));
    }

    protected override void OnTick()
    {
        foreach (var node in Nodes.Where(each => IsSupervised && each.HasEnded))
        {
            Start(node, seeds: Nodes.Except([node]));
            node.MayEnd = true;
        }
    }

    private bool HasParked(string id) => Nodes.Any(node =>
    {
        using var log = new StreamReader(File.Open(node.LogPath, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        return log.ReadToEnd().Split('\n').Any(line => line.Contains($"Message {id}") && line.Contains("is parked. The process ended"));
    });
}

/// <summary>The same with a supervisor, which restarts each process that ends.</summary>
internal sealed class SupervisedFatalOrderSpec(string logs, TextWriter output) : FatalOrderSpec(logs, output)
{
    protected override bool IsSupervised => true;
}
