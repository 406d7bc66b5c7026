using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster;
using HyperToken.Topics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HyperToken.Clustering.Tests.Hosts;

/// <summary>The time that a stopping host gives its handlers, and its hand-over.</summary>
public sealed class DrainTests
{
    private const string OwnPhase = """
        akka.coordinated-shutdown.phases { flush.depends-on = [service-requests-done], service-stop.depends-on = [flush] }
        """;

    private readonly Jobs _jobs = new();

    [Theory]
    [InlineData(60_000, "", 50)]
    [InlineData(5_000, "", 3)]
    [InlineData(Timeout.Infinite, "", 3600)]
    [InlineData(60_000, "hypertoken.publish.leave-wait = 13 s", 40)]
    [InlineData(60_000, "hypertoken.log.drain-timeout = 3 s", 3)]
    [InlineData(5_000, "hypertoken.log.drain-timeout = 2 m", 120)]
    [InlineData(60_000, OwnPhase, 50)]
    public async Task The_time_to_drain_should_follow_the_host_unless_it_is_set(int hostMillis, string config, int seconds)
    {
        await using var host = new TestHost();
        host.AddAkka(config, akka => akka.WithHyperToken()).AddHyperToken()
            .Configure<HostOptions>(options => options.ShutdownTimeout = TimeSpan.FromMilliseconds(hostMillis));
        await host.StartAsync();
        Assert.Equal(seconds, ClusterPeer.Of(host.System).Peer.Settings.Log.DrainTimeout.TotalSeconds);
    }

    [Theory]
    [InlineData(30_000, "", 20)]
    [InlineData(Timeout.Infinite, "", 3600)]
    [InlineData(30_000, "hypertoken.log.drain-timeout = 3 s", 20)]
    [InlineData(30_000, "hypertoken.publish.leave-wait = 3 s", 3)]
    public async Task The_time_to_hand_over_should_follow_the_host_unless_leave_wait_is_set(int hostMillis, string config, int seconds)
    {
        await using var host = new TestHost();
        host.AddAkka(config).AddHyperToken()
            .Configure<HostOptions>(options => options.ShutdownTimeout = TimeSpan.FromMilliseconds(hostMillis));
        await host.StartAsync();
        Assert.Equal(seconds, ClusterPeer.Of(host.System).Peer.Stop.DrainLimit.TotalSeconds);
    }

    [Theory]
    [InlineData("default", 60, 3)]
    [InlineData("20 s", 60, 20)]
    [InlineData("20 s", 10, 8.5)]
    public async Task Without_a_host_the_time_to_drain_should_fit_into_its_phase(string setting, int phaseSeconds, double seconds)
    {
        using var system = ActorSystem.Create("plain", $"""
            akka.loglevel = OFF
            akka.coordinated-shutdown.phases.service-requests-done.timeout = {phaseSeconds} s
            hypertoken.log.drain-timeout = {setting}
            """);
        await using var peer = await system.HyperToken().StartPeerAsync();
        Assert.Equal(seconds, peer.Settings.Log.DrainTimeout.TotalSeconds);
    }

