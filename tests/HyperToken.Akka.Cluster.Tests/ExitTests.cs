using Akka;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Tools.PublishSubscribe;

namespace HyperToken.Clustering.Tests;

/// <summary>Shards and singletons hand over late in a shutdown, so a member's peer works until the member has exited.</summary>
[Trait("Category", "Slow")]
public sealed class ExitTests
{
    private static readonly string[] Phases =
    [
        CoordinatedShutdown.PhaseBeforeServiceUnbind,
        CoordinatedShutdown.PhaseServiceUnbind,
        CoordinatedShutdown.PhaseServiceRequestsDone,
        CoordinatedShutdown.PhaseServiceStop,
        CoordinatedShutdown.PhaseBeforeClusterShutdown,
        CoordinatedShutdown.PhaseClusterShardingShutdownRegion,
        CoordinatedShutdown.PhaseClusterLeave,
        CoordinatedShutdown.PhaseClusterExiting,
    ];

    [Theory]
    [InlineData(false, "")]
    [InlineData(true, "")]
    [InlineData(true, ClusterNode.Direct)]
    public async Task Messages_published_in_each_shutdown_phase_should_arrive(bool usesMediator, string settings)
    {
        // So many that the last ones are still on their way when the cluster removes the node.
        const int perPhase = 3000;
        var config = $"{settings}\nakka.cluster.leader-actions-interval = 10 ms";
        await using var staying = await ClusterNode.StartAsync(config: config);
        await using var leaving = await ClusterNode.StartAsync(staying, config: config);
        await ClusterNode.UntilLinkedAsync([staying, leaving]);
        var (shutdown, mediator) = (CoordinatedShutdown.Get(leaving.System), HyperTokenPubSub.Get(leaving.System).Mediator);
        foreach (var phase in Phases)
        {
            shutdown.AddTask(phase, "publish", async () =>
            {
                if (phase == CoordinatedShutdown.PhaseClusterExiting)
                    await Poll.UntilAsync(() => Cluster.Get(leaving.System).SelfMember.Status == MemberStatus.Exiting, "it exits");

                for (var i = 0; i < perPhase; i++)
                {
                    if (usesMediator)
                        mediator.Tell(new Publish("topic", $"{phase} {i}"));
                    else
                        await leaving.PublishAsync($"{phase} {i}");
                }

                return Done.Instance;
            });
        }

        await shutdown.Run(CoordinatedShutdown.ClrExitReason.Instance).WaitAsync(Poll.Timeout);

        await Poll.UntilAsync(() => staying.Received.Count >= Phases.Length * perPhase, "everything has arrived");
        Assert.Equal(
            Phases.SelectMany(phase => Enumerable.Range(0, perPhase).Select(i => $"{phase} {i}")), staying.Received.Cast<string>());
        Assert.DoesNotContain(leaving.Log.Warnings, warning => warning.Contains("timed out", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_mediator_should_stop_with_its_peer_and_fail_what_waits_for_a_subscriber()
    {
        await using var node = await ClusterNode.StartAsync();
        var mediator = HyperTokenPubSub.Get(node.System).Mediator;
        var waiting = mediator.Ask<PublishFailed>(new PublishWithAck("nobody's", "lost", Poll.Timeout), Poll.Timeout);
        await mediator.Ask(GetTopics.Instance, Poll.Timeout);

        await node.Peer.DisposeAsync();

        Assert.Equal(PublishFailReason.MediatorShuttingDown, (await waiting).Reason);
        await mediator.WatchAsync().WaitAsync(Poll.Timeout);
    }

    [Fact]
    public async Task A_node_should_leave_in_the_earlier_phase_if_only_that_phase_covers_its_leave_wait()
    {
        await using var other = await ClusterNode.StartAsync();
        await using var node = await ClusterNode.StartAsync(
            other, config: "hypertoken.publish.leave-wait = 20 s, akka.coordinated-shutdown.phases.service-stop.timeout = 22 s");
        await ClusterNode.UntilLinkedAsync([other, node]);
        var (shutdown, hasLeft) = (CoordinatedShutdown.Get(node.System), false);
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeClusterShutdown, "look", () =>
        {
            hasLeft = node.Peer.Peer.Stop.IsRequested;
            return Task.FromResult(Done.Instance);
        });

        await node.Log.WaitForTextAsync("Set akka.coordinated-shutdown.phases.cluster-exiting-done.timeout to 22 s");
        await shutdown.Run(CoordinatedShutdown.ClrExitReason.Instance).WaitAsync(Poll.Timeout);

        Assert.True(hasLeft);
    }
}
