using HyperToken.Operations;
using HyperToken.Peers;

namespace HyperToken.Relay.Tests.Overlay;

/// <summary>A supernode forwards to leaves whose connections have stalled.</summary>
[Trait("Category", "Slow")]
public sealed class FullLineTests
{
    private const string Hybrid = "hypertoken { strategy = hybrid, supernode.heartbeat-interval = 10 m, link.keep-alive = 10 m }\n";
    private const string Supernode = Hybrid + "hypertoken.supernode.permanent = on\n";

    [Fact]
    public async Task A_backlog_that_fits_into_the_socket_buffers_should_be_named_by_a_warning_and_the_status()
    {
        await using var supernode = await NetworkPeer.StartAsync(Supernode + RecordedLog.Config);
        await using var leaf = await NetworkPeer.StartAsync(Hybrid);
        await using var wire = new Wire(supernode.Listener.Endpoint);
        var log = RecordedLog.Start(supernode.System);
        await supernode.Peer.JoinAsync([]);
        await AttachAsync(leaf, wire.Address, supernode);

        wire.Stall();
        for (var i = 0; i < 4; i++)
            await supernode.BroadcastAsync(new string('x', 16_000));

        await log.WaitForTextAsync("This peer's line is full");
        Assert.Contains("This peer's line is full", await TroublesOfAsync(supernode), StringComparison.Ordinal);
        wire.Resume();
        await Poll.UntilAsync(() => leaf.Received.Count == 4, "all messages have arrived");
    }

    [Fact]
    public async Task One_slow_leaf_should_not_stop_a_publisher_and_both_ends_should_report_the_loss()
    {
        const string Forgetful = "hypertoken { broadcast.repair.max-messages = 1, link.queue = 256 KiB }\n";
        await using var supernode = await NetworkPeer.StartAsync(Supernode + Forgetful + RecordedLog.Config);
        await using var publisher = await NetworkPeer.StartAsync(Hybrid + "hypertoken.broadcast.repair.max-messages = 1");
        await using var slow = await NetworkPeer.StartAsync(Hybrid + "hypertoken.broadcast.repair.window = 2 s\n" + RecordedLog.Config);
        await using var wire = new Wire(supernode.Listener.Endpoint);
        var (log, slowLog) = (RecordedLog.Start(supernode.System), RecordedLog.Start(slow.System));
        var (sent, missed) = (0, 0L);
        await slow.Peer.SubscribeAsync(each => Interlocked.Add(ref missed, (each as MessagesMissed)?.Count ?? 0));
        await supernode.Peer.JoinAsync([]);
        await AttachAsync(publisher, supernode.Address, supernode);
        await AttachAsync(slow, wire.Address, supernode);

        // A peer sees a gap only behind a message that it has received: earlier ones may predate its start.
        await publisher.BroadcastAsync($"{sent++}");
        await Poll.UntilAsync(() => slow.Received.Count == 1, "the first message has arrived");

        wire.Stall();
        for (var warned = log.WaitForTextAsync("is too slow, and drops broadcasts"); !warned.IsCompleted; sent++)
            await publisher.BroadcastAsync($"{sent,30000}");

        Assert.Contains(log.Warnings, warning => warning.Contains($"{slow.Peer.Contact} is too slow", StringComparison.Ordinal));
        wire.Resume();
        await slowLog.WaitForTextAsync("has missed");
        await Poll.UntilAsync(() => slow.Received.Count + Interlocked.Read(ref missed) >= sent, "each message is delivered or reported");
        Assert.Distinct(slow.Received);
        Assert.InRange(Interlocked.Read(ref missed), 1, sent - 1);
        Assert.Contains($"of {publisher.Peer.Contact.Id.ShortId}", await TroublesOfAsync(slow), StringComparison.Ordinal);
    }

    private static async Task AttachAsync(NetworkPeer leaf, string address, NetworkPeer supernode)
    {
        await leaf.Peer.JoinAsync(await leaf.Peer.IntroduceAsync(address));
        await Poll.UntilAsync(
            async () => (await supernode.Peer.InspectAsync()).Role?.Snapshot.PrimaryLeaves.Any(
                each => each.Id == leaf.Peer.Contact.Id) == true,
            "the leaf is attached");
    }

    private static async Task<string> TroublesOfAsync(NetworkPeer node) =>
        string.Join('\n', new EnvironmentHealth(node.Peer, await node.Peer.InspectAsync()).Problems());
}
