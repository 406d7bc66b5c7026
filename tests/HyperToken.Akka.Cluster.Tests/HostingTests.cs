using System.Net;
using System.Net.WebSockets;
using System.Text;
using Akka.Actor;
using Akka.Hosting;
using HyperToken.Overlay.Identity;
using HyperToken.Relay;
using HyperToken.Seeds;
using HyperToken.Topics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace HyperToken.Clustering.Tests;

/// <summary>A web service whose actor system Akka.Hosting starts.</summary>
public sealed class HostingTests : IAsyncLifetime
{
    private const string Secret = "hypertoken.network-secret = the-secret-of-the-shop";
    private const string Token = "the-token-of-the-browsers";
    private readonly List<WebApplication> _services = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var service in _services)
            await service.StopAsync();
    }

    [Fact]
    public async Task Browsers_and_peers_outside_the_cluster_should_reach_its_members_through_the_web_service()
    {
        var url = await StartServiceAsync();
        await JoinOwnClusterAsync();
        using var stranger = new ClientWebSocket();
        await Assert.ThrowsAsync<WebSocketException>(() => stranger.ConnectAsync(new Uri($"{url}/relay"), default));
        using var browser = new ClientWebSocket();
        await browser.ConnectAsync(new Uri($"{url}/relay?token={Token}"), default);
        Assert.Contains("welcome", await HearAsync(browser), StringComparison.Ordinal);
        await ClusterPeer.Of(System).Peer.BroadcastAsync("news", "open"u8.ToArray());
        Assert.Contains("""{"type":"news","payload":"open",""", await HearAsync(browser), StringComparison.Ordinal);

        using var outside = ActorSystem.Create(
            "outside", $"akka {{ loglevel = OFF, stdout-loglevel = OFF }}\n{Secret}\n{LongTimeouts.Sockets}");
        using var keys = KeyPair.Generate();
        var edge = await outside.HyperToken().StartPeerAsync(new PeerOptions { Keys = keys });
        await edge.JoinAsync(await edge.IntroduceAsync(url));
        var reach = await (await HyperTokenTopics.StartAsync(edge)).PublishAcknowledgedAsync(
            "topic", new Order(1), TimeSpan.FromSeconds(20));
        Assert.Equal(1, reach.Reached);
    }

    [Fact]
    public async Task A_service_should_be_ready_once_its_node_is_in_the_cluster()
    {
        var url = await StartServiceAsync();
        using var http = new HttpClient { BaseAddress = new Uri(url.Replace("ws:", "http:", StringComparison.Ordinal)) };
        var early = await http.GetAsync("/ready");
        Assert.Equal(
            (HttpStatusCode.ServiceUnavailable, "This node has not joined its cluster."),
            (early.StatusCode, await early.Content.ReadAsStringAsync()));
        await JoinOwnClusterAsync();
        await Poll.UntilAsync(async () => (await http.GetAsync("/ready")).IsSuccessStatusCode, "it is ready");
        Assert.Equal(ClusterPeer.Of(System).Peer.Actor, ActorRegistry.For(System).Get<HyperTokenPeer>());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_node_that_does_not_get_into_its_cluster_should_say_so()
    {
        await StartServiceAsync();
        Assert.Contains(
            "shop has not joined its cluster",
            (await Assert.ThrowsAsync<SeedException>(() => new ClusterMembers(System).FindAsync(default))).Message);
    }

    private ActorSystem System => _services[^1].Services.GetRequiredService<ActorSystem>();

    private Task JoinOwnClusterAsync()
    {
        var cluster = Akka.Cluster.Cluster.Get(System);
        return cluster.JoinAsync(cluster.SelfAddress);
    }

    private static async Task<string> HearAsync(ClientWebSocket browser)
    {
        var message = new byte[1000];
        return Encoding.UTF8.GetString(message, 0, (await browser.ReceiveAsync(message, default)).Count);
    }

    private async Task<string> StartServiceAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddRouting().AddHealthChecks();
        builder.Services.AddAkka("shop", akka => akka
            .AddHocon(
                $"{Secret}\nhypertoken {{ strategy = hybrid, supernode.permanent = on, relay.client-token = {Token} "
                + $"}}\n{ClusterNode.Config}",
                HoconAddMode.Prepend)
            .WithHyperToken()
            .WithActors((system, _) => ClusterPeer.Of(system).Topics.Subscribe("topic", system.DeadLetters)));
        var service = builder.Build();
        service.UseHyperTokenRelay();
        service.MapHealthChecks("/ready", new HealthCheckOptions
        {
            Predicate = check => check.Tags.Contains("hypertoken"),
            ResponseWriter = (context, report) => context.Response.WriteAsync(report.Entries["hypertoken"].Description ?? ""),
        });
        _services.Add(service);
        await service.StartAsync();
        return service.Urls.Single().Replace("http:", "ws:", StringComparison.Ordinal);
    }

    private sealed record Order(int Number);
}
