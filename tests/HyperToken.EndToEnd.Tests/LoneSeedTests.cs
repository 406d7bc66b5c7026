namespace HyperToken.EndToEnd.Tests;

/// <summary>A first seed node that reaches no other node forms a cluster of its own.</summary>
public sealed class LoneSeedTests : IAsyncLifetime
{
    private readonly HostedOrders _orders = new();

    [UnixFact]
    [Trait("Run", "Nightly")]
    public async Task It_should_refuse_orders_so_that_the_restart_which_heals_the_cluster_loses_none()
    {
        _orders.Settings = HostedOrders.QuickDowning;
        var nodes = _orders.Add("abc");
        var seed = nodes[0];
        await _orders.StartAsync(nodes, seed);
        await _orders.HoldBillingAsync(nodes[1]);
        await _orders.OrderAsync(nodes, each: 100);
        await seed.KillAsync();
        await _orders.UntilReportsAsync(nodes[1], "downed");

        await _orders.StartAsync([seed], seed);
        await _orders.OfferAsync([seed], each: 50);
        await _orders.TerminateAsync(seed);
        await _orders.StartAsync([seed], seed: nodes[1]);
        await _orders.OrderAsync(nodes, each: 10);

        await _orders.BillAllAsync(nodes);
        Assert.Equal(50, _orders.Reported("refused").Count);
        Assert.All(_orders.Reported("refused"), refusal => Assert.Contains("it needs 2 copies (min-copies)", refusal.Text));
    }

    [UnixFact]
    public async Task If_one_copy_is_enough_it_should_accept_orders_and_name_its_last_copies()
    {
        _orders.TopicOptions = "min-copies = 1";
        var seed = _orders.Add("a")[0];
        await _orders.StartAsync([seed], seed);
        await _orders.HoldBillingAsync(seed);
        await _orders.OrderAsync([seed], each: 50);

        var status = await StatusEndingInAsync("has the last copies of 50 durable messages", _orders.AdminOf(seed));
        await _orders.TerminateAsync(seed);

        Assert.StartsWith("not every node may be stopped now: ", status[^1], StringComparison.Ordinal);
        Assert.Matches(@"\[ERROR\].*This node stops with the last copies of 50 durable messages", MixedService.LogOf(seed));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _orders.DisposeAsync().AsTask();

    /// <summary>A node counts its copies once a second, so the first status may not know the latest orders.</summary>
    private static async Task<IReadOnlyList<string>> StatusEndingInAsync(string text, string admin)
    {
        IReadOnlyList<string> status = [];
        await Poll.UntilAsync(
            async () => (status = await CommandProcess.SucceedAsync("status", admin))[^1].Contains(text),
            () => string.Join('\n', status));
        return status;
    }
}
