using Akka.Remote.Transport;
using Microsoft.AspNetCore.SignalR;

namespace HyperToken.SignalR.Tests;

[Trait("Category", "Slow")]
public sealed class FaultTests : IAsyncLifetime
{
    /// <summary>A cluster removes a member that was downed only when it is unreachable.</summary>
    private const string Detects = "akka.cluster.failure-detector.acceptable-heartbeat-pause = 3 s";

    private static readonly string[] Numbers = [.. Enumerable.Range(0, 5000).Select(i => $"{i}")];

    private HubHost[] _nodes = [];

    private HubHost A => _nodes[0];

    private HubHost B => _nodes[1];

    [Fact]
    public async Task Clients_on_both_sides_of_a_cut_should_get_what_they_missed_once_and_in_order()
    {
        _nodes = await HubHost.StartAsync(2);
        await using var atA = await Visitor.ConnectAsync(A);
        await using var atB = await Visitor.ConnectAsync(B);
        await TestNode.ThrottleAsync(A.System, B.System, Blackhole.Instance);
        var joined = A.Groups.AddToGroupAsync(atB.Id, "later");
        await Task.WhenAll(SendNumbersAsync(A.Clients.Client(atB.Id)), SendNumbersAsync(B.Clients.AllExcept(atB.Id)));

        // Connecting waits until the other node counts as silent, so the cut lasts for seconds.
        await using var newcomer = await Visitor.ConnectAsync(A);
        Assert.False(joined.IsCompleted);
        await TestNode.ThrottleAsync(A.System, B.System, Unthrottled.Instance);

        Assert.Equal(Numbers, await atA.TakeReceivedAsync(B));
        Assert.Equal(Numbers, await atB.TakeReceivedAsync(A));
        await joined.WaitAsync(Poll.Timeout);
        await A.Clients.Group("later").SendAsync(Visitor.Say, "joined");
        Assert.Equal("joined", await atB.NextAsync());
    }

    [Fact]
    public async Task A_call_should_fail_when_the_cluster_has_removed_the_node_of_its_client()
    {
        _nodes = await HubHost.StartAsync(2, Detects);
        await using var client = await PipeClient.ConnectAsync(B);
        var call = A.Clients.Client(client.Id).InvokeAsync<int>("ask", default);
        await client.ReadInvocationIdAsync();

        await TestNode.KillAsync(B.System);
        A.Cluster.Down(B.Cluster.SelfAddress);

        var failure = await Assert.ThrowsAsync<HubException>(() => call.WaitAsync(Poll.Timeout));
        Assert.Equal("Connection disconnected.", failure.Message);
    }

    [Fact]
    public async Task A_node_that_stops_in_order_should_deliver_its_last_messages()
    {
        _nodes = await HubHost.StartAsync(2);
        await using var visitor = await Visitor.ConnectAsync(A);

        await SendNumbersAsync(B.Clients.All);
        await B.StopAsync();

        foreach (var number in Numbers)
            Assert.Equal(number, await visitor.NextAsync());
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));

    private static async Task SendNumbersAsync(IClientProxy to)
    {
        foreach (var number in Numbers)
            await to.SendAsync(Visitor.Say, number);
    }
}
