using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.AspNetCore.SignalR.Protocol;

namespace HyperToken.SignalR.Tests;

/// <summary>The first node asks a client of its own, or of the second node.</summary>
public sealed class ResultTests(ThreeNodes cluster) : ClusterTests(cluster)
{
    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(1, false)]
    [InlineData(1, true)]
    public async Task A_caller_should_get_the_clients_result_or_its_error(int node, bool speaksMessagePack)
    {
        var visitor = await ConnectAsync(node, speaksMessagePack: speaksMessagePack);
        visitor.Connection.On("quote", (int amount) => amount > 0 ? new Quote("tea", 2 * amount) : throw new ArgumentException("None."));
        var client = Nodes[0].Clients.Client(visitor.Id);

        var quotes = await Task.WhenAll(Enumerable.Range(1, 50).Select(amount => client.InvokeAsync<Quote>("quote", amount, default)));
        Assert.Equal(Enumerable.Range(1, 50).Select(amount => new Quote("tea", 2 * amount)), quotes);
        Assert.Equal("None.", (await Assert.ThrowsAsync<HubException>(() => client.InvokeAsync<Quote>("quote", 0, default))).Message);
        var wrongType = await Assert.ThrowsAsync<HubException>(() => client.InvokeAsync<int>("quote", 1, default));
        Assert.StartsWith("Error trying to deserialize result to Int32.", wrongType.Message);
    }

    [Fact]
    public Task A_call_should_fail_if_no_node_has_its_connection() =>
        Assert.ThrowsAsync<IOException>(() => Nodes[0].Clients.Client("unknown").InvokeAsync<int>("ask", default));

    [Theory]
    [InlineData(0, typeof(IOException))]
    [InlineData(1, typeof(HubException))]
    public async Task A_call_should_fail_when_its_client_disconnects(int node, Type expected)
    {
        await using var client = await PipeClient.ConnectAsync(Nodes[node]);
        var call = Nodes[0].Clients.Client(client.Id).InvokeAsync<int>("ask", default);
        await client.ReadInvocationIdAsync();

        client.Connection.Abort();

        Assert.EndsWith("disconnected.", (await Assert.ThrowsAsync(expected, () => call.WaitAsync(Poll.Timeout))).Message);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_cancelled_call_should_fail_and_be_forgotten_on_both_nodes(int node)
    {
        await using var client = await PipeClient.ConnectAsync(Nodes[node]);
        using var cancellation = new CancellationTokenSource();
        var call = Nodes[0].Clients.Client(client.Id).InvokeAsync<int>("ask", cancellation.Token);
        var id = await client.ReadInvocationIdAsync();
        Assert.True(IsKnown());

        await cancellation.CancelAsync();

        await Assert.ThrowsAsync<HubException>(() => call.WaitAsync(Poll.Timeout));
        await Poll.UntilAsync(() => !IsKnown(), "no node knows the call");

        bool IsKnown() => Nodes.Any(each => each.Manager.TryGetReturnType(id, out _));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Only_the_client_that_was_asked_should_end_a_call(int node)
    {
        await using var client = await PipeClient.ConnectAsync(Nodes[node]);
        var call = Nodes[0].Clients.Client(client.Id).InvokeAsync<int>("ask", default);
        var (id, manager) = (await client.ReadInvocationIdAsync(), Nodes[node].Manager);

        await Assert.ThrowsAsync<InvalidOperationException>(
            () => manager.SetConnectionResultAsync("another", CompletionMessage.WithResult(id, 1)));
        await manager.SetConnectionResultAsync(client.Id, CompletionMessage.WithResult(id, 2));

        Assert.Equal(2, await call.WaitAsync(Poll.Timeout));
    }

    public sealed record Quote(string Article, int Price);
}
