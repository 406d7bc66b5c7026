extern alias specs;

using specs::HyperToken.MultiNode.Service;

namespace HyperToken.EndToEnd.Tests;

/// <summary>Two of three nodes crash. The third has every order, and downs itself.</summary>
[Trait("Run", "Nightly")]
public sealed class MajorityCrashTests : IAsyncLifetime
{
    private const string LastCopies = "This node stops with the last copies of";

    private readonly HostedOrders _orders = new() { Settings = HostedOrders.QuickDowning };

    [UnixFact]
    public async Task With_log_files_every_order_should_be_billed_after_the_restart()
    {
        var nodes = _orders.Add("abc", hasFiles: true);
        await _orders.StartAsync(nodes, seed: nodes[0]);
        await CrashTwoAsync(nodes);
        Assert.Empty(Logged(nodes[2], "[ERROR]", LastCopies));

        await _orders.StartAsync(nodes, seed: nodes[0]);

        await _orders.BillAllAsync(nodes);
    }

    [UnixFact]
    public async Task In_memory_the_last_node_should_say_how_many_orders_are_lost()
    {
        var nodes = _orders.Add("abc");
        await _orders.StartAsync(nodes, seed: nodes[0]);

        await CrashTwoAsync(nodes);

        Assert.Single(Logged(nodes[2], "[ERROR]", $"{LastCopies} 1,047 durable messages"));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _orders.DisposeAsync().AsTask();

    private static IEnumerable<string> Logged(ServiceNode node, params string[] texts) =>
        MixedService.LogOf(node).Split('\n').Where(line => texts.All(line.Contains));

    private async Task CrashTwoAsync(ServiceNode[] nodes)
    {
        await _orders.HoldBillingAsync(nodes[0]);

        // A node has a copy of each order that it has accepted, whereas the third copy of other orders may still be under way.
        await _orders.OrderAsync([nodes[2]], each: 1047);
        await Task.WhenAll(nodes[0].KillAsync(), nodes[1].KillAsync());
        Assert.Equal(255, await _orders.ExitCodeOfAsync(nodes[2]));
    }
}
