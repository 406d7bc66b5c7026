extern alias specs;

using specs::HyperToken.MultiNode.Service;

namespace HyperToken.EndToEnd.Tests;

/// <summary>An operator asks a small cluster whether a node may be stopped.</summary>
public sealed class StopAdviceTests : IAsyncLifetime
{
    private const string Safe = "any one node may be stopped now";
    private const string Unsafe = "not every node may be stopped now: ";

    private readonly HostedOrders _orders = new();

    [UnixFact]
    public async Task No_node_should_be_stopped_while_a_crashed_one_is_still_a_member()
    {
        _orders.Settings = "akka.cluster.split-brain-resolver.stable-after = 10 m";
        var nodes = _orders.Add("abc");
        await _orders.StartAsync(nodes, seed: nodes[0]);
        await UntilStatusEndsWithAsync(nodes[0], Safe);

        await nodes[2].KillAsync();

        var silence = $"{nodes[2].Address.Split("://")[1]} does not respond";
        await UntilStatusEndsWithAsync(nodes[0], Unsafe + silence);
        var drain = await CommandProcess.RunAsync("drain", _orders.AdminOf(nodes[1]));
        Assert.Equal(0, drain.ExitCode);
        Assert.Contains($"warning: It is not safe to stop this node now, because {silence}.", drain.Error);
    }

    [UnixFact]
    [Trait("Run", "Nightly")]
    public async Task If_one_copy_is_enough_two_nodes_should_be_safe_once_the_cluster_has_removed_the_third()
    {
        _orders.TopicOptions = "min-copies = 1";
        _orders.Settings = HostedOrders.QuickDowning;
        var nodes = _orders.Add("abc");
        await _orders.StartAsync(nodes, seed: nodes[0]);

        await nodes[2].KillAsync();

        await UntilStatusEndsWithAsync(nodes[0], Safe);
        await _orders.TerminateAsync(nodes[0]);
        await _orders.OrderAsync([nodes[1]], each: 1);
    }

    [UnixFact]
    public async Task A_lone_node_should_say_that_it_refuses_and_neither_of_two_should_be_stopped()
    {
        var nodes = _orders.Add("ab");
        await _orders.StartAsync([nodes[0]], seed: nodes[0]);
        await _orders.OfferAsync([nodes[0]], each: 1);

        var alone = string.Join('\n', await StatusAsync(nodes[0]));
        Assert.Single(_orders.Reported("refused"));
        Assert.DoesNotContain("accepts messages", alone);
        Assert.Matches(@"It refuses all messages on \S+, because it needs 2 copies \(min-copies\)", alone);

        await _orders.StartAsync([nodes[1]], seed: nodes[0]);

        await UntilStatusEndsWithAsync(nodes[0], "fewer than 2 nodes (min-copies), and 1 would stay");
        Assert.Contains("1 would stay", (await CommandProcess.RunAsync("drain", _orders.AdminOf(nodes[1]))).Error);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _orders.DisposeAsync().AsTask();

    private Task<string[]> StatusAsync(ServiceNode node) => CommandProcess.SucceedAsync("status", _orders.AdminOf(node));

    private Task UntilStatusEndsWithAsync(ServiceNode node, string text)
    {
        string[] lines = [];
        return Poll.UntilAsync(
            async () =>
            {
                lines = await StatusAsync(node);
                return lines[^1].EndsWith(text, StringComparison.Ordinal);
            },
            () => string.Join('\n', lines));
    }
}
