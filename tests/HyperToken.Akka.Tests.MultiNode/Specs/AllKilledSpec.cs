using HyperToken.MultiNode.Service;

namespace HyperToken.MultiNode.Specs;

/// <summary>
/// Nodes with log files publish a burst, and are all killed at a random moment of it. They start again and publish the next burst while
/// they catch up. In the end, every node has received every message that was accepted.
/// </summary>
internal sealed class AllKilledSpec(string logs, TextWriter output) : ServiceSpec(logs, output)
{
    private const string RoundsVariable = "HYPERTOKEN_KILL_ROUNDS";
    private const int Burst = 10_000;

    private readonly string _files = Directory.CreateDirectory(Path.Combine(logs, "files")).FullName;

    private int Accepted => Nodes.Sum(node => node.Accepted.Count);

    /// <summary>The deliveries of the latest burst, on all nodes together.</summary>
    private int Delivered => Nodes.Sum(node => Nodes.Sum(node.Named.HighestOf));

    protected override async Task OperateAsync()
    {
        Assert.True(
            int.TryParse(Environment.GetEnvironmentVariable(RoundsVariable) ?? "2", out var rounds) && rounds > 0,
            $"{RoundsVariable} must be a number above 0.");
        Array.ForEach(Directory.GetFiles(_files), File.Delete);
        for (var round = 1; round <= rounds; round++)
        {
            await StartAllAsync(SettingsOf);
            await KillDuringBurstAsync(round);
        }

        await StartAllAsync(SettingsOf);
        await UntilReceivedAsync([.. Nodes.SelectMany(node => node.Accepted)]);
        Print($"all nodes have heard all {Accepted} accepted messages. {Totals()}");
    }

    private async Task KillDuringBurstAsync(int round)
    {
        var before = Accepted;
        foreach (var (index, node) in Nodes.Index())
            node.Publish((Burst + index) / Nodes.Count);

        // Progress chooses the moment, so it lies within the burst on any machine. Publishers are done long before subscribers, so they
        // alternate.
        var moment = Random.Shared.Next(1, Burst);
        if (round % 2 == 1)
            await UntilAsync($"{moment} messages are accepted", () => Accepted - before >= moment);
        else
            await UntilAsync($"{moment} messages are delivered", () => Delivered >= moment * Nodes.Count);

        await KillAllAsync();
        ReadReports();
        Print(
            $"round {round} killed with {Accepted - before} accepted and {PerNode(node => Nodes.Sum(node.Named.HighestOf))} "
            + $"delivered. {Totals()}");
    }

    private string Totals() =>
        $"In all: repeated {PerNode(node => node.Named.Repeated)}, marked {PerNode(node => node.Named.Marked)}, " +
        $"overtaken by a later life {PerNode(node => node.Named.Overtaken)}, gaps {PerNode(node => node.Gaps.Count)}";

    private string SettingsOf(ServiceNode node) => $$"""
        hypertoken.log.path = "{{Path.Combine(_files, node.Name).Replace('\\', '/')}}.db"
        hypertoken.publish { max-waiting = {{Burst}}, max-wait = 3 m }

        # Two kills in a row may be blamed on one message. A handler waits for its back-off, but an actor would get later messages first.
        {{ServiceProgram.HasHandler}} = on

        # The cluster forms sooner, and idle nodes wake less often.
        akka.cluster { gossip-interval = 300 ms, leader-actions-interval = 200 ms, periodic-tasks-initial-delay = 200 ms, seed-node-timeout = 1 s }
        akka.remote.retry-gate-closed-for = 500 ms
        akka.scheduler.tick-duration = 33 ms
        """;
}
