using Akka.Actor;

namespace HyperToken.Relay.Tests.Overlay;

/// <summary>A leaf or its supernode broadcasts a megabyte over a connection that has stalled, and stops.</summary>
[Trait("Category", "Slow")]
public sealed class LastMessageTests : IAsyncLifetime
{
    private const string Hybrid = "hypertoken { strategy = hybrid, supernode.heartbeat-interval = 10 m, link.close-timeout = 1 s }\n";

    private static readonly string Megabyte = new('x', 1_000_000);

    private NetworkPeer _supernode = null!;
    private NetworkPeer _leaf = null!;
    private Wire _wire = null!;

    [Fact]
    public async Task A_leaf_should_wait_for_a_long_message_beyond_the_usual_time()
    {
        var leaf = await PublishAsync(isLeaf: true);
        var log = RecordedLog.Start(leaf.System);
        var leaving = leaf.Peer.LeaveAsync();
        await log.WaitForTextAsync("sends its last messages before it leaves");

        _wire.Resume();
        await leaving;

        await Poll.UntilAsync(() => _supernode.Received.Contains(Megabyte), "the message has arrived");
        Assert.DoesNotContain(log.Warnings, warning => warning.Contains("leaves although", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true, "", "leaves although 1 of its messages were not sent", "no more progress")]
    [InlineData(false, "", "of its messages have not reached 1 of its neighbours", "no more progress")]
    [InlineData(true, "hypertoken.publish.leave-wait = 1 s", "leaves although 1 of its messages were not sent", "s is over")]
    public async Task A_peer_that_leaves_should_say_what_it_could_not_send(bool isLeaf, string config, string what, string why)
    {
        var publisher = await PublishAsync(isLeaf, config);
        var log = RecordedLog.Start(publisher.System);

        await publisher.Peer.LeaveAsync();

        await log.WaitForTextAsync(what);
        Assert.Contains(log.Warnings, warning => warning.Contains(why, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_peer_that_is_disposed_should_first_send_its_backlog()
    {
        var film = new string('y', 10_000_000);
        var publisher = await PublishAsync(isLeaf: true);
        await publisher.BroadcastAsync(film);

        var disposing = publisher.Peer.DisposeAsync();
        _wire.Resume();
        await disposing;

        await Poll.UntilAsync(() => _supernode.Received.Contains(film), "the message has arrived");
    }

    [Theory]
    [InlineData(true, "has stopped without leaving, and 1 of its messages were not sent")]
    [InlineData(false, "of its messages have not reached 1 of its neighbours")]
    public async Task A_peer_that_is_disposed_should_say_what_it_could_not_send(bool isLeaf, string what)
    {
        var publisher = await PublishAsync(isLeaf);
        var log = RecordedLog.Start(publisher.System);

        await publisher.Peer.DisposeAsync();

        await log.WaitForTextAsync(what);
    }

    [Fact]
    public async Task A_shutdown_should_wait_for_a_backlog_as_long_as_its_phase_for_draining_allows()
    {
        // The phase in which the peer leaves is too short for anything.
        var publisher = await PublishAsync(
            isLeaf: true, "akka.coordinated-shutdown.phases { service-requests-done.timeout = 1 m, service-stop.timeout = 10 ms }");
        var isDrained = false;
        var shutdown = CoordinatedShutdown.Get(publisher.System);
        shutdown.AddTask(CoordinatedShutdown.PhaseServiceStop, "look", () =>
        {
            isDrained = _wire.ToListener.Sum(bytes => bytes.Length) > Megabyte.Length;
            return Task.FromResult(Akka.Done.Instance);
        });

        // A count of receivers that times out shows that the shutdown has had time to go on.
        var stopping = shutdown.Run(CoordinatedShutdown.ClrExitReason.Instance);
        await Task.WhenAny(stopping, publisher.Peer.BroadcastAcknowledgedAsync("text", new byte[1], TimeSpan.FromSeconds(1)));
        _wire.Resume();
        await stopping;

        Assert.True(isDrained);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _wire.DisposeAsync();
        await _leaf.DisposeAsync();
        await _supernode.DisposeAsync();
    }

    private async Task<NetworkPeer> PublishAsync(bool isLeaf, string config = "")
    {
        config = $"{Hybrid}{RecordedLog.Config}\n{config}\n";
        _supernode = await NetworkPeer.StartAsync(config + "hypertoken.supernode.permanent = on");
        _leaf = await NetworkPeer.StartAsync(config);
        _wire = new Wire(_supernode.Listener.Endpoint);
        await _supernode.Peer.JoinAsync([]);
        await _leaf.Peer.JoinAsync(await _leaf.Peer.IntroduceAsync(_wire.Address));
        await Poll.UntilAsync(
            async () => (await _supernode.Peer.InspectAsync()).Role?.Snapshot.PrimaryLeaves.Count == 1, "the leaf is attached");

        _wire.Stall();
        var publisher = isLeaf ? _leaf : _supernode;
        await publisher.BroadcastAsync(Megabyte);
        return publisher;
    }
}
