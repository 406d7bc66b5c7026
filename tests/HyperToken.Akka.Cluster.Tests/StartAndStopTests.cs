using System.Diagnostics;
using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Peers;
using HyperToken.Relay;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace HyperToken.Clustering.Tests;

/// <summary>Services that start, stop and are cut off lose nothing that they have accepted, and warn only if somebody has to act.</summary>
public sealed class StartAndStopTests
{
    private const string Hook = "akka.coordinated-shutdown.run-by-clr-shutdown-hook";
    private const string NoCluster = "akka.actor.provider = local";

    [Theory]
    [InlineData("", false)]
    [InlineData($"{Hook} = on", true)]
    public async Task A_signal_should_stop_the_actor_system_only_through_the_host_unless_the_settings_differ(string config, bool hasHook)
    {
        await using var service = Build($"{NoCluster}, {config}", akka => akka.WithHyperToken());
        Assert.Equal(hasHook, SystemOf(service).Settings.Config.GetBoolean(Hook));
    }

    [Theory]
    [InlineData("hypertoken.publish.leave-wait = 20 s", 22)]
    [InlineData("hypertoken.publish.leave-wait = 20 s, akka.coordinated-shutdown.default-phase-timeout = 30 s", 30)]
    public async Task The_shutdown_should_have_time_for_a_long_leave_wait(string config, int seconds)
    {
        await using var service = Build($"{NoCluster}, {config}", akka => akka.WithHyperToken());
        Assert.All(
            [CoordinatedShutdown.PhaseServiceStop, CoordinatedShutdown.PhaseClusterExitingDone],
            phase => Assert.Equal(seconds, CoordinatedShutdown.Get(SystemOf(service)).Timeout(phase).TotalSeconds));
    }

    [Fact]
    public async Task A_web_application_with_a_relay_should_answer_its_last_requests_before_the_peer_stops()
    {
        const string Open = "hypertoken.open = on, hypertoken.broadcast.linger = 200 ms";
        await using var service = Build(
            $"{NoCluster}, {Open}, akka.coordinated-shutdown.default-phase-timeout = 1 m", _ => { });
        using var outside = ActorSystem.Create("outside", LongTimeouts.Sockets);
        using var keys = KeyPair.Generate();
        var leaf = await outside.HyperToken().StartPeerAsync(new PeerOptions { Keys = keys });
        var heard = 0;
        await leaf.SubscribeAsync(peerEvent => heard += peerEvent is MessageReceived ? 1 : 0);
        service.UseHyperTokenRelay();
        service.MapGet("/", async () =>
        {
            // Akka.NET does this at SIGTERM, before the host hears of the signal.
            _ = CoordinatedShutdown.Get(SystemOf(service)).Run(CoordinatedShutdown.ClrExitReason.Instance);
            await Poll.UntilAsync(() => service.Lifetime.ApplicationStopping.IsCancellationRequested, "the host stops");
            var stopping = SystemOf(service).HyperToken().FindPeer()!;
            await stopping.BroadcastAsync("late", new byte[1]);
            await Poll.UntilAsync(() => heard == 1, "the leaf hears a stopping service");
            await stopping.BroadcastAsync("last", new byte[1]);
            return "published";
        });
        await service.StartAsync();
        var address = service.Urls.Single().Replace("http", "ws", StringComparison.Ordinal);
        var peer = await SystemOf(service).HyperToken().StartPeerAsync(new PeerOptions { Address = address });
        await peer.JoinAsync();
        await leaf.JoinAsync(await leaf.IntroduceAsync(address));

        using var http = new HttpClient();
        Assert.Equal("published", await http.GetStringAsync(service.Urls.Single()));
        await SystemOf(service).WhenTerminated.WaitAsync(Poll.Timeout);
        await Poll.UntilAsync(() => heard == 2, "the leaf has the last message");
    }

