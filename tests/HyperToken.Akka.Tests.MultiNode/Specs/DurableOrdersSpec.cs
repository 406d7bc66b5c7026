using HyperToken.MultiNode.Orders;
using HyperToken.MultiNode.Service;
using HyperToken.Overlay;

namespace HyperToken.MultiNode.Specs;

/// <summary>
/// The dispatcher is killed at 1,500 orders a second. Then a node is paused for 40 s, and wakes expelled. Every accepted order is billed.
/// </summary>
internal sealed class DurableOrdersSpec(string logs, TextWriter output) : OrdersSpec(logs, output)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(40);

    protected override string Settings => $$"""
        hypertoken.topics.durable = [{topic = orders, {{InMemory}} }]

        # As in docs/recipes/cluster.md.
        akka.cluster.split-brain-resolver.stable-after = 7 s

        # Nodes that wait for a core must not end the cluster.
        akka.cluster.split-brain-resolver.down-all-when-unstable = off
        """;

    protected override async Task OperateAsync()
    {
        await StartAsync(Nodes, seed: Nodes[0]);
        await KillDispatcherAsync();
        if (!OperatingSystem.IsWindows())
            await PauseAsync(Nodes[2]);
    }

    private async Task KillDispatcherAsync()
    {
        Load = (Nodes, 500);
        await UntilMoreAsync("accepted", 6000);
        var dispatcher = Nodes.Single(node => node.Name == Reported("dispatches").MaxBy(each => each.At)!.Node);
        Load = ([.. Nodes.Except([dispatcher])], 25);
        var killedAt = Report.Now;
        await dispatcher.KillAsync();
        ReadReports();
        var ordered = Nodes.ToDictionary(node => node.Name, node => node.Ordered);

        await UntilAsync("the dispatcher is downed", () => Reported("sees-downed").Count > 0);
        Assert.Contains(Reported("accepted"), each => Number.Parse(each.Text).Value > ordered[each.Node]);
        await UntilEachIsAsync("billed", "billed-marked");
        Print($"the dispatcher was killed. Billing stood still for {LongestBreak(killedAt, "billed", "billed-marked"):0.0} s, "
            + $"and publishing for {LongestBreak(killedAt, "accepted"):0.0} s.");
        await StartAsync([dispatcher], seed: Load.Nodes[0]);
    }

    private async Task PauseAsync(ServiceNode node)
    {
        // The paused node's orders wait in its pipe, as requests would in its socket.
        Load = (Nodes, 10);
        await UntilMoreAsync("accepted", 100);
        var (pausedAt, downings) = (Report.Now, Reported("sees-downed").Count);
        node.MayEnd = true;
        await node.SignalAsync("STOP");
        await UntilAsync($"{node} is downed", () => Report.Now > pausedAt + Pause && Reported("sees-downed").Count > downings);
        var wokenAt = Report.Now;
        await node.SignalAsync("CONT");

        await UntilAsync($"{node} knows that it was expelled", () => Reported("expelled").Count > 0);
        Print($"{node} was paused, which held up publishing for {LongestBreak(pausedAt, "accepted"):0.0} s. "
            + $"It knew of its expulsion {(Reported("expelled")[0].At - wokenAt).TotalSeconds:0.0} s after it woke.");
        await UntilAsync($"{node} has shut down", () => node.HasEnded);
        await UntilEachIsAsync("billed", "billed-marked");
        Assert.Contains("quarantined", Reported("expelled")[0].Text);
        Assert.All(Reported("expelled"), refusal => Assert.Equal(node.Name, refusal.Node));
    }

    private double LongestBreak(Instant since, params string[] kinds)
    {
        Instant[] times = [since, .. kinds.SelectMany(Reported).Select(each => each.At).Where(at => at > since).Order()];
        return times.Zip(times.Skip(1), (earlier, later) => (later - earlier).TotalSeconds).Max();
    }
}