    [Fact]
    public async Task A_node_should_drain_as_soon_as_its_host_begins_to_stop_and_still_publish_and_handle()
    {
        await using var host = NewHost();
        await host.JoinAsync(seed: host);
        var node = ClusterPeer.Of(host.System);
        var handled = new TaskCompletionSource<int>();
        await node.Topics.HandleAsync<Order>("invoices", new() { Group = "books" }, (invoice, _) =>
        {
            handled.SetResult(invoice.Message.Number);
            return Task.CompletedTask;
        });

        host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        await node.Topics.PublishAsync("invoices", new Order(7));

        Assert.True(node.Peer.LifeCycle.IsDraining);
        await Assert.ThrowsAsync<PeerUnavailableException>(node.Peer.UndoDrainAsync);
        Assert.Equal(7, await handled.Task.WaitAsync(Poll.Timeout));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_jobs_of_three_nodes_should_finish_and_publish_when_the_oldest_stops()
    {
        await using TestHost oldest = NewHost(), second = NewHost(), third = NewHost();
        foreach (var host in new[] { oldest, second, third })
            await JoinGroupAsync(host, oldest);

        var (topics, invoices) = (ClusterPeer.Of(third.System).Topics, new ConcurrentQueue<int>());
        await topics.HandleAsync<Order>("invoices", new() { Name = "books" }, (invoice, _) =>
        {
            invoices.Enqueue(invoice.Message.Number);
            return Task.CompletedTask;
        });
        for (var number = 1; number <= 3; number++)
            await topics.PublishAsync("orders", new Order(number));
        await Poll.UntilAsync(() => _jobs.Begun.Count == 3, "each node runs a job");

        // The jobs last until an unrelated node has used up its 7 s, which is longer than a phase of the shutdown.
        var hurriedJobs = new Jobs();
        await using var hurried = NewHost("hypertoken.log.drain-timeout = 7 s", hurriedJobs);
        await BeginJobAloneAsync(hurried, hurriedJobs);
        var stopping = oldest.StopAsync();
        await hurried.StopAsync().WaitAsync(Poll.Timeout);
        Assert.DoesNotContain(_jobs.Begun, job => job.IsCancellationRequested);
        Assert.Equal(MemberStatus.Up, Cluster.Get(oldest.System).SelfMember.Status);

        _jobs.MayFinish.SetResult();
        await stopping.WaitAsync(Poll.Timeout);
        await topics.PublishAsync("orders", new Order(4));
        await Poll.UntilAsync(() => invoices.Count >= 4, "all orders are billed");
        Assert.Equal([1, 2, 3, 4], invoices.Order());
        Assert.Equal(4, _jobs.Begun.Count);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_downed_node_should_not_wait_for_its_jobs()
    {
        await using var host = NewHost("hypertoken.log.drain-timeout = 5 m");
        await BeginJobAloneAsync(host, _jobs);
        Cluster.Get(host.System).Down(Cluster.Get(host.System).SelfAddress);
        await host.System.WhenTerminated.WaitAsync(Poll.Timeout);
        await Poll.UntilAsync(() => _jobs.Begun.Single().IsCancellationRequested, "the job is cancelled");
    }

    private static async Task JoinGroupAsync(TestHost host, TestHost seed)
    {
        await host.JoinAsync(seed);
        await ClusterPeer.Of(host.System).Topics
            .HandleAsync<Billing, Order>("orders", new() { Group = "billing", Timeout = Timeout.InfiniteTimeSpan }, host.Services)
            .WaitAsync(Poll.Timeout);
    }

    private static async Task BeginJobAloneAsync(TestHost host, Jobs jobs)
    {
        await JoinGroupAsync(host, seed: host);
        await ClusterPeer.Of(host.System).Topics.PublishAsync("orders", new Order(0));
        await Poll.UntilAsync(() => !jobs.Begun.IsEmpty, "the job runs");
    }

    private TestHost NewHost(string config = "", Jobs? jobs = null)
    {
        var host = new TestHost();
        const string Durable = $$"""hypertoken.topics.durable = [{topic = invoices, {{ClusterNode.Anywhere}} }]""";
        host.AddAkka($"{Durable}\n{config}", akka => akka.WithHyperToken())
            .AddSingleton(jobs ?? _jobs)
            .AddScoped<ITopics>(_ => ClusterPeer.Of(host.System).Topics)
            .Configure<HostOptions>(options => options.ShutdownTimeout = TimeSpan.FromSeconds(60));
        return host;
    }

    private sealed record Order(int Number);

    private sealed class Jobs
    {
        public ConcurrentQueue<CancellationToken> Begun { get; } = [];

        public TaskCompletionSource MayFinish { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private sealed class Billing(Jobs jobs, IServiceProvider scope) : ITopicHandler<Order>
    {
        public async Task HandleAsync(Confirmable<Order> message, CancellationToken cancellationToken)
        {
            jobs.Begun.Enqueue(cancellationToken);
            await jobs.MayFinish.Task.WaitAsync(cancellationToken);
            await scope.GetRequiredService<ITopics>().PublishAsync("invoices", message.Message);
        }
    }
}