    [Fact]
    public async Task A_first_peer_that_has_lost_everybody_should_say_why_it_is_alone_and_stay_ready()
    {
        using var system = ActorSystem.Create("app", LongTimeouts.Queries);
        var first = await system.HyperToken().StartPeerAsync();
        var other = await system.HyperToken().StartPeerAsync();
        await first.JoinAsync();
        await other.JoinAsync(first.Contact);
        await using var keeper = await Seeds.SeedKeeper.StartAsync(first, new Seeds.SeedOptions());
        await keeper.Tried.WaitAsync(Poll.Timeout);
        Assert.Null(first.LifeCycle.Find(ConditionSource.Bootstrap)?.Text);

        await other.LeaveAsync();
        await Poll.UntilAsync(
            () => first.LifeCycle.Find(ConditionSource.Bootstrap)?.Text == "It has lost every other peer.", "it says why it is alone");
        Assert.Null(first.LifeCycle.WhyNotJoined);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_node_that_is_cut_off_should_stop_within_its_phase_and_say_that_this_cuts_its_leave_wait_short()
    {
        await using var other = await ClusterNode.StartAsync();
        await using var node = await ClusterNode.StartAsync(other, config: "hypertoken.publish.leave-wait = 1 m");
        await node.Peer.Tried.WaitAsync(Poll.Timeout);
        await node.BlackholeAsync(other);
        await node.PublishAsync("unheard");

        Cluster.Get(node.System).Down(node.Address);
        var stall = await LongestStallAsync(CoordinatedShutdown.Get(node.System).Run(CoordinatedShutdown.ClusterDowningReason.Instance));
        Cluster.Get(other.System).Down(node.Address);

        // The peer has the last second of the phase to stop in. It cannot make up for a process that stands still for much of that.
        if (stall > TimeSpan.FromMilliseconds(250) && node.Log.Warnings.Any(IsTimeout))
            return;

        Assert.DoesNotContain(node.Log.Warnings, IsTimeout);
        Assert.Contains(node.Log.Warnings, warning => warning.Contains("phases.cluster-exiting-done.timeout", StringComparison.Ordinal));

        static bool IsTimeout(string warning) => warning.Contains("[cluster-exiting-done] timed out", StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_first_node_with_HyperToken_should_be_healthy_and_warn_of_no_member_that_has_none_or_leaves()
    {
        using var older = ActorSystem.Create("shop", ClusterNode.Config);
        var seed = Cluster.Get(older).SelfAddress;
        await Cluster.Get(older).JoinAsync(seed);
        await using var service = Build(RecordedLog.Config, akka => akka.WithHyperToken());
        var log = RecordedLog.Start(SystemOf(service));
        await Cluster.Get(SystemOf(service)).JoinAsync(seed);
        await service.StartAsync();
        await ClusterPeer.Of(SystemOf(service)).Tried.WaitAsync(Poll.Timeout);
        Assert.Equal(HealthStatus.Healthy, (await service.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status);

        await using (await ClusterPeer.StartAsync(older))
            await log.WaitForTextAsync("has joined its network");

        await log.WaitForTextAsync("has lost every other peer");
        Assert.DoesNotContain(log.Warnings, warning => warning.StartsWith("Peer ", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_node_that_the_members_refuse_should_warn_and_not_be_ready()
    {
        await using var other = await ClusterNode.StartAsync();
        await using var node = await ClusterNode.StartAsync(other, config: "hypertoken.network-secret = a-secret-of-its-own");
        await node.Log.WaitForTextAsync("cannot use a bootstrap peer");
        Assert.NotNull(node.Peer.Peer.LifeCycle.WhyNotJoined);
    }

    [Fact]
    public async Task Messages_published_before_the_join_should_wait_and_arrive_in_order()
    {
        await using var other = await ClusterNode.StartAsync();
        using var system = ActorSystem.Create("shop", ClusterNode.Config);
        var node = await ClusterPeer.StartAsync(system);
        Task[] early = [node.Topics.PublishAsync("topic", "first"), node.Topics.PublishAsync("topic", "second")];
        await node.Peer.InspectAsync();
        Assert.DoesNotContain(early, publishing => publishing.IsCompleted);

        await Cluster.Get(system).JoinAsync(other.Address);
        await node.Topics.PublishAsync("topic", "third");
        await Poll.UntilAsync(() => other.Received.Contains("third"), "the last one arrives");
        Assert.Equal(["first", "second", "third"], other.Received);
        await system.Terminate();
    }

    [Fact]
    public async Task A_node_whose_seed_nodes_have_another_protocol_should_be_told_the_right_one()
    {
        using var system = ActorSystem.Create(
            "shop", $"{ClusterNode.Config}\nakka.cluster.seed-nodes = [\"akka.ssl.tcp://shop@127.0.0.1:1\"]");
        var wrong = await Assert.ThrowsAsync<Seeds.SeedException>(() => new ClusterMembers(system).FindAsync(default));
        Assert.Contains("must begin with akka.trttl.tcp://", wrong.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_first_peer_that_nobody_can_dial_should_get_an_answer_and_be_told_what_it_lacks()
    {
        using var system = ActorSystem.Create("app", $"{RecordedLog.Config}\nhypertoken.ask-timeout = 20 s");
        using var keys = KeyPair.Generate();
        var log = RecordedLog.Start(system);
        var peer = await system.HyperToken().StartPeerAsync(new PeerOptions { Keys = keys });
        Assert.Equal(0, (await peer.JoinAsync()).Contacts);
        await log.WaitForTextAsync("PeerOptions.Address");
    }

    /// <summary>Waits for a task, and returns the longest interval between two polls of it.</summary>
    private static async Task<TimeSpan> LongestStallAsync(Task running)
    {
        var clock = Stopwatch.StartNew();
        List<TimeSpan> looks = [TimeSpan.Zero];
        await Poll.UntilAsync(
            () =>
            {
                looks.Add(clock.Elapsed);
                return running.IsCompleted;
            },
            "the task ends");
        await running;
        return looks.Zip(looks.Skip(1), (earlier, later) => later - earlier).Max();
    }

    private static ActorSystem SystemOf(WebApplication service) => service.Services.GetRequiredService<ActorSystem>();

    private static WebApplication Build(string config, Action<AkkaConfigurationBuilder> configure)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddRouting().AddHealthChecks();
        builder.Services.AddAkka("shop", akka => configure(akka.AddHocon($"{ClusterNode.Config}\n{config}", HoconAddMode.Prepend)));
        return builder.Build();
    }
}
