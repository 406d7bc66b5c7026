namespace HyperToken.EndToEnd.Tests;

/// <summary>All nodes of a cluster with a durable backlog are replaced, and the operator waits only for <c>/ready</c>.</summary>
public sealed class ClusterReplacementTests : IAsyncLifetime
{
    private readonly HostedOrders _orders = new();

    [UnixFact]
    public Task A_backlog_in_memory_should_outlast_the_replacement_of_all_nodes_at_once() => ReplaceAtOnceAsync("ab", "xy", mebibytes: 2);

    [UnixFact]
    [Trait("Run", "Nightly")]
    public Task A_backlog_of_48_MiB_in_memory_should_outlast_the_replacement_of_all_nodes_at_once() =>
        ReplaceAtOnceAsync("abc", "xyz", mebibytes: 48);

    [UnixFact]
    [Trait("Run", "Nightly")]
    public Task A_backlog_of_480_MiB_in_memory_should_outlast_the_replacement_of_all_nodes_after_their_drain()
    {
        _orders.TopicOptions = "keep-bytes = 1 GiB";
        return ReplaceAtOnceAsync("abc", "xyz", mebibytes: 480, drains: true);
    }

    [ReleasedFact]
    [Trait("Run", "Nightly")]
    public async Task A_backlog_in_log_files_should_outlast_a_rolling_update_onto_empty_disks()
    {
        var nodes = _orders.Add("abc", hasFiles: true);
        await _orders.StartAsync(nodes, seed: nodes[0], Libraries.LatestRelease);
        await _orders.HoldBillingAsync(nodes[0]);
        await _orders.OrderAsync(nodes, each: OrdersIn(mebibytes: 48) / nodes.Length);

        foreach (var (index, successor) in _orders.Add("xyz", hasFiles: true).Index())
        {
            await _orders.TerminateAsync(nodes[index]);
            nodes[index] = successor;
            await _orders.StartAsync([successor], seed: nodes[(index + 1) % nodes.Length]);
            await _orders.OrderAsync(nodes, each: 10);
        }

        await _orders.BillAllAsync(nodes);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _orders.DisposeAsync().AsTask();

    private static int OrdersIn(int mebibytes) => (mebibytes << 20) / HostedOrders.OrderLength;

    private async Task ReplaceAtOnceAsync(string blueNames, string greenNames, int mebibytes, bool drains = false)
    {
        var blue = _orders.Add(blueNames);
        await _orders.StartAsync(blue, seed: blue[0]);
        await _orders.HoldBillingAsync(blue[0]);
        await _orders.OrderAsync(blue, each: OrdersIn(mebibytes) / blue.Length);

        var green = _orders.Add(greenNames);
        await _orders.StartAsync(green, seed: blue[0]);
        if (drains)
            await Task.WhenAll(blue.Select(node => CommandProcess.SucceedAsync("drain", _orders.AdminOf(node))));

        await _orders.TerminateAsync(blue);

        await _orders.BillAllAsync(green);
    }
}
