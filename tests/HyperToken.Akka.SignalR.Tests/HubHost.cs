using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using HyperToken.Clustering;
using HyperToken.Topics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace HyperToken.SignalR.Tests;

internal sealed class TestHub : Hub
{
    /// <summary>A hub takes calls only after the backplane has registered the connection.</summary>
    public string Ready() => Context.ConnectionId;
}

internal sealed class OtherHub : Hub;

/// <summary>A web server with a node and a hub that speaks JSON and MessagePack.</summary>
internal sealed class HubHost : IAsyncDisposable, ILoggerProvider, ILogger, IUserIdProvider
{
    private readonly WebApplication _app;

    private HubHost(string config)
    {
        var builder = WebApplication.CreateSlimBuilder(["--urls=http://127.0.0.1:0"]);
        builder.Logging.ClearProviders().AddProvider(this);
        builder.Services.AddSingleton<IUserIdProvider>(this);
        builder.Services.AddSignalR(hubs => (hubs.HandshakeTimeout, hubs.ClientTimeoutInterval) = (Poll.Timeout, Poll.Timeout))
            .AddHyperToken().AddMessagePackProtocol();
        builder.Services.AddAkka("shop", akka => akka.AddHocon($"{TestNode.Config}\n{config}", HoconAddMode.Prepend)).AddHyperToken();
        _app = builder.Build();
        _app.MapHub<TestHub>("/hub", http => (http.TransportSendTimeout, http.WebSockets.CloseTimeout) = (Poll.Timeout, Poll.Timeout));
    }

    /// <summary>The backplane's warnings.</summary>
    public ConcurrentQueue<string> Warnings { get; } = new();

    public IServiceProvider Services => _app.Services;

    public string Url => $"{_app.Urls.Single()}/hub";

    public IHubClients Clients => Services.GetRequiredService<IHubContext<TestHub>>().Clients;

    public IGroupManager Groups => Services.GetRequiredService<IHubContext<TestHub>>().Groups;

    public HubLifetimeManager<TestHub> Manager => Services.GetRequiredService<HubLifetimeManager<TestHub>>();

    public ActorSystem System => Services.GetRequiredService<ActorSystem>();

    public Cluster Cluster => Cluster.Get(System);

    private ITopics Topics => Services.GetRequiredService<ITopics>();

    /// <summary>Starts a cluster, and waits until each node has heard of all others.</summary>
    public static async Task<HubHost[]> StartAsync(int count, string config = "")
    {
        HubHost[] hosts = [.. Enumerable.Range(0, count).Select(_ => new HubHost(config))];
        foreach (var host in hosts)
        {
            await Task.Run(() => host._app.StartAsync()).WaitAsync(Poll.Timeout);
            await host.Cluster.JoinAsync(hosts[0].Cluster.SelfAddress).WaitAsync(Poll.Timeout);
            await host.Topics.SubscribeAsync("nodes", host.System.ActorOf(Props.Empty));
        }

        foreach (var host in hosts)
            await Poll.UntilAsync(async () => (await host.Topics.SubscribersAsync("nodes")).Count == count, "all nodes are known");

        return hosts;
    }

    /// <summary>Sends an object to a target as the backplane does. Returns whether any other node gets it.</summary>
    public Task<bool> SendRawAsync(string target, object message) =>
        Topics.SendToAllAsync($"hypertoken.signalr/{typeof(TestHub)}/{target}", message, new SendOptions { SkipsThisNode = true });

    public Task<bool> SendsElsewhereAsync(string target) => SendRawAsync(target, new Envelope(EnvelopeKind.Probe, target).ToBytes());

    public Task UntilWarnedAsync(string text) =>
        Poll.UntilAsync(() => Warnings.Any(each => each.Contains(text, StringComparison.Ordinal)), $"the log says '{text}'");

    public Task StopAsync() => _app.StopAsync();

    public async ValueTask DisposeAsync()
    {
        await TestNode.KillAsync(System);
        await _app.DisposeAsync();
    }

    string? IUserIdProvider.GetUserId(HubConnectionContext connection) => connection.GetHttpContext()?.Request.Query["user"];

    ILogger ILoggerProvider.CreateLogger(string categoryName) => categoryName == typeof(HubNode).FullName ? this : NullLogger.Instance;

    void ILogger.Log<T>(LogLevel logLevel, EventId eventId, T state, Exception? exception, Func<T, Exception?, string> formatter) =>
        Warnings.Enqueue($"{formatter(state, exception)} {exception?.Message}");

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    IDisposable? ILogger.BeginScope<T>(T state) => null;

    void IDisposable.Dispose()
    {
    }
}
