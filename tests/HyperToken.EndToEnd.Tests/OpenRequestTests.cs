extern alias specs;

using System.Text.Json;
using specs::HyperToken.MultiNode.Service;

namespace HyperToken.EndToEnd.Tests;

/// <summary>README's service gets SIGTERM while a request is open, for which its web server waits until the process is killed.</summary>
public sealed class OpenRequestTests : IAsyncLifetime
{
    private readonly HostedOrders _orders = new() { TopicOptions = "replicas = 1, copies = 1", Settings = HostedOrders.QuickDowning };
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Poll.Timeout };

    [UnixFact]
    public async Task The_last_copies_should_be_handed_over_while_the_request_runs()
    {
        var nodes = _orders.Add("abc");
        await _orders.StartAsync(nodes, seed: nodes[0]);
        await _orders.HoldBillingAsync(nodes[0]);
        await _orders.OrderAsync(nodes, each: 300);
        var replica = await FindReplicaAsync(nodes);
        var others = Array.FindAll(nodes, node => node != replica);
        var request = (await _http.GetStreamAsync(_orders.EventsOf(replica))).CopyToAsync(Stream.Null);

        replica.MayEnd = true;
        await replica.SignalAsync("TERM");
        await Poll.UntilAsync(async () => request.IsCompleted || await SeesDrainedNodeAsync(others[0]), () => MixedService.LogOf(replica));
        Assert.False(request.IsCompleted, "The web server has used up the time to stop, and the node is not drained.");
        await _orders.OrderAsync([replica], each: 10);
        await replica.KillAsync();

        await _orders.BillAllAsync(others);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync()
    {
        _http.Dispose();
        return _orders.DisposeAsync().AsTask();
    }

    private static bool HasLastCopies(JsonElement lifeCycle) => lifeCycle.GetProperty("kept").EnumerateArray()
        .Any(kept => kept.GetProperty("kind").GetString() == "durableMessages" && kept.GetProperty("lastCopies").GetInt64() > 0);

    private async Task<ServiceNode> FindReplicaAsync(ServiceNode[] nodes)
    {
        var index = -1;
        await Poll.UntilAsync(
            async () =>
            {
                index = Array.FindIndex(await Task.WhenAll(nodes.Select(node => LifeCycleAsync(_orders.AdminOf(node)))), HasLastCopies);
                return index >= 0;
            },
            () => "no node has last copies");
        return nodes[index];
    }

    /// <summary>The stopping node has closed its own admin endpoint. Another refuses frequent requests, which then count as a no.</summary>
    private async Task<bool> SeesDrainedNodeAsync(ServiceNode asked)
    {
        using var response = await _http.GetAsync($"http://{_orders.AdminOf(asked)}/admin/network");
        return (await response.Content.ReadAsStringAsync()).Contains("\"drained\"", StringComparison.Ordinal);
    }

    private Task<JsonElement> LifeCycleAsync(string admin) => _http.GetFromJsonAsync<JsonElement>($"http://{admin}/admin/lifecycle");
}
