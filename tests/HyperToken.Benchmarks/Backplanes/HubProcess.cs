using System.Collections.Concurrent;
using HyperToken.Benchmarks.Publishing;
using HyperToken.SignalR;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace HyperToken.Benchmarks.Backplanes;

/// <summary>A web server with one hub, and one client with a WebSocket to it. That client is in the groups of the other nodes.</summary>
internal sealed class HubProcess(string[] args) : BackplaneProcess(args)
{
    private readonly ConcurrentQueue<(int Sender, int Number)> _receivedInCut = new();
    private IClientProxy _group = null!;
    private int _failedCalls;

    protected override async Task<IHost> StartAsync(string? redis, Action<IServiceCollection> addNode)
    {
        var builder = WebApplication.CreateSlimBuilder(["--urls=http://127.0.0.1:0"]);
        builder.Logging.ClearProviders();
        if (redis is null)
            addNode(builder.Services.AddSignalR().AddHyperToken().Services);
        else
            builder.Services.AddSignalR().AddStackExchangeRedis(options => options.Configuration = RedisServer.ClientOptions(redis));

        var app = builder.Build();
        app.MapHub<GroupHub>("/hub");
        await app.StartAsync();
        _group = app.Services.GetRequiredService<IHubContext<GroupHub>>().Clients.Group(Inbox.TopicOf(Node));

        var client = new HubConnectionBuilder().WithUrl($"{app.Urls.Single()}/hub").Build();
        client.On<int, byte[]>("message", (sender, message) => Inboxes[sender].OnReceived(message));
        client.On<int, int>("in-cut", (sender, number) => _receivedInCut.Enqueue((sender, number)));
        await client.StartAsync();
        foreach (var other in Others)
            await client.InvokeAsync(nameof(GroupHub.Join), Inbox.TopicOf(other));

        return app;
    }

    protected override ValueTask SendAsync(object message) => new(_group.SendAsync("message", Node, message));

    /// <summary>Does not await the call, because a call to Redis blocks for seconds during the partition.</summary>
    protected override Task SendInCutAsync(int number)
    {
        _ = _group.SendAsync("in-cut", Node, number)
            .ContinueWith(call => call.Exception is null ? 0 : Interlocked.Increment(ref _failedCalls), TaskScheduler.Default);
        return Task.CompletedTask;
    }

    protected override int[] CountAfterCut()
    {
        var received = _receivedInCut.ToArray();
        var distinct = received.Distinct().Count();
        return [(Others.Count() * CutMessages) - distinct, received.Length - distinct, _failedCalls];
    }

    private sealed class GroupHub : Hub
    {
        public Task Join(string group) => Groups.AddToGroupAsync(Context.ConnectionId, group);
    }
}
