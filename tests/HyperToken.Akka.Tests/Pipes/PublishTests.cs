using HyperToken.Overlay.Wire;
using HyperToken.Peers;

namespace HyperToken.Tests.Pipes;

/// <summary>A publisher whose receivers lag waits, and at last is told that the peer is busy.</summary>
public sealed class PublishTests : PipeTestKit
{
    private const int MaxWaiting = 5;
    private const int QueueFrames = 16;

    /// <summary>The link's writer holds one message, and a publisher may fill half of the queue.</summary>
    private const int Accepted = 1 + (QueueFrames / 2);

    /// <summary>Too long for the pipe, and too long for a pack: each message is one frame.</summary>
    private static readonly byte[] Line = new byte[10_000];

    /// <summary>With the usual time-outs, the peer would soon give up on the silent far end and publish to nobody.</summary>
    private static readonly string Limits = $$"""
        hypertoken {
          link.queue-frames = {{QueueFrames}}
          publish { max-waiting = {{MaxWaiting}}, max-wait = 1 m }
          broadcast.tree { min-timeout = 1 m, max-timeout = 1 m, unknown-timeout = 1 m }
        }

        """;

    public PublishTests()
        : base(Limits)
    {
    }

    [Fact]
    public async Task A_publisher_should_wait_then_be_refused_and_go_on_when_there_is_room()
    {
        var peer = await StartPeerAsync(0);
        var far = await IntroduceAsync(peer);
        var waiting = await FillAsync(peer);

        var busy = await Assert.ThrowsAsync<PeerBusyException>(() => peer.BroadcastAsync("line", Line).WaitAsync(WaitTimeout));
        Assert.Contains("busy", busy.Message, StringComparison.Ordinal);
        var report = await peer.InspectAsync();
        Assert.Equal(MaxWaiting, report.WaitingBroadcasts);
        Assert.Equal(0, report.Traffic.Dropped);
        Assert.Equal(Accepted, report.Counters.Published);

        for (var i = 0; i < Accepted + MaxWaiting; i++)
        {
            var header = (await far.ReadAsync<BroadcastFrame>()).Header;
            await far.WriteAsync(new AckFrame(header.Id, header.Height, 0, 1));
        }

        Assert.All(await Task.WhenAll(waiting).WaitAsync(WaitTimeout), receipt => Assert.Equal(1, receipt.SentTo));
        Assert.Equal(0, (await peer.InspectAsync()).WaitingBroadcasts);
    }

    [Fact]
    public async Task A_burst_should_not_overflow_a_short_queue()
    {
        var peer = await StartPeerAsync(0);
        await IntroduceAsync(peer);
        await peer.BroadcastAsync("line", Line).WaitAsync(WaitTimeout);
        await peer.InspectAsync();

        for (var i = 0; i < 2 * QueueFrames; i++)
            _ = peer.BroadcastAsync("line", Line);

        await AwaitAssertAsync(
            async () => Assert.InRange((await LinkToFarEndAsync(peer))!.QueuedFrames, QueueFrames / 2, QueueFrames), WaitTimeout);
        Assert.Equal(0, (await peer.InspectAsync()).Traffic.Dropped);
    }

    [Fact]
    public async Task A_waiting_publisher_should_continue_when_the_full_link_is_lost()
    {
        var peer = await StartPeerAsync(0);
        var far = await IntroduceAsync(peer);
        var waiting = await FillAsync(peer);
        far.Crash();
        await Task.WhenAll(waiting).WaitAsync(WaitTimeout);
    }

    [Fact]
    public async Task A_publisher_that_waits_too_long_should_get_a_busy_error()
    {
        var settings = PipeSettings(Limits + "hypertoken.publish.max-wait = 20 ms");
        var peer = await StartPeerAsync(0, settings: settings);
        await IntroduceAsync(peer);
        await Assert.ThrowsAsync<PeerBusyException>(async () =>
        {
            for (var i = 0; i < 1000; i++)
                await peer.BroadcastAsync("line", Line).WaitAsync(WaitTimeout);
        });
    }

    [Fact]
    public async Task A_waiting_publisher_should_fail_when_the_peer_is_killed()
    {
        var peer = await StartPeerAsync(0);
        await IntroduceAsync(peer);
        var waiting = await FillAsync(peer);
        await peer.KillAsync();
        foreach (var broadcast in waiting)
            await Assert.ThrowsAsync<PeerUnavailableException>(() => broadcast.WaitAsync(WaitTimeout));
    }

    /// <summary>Publishes until the maximum number of calls is waiting. The far end reads nothing.</summary>
    private async Task<Task<BroadcastReceipt>[]> FillAsync(HyperTokenPeer peer)
    {
        // Once the writer is stuck in the first message, nothing leaves the queue.
        await peer.BroadcastAsync("line", Line).WaitAsync(WaitTimeout);
        await AwaitAssertAsync(async () => Assert.True((await LinkToFarEndAsync(peer))!.QueuedBytes < Line.Length), WaitTimeout);
        for (var i = 1; i < Accepted; i++)
        {
            await peer.BroadcastAsync("line", Line).WaitAsync(WaitTimeout);
            await AwaitAssertAsync(async () => Assert.Equal(i, (await LinkToFarEndAsync(peer))!.QueuedBytes / Line.Length), WaitTimeout);
        }

        await AwaitAssertAsync(() => Assert.True(peer.Sender.IsBackPressured), WaitTimeout);
        var waiting = Enumerable.Range(0, MaxWaiting).Select(_ => peer.BroadcastAsync("line", Line)).ToArray();
        Assert.Equal(MaxWaiting, (await peer.InspectAsync()).WaitingBroadcasts);
        return waiting;
    }
}
