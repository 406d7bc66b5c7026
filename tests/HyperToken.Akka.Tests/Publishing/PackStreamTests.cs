using Akka.Actor;
using Akka.Streams;
using Akka.Streams.Dsl;
using Akka.Streams.TestKit;
using HyperToken.Overlay.Broadcast.Packs;
using HyperToken.Topics;
using HyperToken.Transport;

namespace HyperToken.Tests.Publishing;

/// <summary>A peer with one link. The naive plan needs no acknowledgements, so that link alone decides on demand.</summary>
public sealed class PackStreamTests()
    : LiveTestKit("hypertoken { strategy = naive, publish { max-waiting = 100, max-wait = 1 m, leave-wait = 1 m } }")
{
    private readonly FakeLink _link = new(0);

    [Fact]
    public async Task Queued_messages_should_be_sent_in_packs_on_demand_and_the_excess_rejected()
    {
        var peer = await StartWithFullLinkAsync();
        var calls = Enumerable.Range(0, 101).Select(_ => peer.BroadcastAsync("line", default)).ToArray();
        await Assert.ThrowsAsync<PeerBusyException>(() => calls[^1].WaitAsync(WaitTimeout));
        Assert.Equal(100, (await peer.InspectAsync()).WaitingBroadcasts);

        _link.IsFull = false;
        var receipts = await Task.WhenAll(calls[..^1]).WaitAsync(WaitTimeout);

        await AwaitAssertAsync(() => Assert.Equal([1, 64, 36], _link.Packs), WaitTimeout);
        Assert.Equal(100, receipts.Where(receipt => receipt.SentTo == 1).Distinct().Count());
    }

    [Fact]
    public async Task A_topics_sink_should_take_no_more_than_a_pack_while_the_links_are_full()
    {
        var peer = await StartWithFullLinkAsync();
        var topics = await HyperTokenTopics.StartAsync(peer);
        var taken = Source.From(Enumerable.Range(0, 10_000))
            .AlsoToMaterialized(topics.AsSink<int>("numbers"), Keep.None)
            .RunWith(this.SinkProbe<int>(), Sys.Materializer());
        taken.Request(10_000).ExpectNextN(Enumerable.Range(0, Pack.MaxMessages));

        await AwaitAssertAsync(async () => Assert.Equal(Pack.MaxMessages, (await peer.InspectAsync()).WaitingBroadcasts), WaitTimeout);
        await taken.ExpectNoMsgAsync(TimeSpan.FromMilliseconds(100));
        Assert.Equal(1, (await peer.InspectAsync()).Counters.Published);

        _link.IsFull = false;
        Assert.Equal(Pack.MaxMessages, await taken.ExpectNextAsync());
    }

    [Fact]
    public async Task A_stream_that_fails_should_log_why_and_start_again()
    {
        var peer = await StartWithFullLinkAsync();
        (_link.Fault, _link.IsFull) = (new IOException("broken"), false);
        await EventFilter.Exception<IOException>(contains: "broken").ExpectAsync(2, () => peer.BroadcastAsync("line", default));

        _link.Fault = null;
        await peer.BroadcastAsync("line", default).WaitAsync(WaitTimeout);
        await AwaitAssertAsync(() => Assert.Equal([1, 1], _link.Packs), WaitTimeout);
    }

    [Fact]
    public async Task A_peer_that_leaves_should_first_send_what_waits()
    {
        var peer = await StartWithFullLinkAsync();
        Task[] calls = [peer.BroadcastAsync("line", default), peer.BroadcastAsync("line", default), peer.LeaveAsync()];
        await peer.InspectAsync();

        _link.IsFull = false;
        await Task.WhenAll(calls).WaitAsync(WaitTimeout);

        Assert.Equal([1, 2], _link.Packs);
    }

    [Fact]
    public async Task Messages_queued_during_the_join_should_not_be_rejected_as_busy()
    {
        var peer = await StartPeerAsync(0);
        var joined = new TaskCompletionSource();
        _ = peer.Sender.HoldBroadcastsAsync(joined.Task);
        var calls = Enumerable.Range(0, 1_000).Select(_ => peer.BroadcastAsync("line", default)).ToArray();
        _link.IsFull = true;
        peer.Actor.Tell(new LinkUp(_link));
        await peer.InspectAsync();

        joined.SetResult();
        await calls[0].WaitAsync(WaitTimeout);
        await peer.InspectAsync();
        _link.IsFull = false;
        await Task.WhenAll(calls).WaitAsync(WaitTimeout);

        await AwaitAssertAsync(() => Assert.Equal(calls.Length, _link.Packs.Sum()), WaitTimeout);
    }

    private async Task<HyperTokenPeer> StartWithFullLinkAsync()
    {
        var peer = await StartPeerAsync(0);
        _link.IsFull = true;
        peer.Actor.Tell(new LinkUp(_link));
        await peer.InspectAsync();
        await peer.BroadcastAsync("line", default).WaitAsync(WaitTimeout);
        await AwaitAssertAsync(() => Assert.True(peer.Sender.IsBackPressured), WaitTimeout);
        return peer;
    }
}
