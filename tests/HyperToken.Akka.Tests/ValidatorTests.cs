using System.Collections.Concurrent;
using Akka.TestKit;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Peers;
using HyperToken.Tests.Faults;
using HyperToken.Topics;

namespace HyperToken.Tests;

/// <summary>Validators and bans as an application sees them.</summary>
public sealed class ValidatorTests() : FaultTestKit("hypertoken.broadcast.validation.timeout = 1 m")
{
    private const string Junk = "junk";
    private const string Good = "good";
    private const string Unwanted = "unwanted";
    private const string Repeated = "repeated";

    private static readonly byte[] Payload = [1];

    [Fact]
    public async Task A_peer_should_deliver_only_what_its_validator_accepts_and_count_the_rest()
    {
        var (origin, peer, probe) = await StartPairAsync(RejectJunk);

        await origin.BroadcastAsync(Junk, Payload);
        await origin.BroadcastAsync(Good, Payload);

        Assert.Equal(Good, await NextTypeAsync(probe));
        var counters = (await peer.InspectAsync()).Counters;
        Assert.Equal((1, 1), (counters.ValidationsWith(ValidationOutcome.Accepted), counters.ValidationsWith(ValidationOutcome.Rejected)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(600_000)]
    public async Task A_subscriber_should_get_no_direct_message_and_no_part_of_one_that_the_validator_has_not_accepted(int length)
    {
        var (origin, peer, probe) = await StartPairAsync(
            (message, stop) => message.Type == "throws" ? throw new InvalidOperationException() : RejectJunk(message, stop));

        var junk = await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => origin.SendAsync(peer.Id, Junk, new byte[length])));
        var failed = await origin.SendAsync(peer.Id, "throws", new byte[length]);
        var good = await origin.SendAsync(peer.Id, Good, new byte[length]);

        var first = await probe.FishForMessageAsync(each => each is MessageReceived or MessageArriving, WaitTimeout);
        var body = Assert.IsType<MessageReceived>(first).Body;
        Assert.Equal((Good, peer.Id), (body.Type, body.Target));
        Assert.All(junk, outcome => Assert.Equal(SendOutcome.Rejected, outcome));
        Assert.Equal((SendOutcome.Undecided, SendOutcome.Delivered), (failed, good));
    }

    [Fact]
    public async Task The_origins_own_validator_should_make_its_call_fail_with_the_reason_or_the_cause()
    {
        var cause = new InvalidOperationException("The database is down.");
        var peer = await StartAsync(0, (message, stop) => message.Type == "throws" ? throw cause : RejectJunk(message, stop));

        var rejected = await Assert.ThrowsAsync<BroadcastRejectedException>(() => peer.BroadcastAsync(Junk, Payload));
        var failed = await Assert.ThrowsAsync<BroadcastRejectedException>(
            () => peer.BroadcastAcknowledgedAsync("throws", Payload, WaitTimeout));

        Assert.Equal("It is junk.", rejected.Reason);
        Assert.Equal((null, cause), (failed.Reason, failed.InnerException));
        var report = await peer.InspectAsync();
        Assert.Equal((0, 2), (report.Counters.Published, report.Validation.OwnRefused));
    }

    [Fact]
    public async Task An_own_broadcast_that_is_dropped_should_fail_with_a_reason()
    {
        var peer = await StartAsync(0, (_, _) => new(MessageVerdict.Drop));

        var dropped = await Assert.ThrowsAsync<BroadcastRejectedException>(() => peer.BroadcastAsync(Good, Payload));

        Assert.Equal(("The validator has dropped the message.", "It is not wanted here."), (dropped.Message, dropped.Reason));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(100_000)]
    public async Task A_peer_should_not_deliver_a_content_that_it_has_published_itself(int length)
    {
        var (origin, peer, probe) = await StartPairAsync((message, _) => new(MessageVerdict.AcceptOnce(message.Payload.Span)));
        await peer.BroadcastAsync("first", Payload);
        await peer.BroadcastAsync(Good, new byte[length]);

        await origin.BroadcastAsync(Good, new byte[length]);
        await AwaitAssertAsync(async () => Assert.Equal(1, (await peer.InspectAsync()).Counters.ContentRepeats), WaitTimeout);
        await origin.BroadcastAsync("last", Payload);

        Assert.Equal("last", await NextTypeAsync(probe));
    }

    [Fact]
    public async Task A_call_should_fail_and_cancel_the_validator_if_that_gives_no_verdict_in_time()
    {
        var cancelled = new TaskCompletionSource();
        var peer = await StartAsync(0, ValidateAsync, "hypertoken.broadcast.validation.timeout = 10 ms");

        await Assert.ThrowsAsync<BroadcastRejectedException>(() => peer.BroadcastAsync(Good, Payload));

        await cancelled.Task.WaitAsync(WaitTimeout);

        ValueTask<MessageVerdict> ValidateAsync(EnvelopeBody message, CancellationToken stop)
        {
            stop.Register(cancelled.SetResult);
            return new(new TaskCompletionSource<MessageVerdict>().Task);
        }
    }

    [Fact]
    public async Task Own_broadcasts_should_keep_the_order_of_their_calls_whichever_verdict_comes_first()
    {
        var first = new TaskCompletionSource<MessageVerdict>();
        var origin = await StartAsync(0, (message, _) => message.Type == "first" ? new(first.Task) : new(MessageVerdict.Accept));
        var peer = await StartAsync(1, validator: null);
        var probe = await JoinAsync(peer, origin);

        Task[] calls = [origin.BroadcastAsync("first", Payload), origin.BroadcastAsync("second", Payload)];
        first.SetResult(MessageVerdict.Accept);
        await Task.WhenAll(calls);

        Assert.Equal("first", await NextTypeAsync(probe));
        Assert.Equal("second", await NextTypeAsync(probe));
    }

    [Fact]
    public async Task A_validator_that_blocks_its_thread_should_hold_up_neither_the_peer_nor_its_topics()
    {
        using var release = new ManualResetEventSlim();
        var (origin, peer, probe) = await StartPairAsync(Block, "hypertoken.broadcast.validation.timeout = 100 ms");
        var orders = CreateTestProbe();
        await (await HyperTokenTopics.StartAsync(peer)).SubscribeAsync("orders", orders);

        await origin.BroadcastAsync(Good, Payload);
        await (await HyperTokenTopics.StartAsync(origin)).PublishAsync("orders", "an order");

        await orders.ExpectMsgAsync("an order", WaitTimeout);
        release.Set();
        Assert.Equal(Good, await NextTypeAsync(probe));

        ValueTask<MessageVerdict> Block(EnvelopeBody message, CancellationToken stop)
        {
            release.Wait(CancellationToken.None);
            return new(MessageVerdict.Accept);
        }
    }

    [Theory]
    [InlineData(Junk)]
    [InlineData(Unwanted)]
    [InlineData(Repeated)]
    public async Task Ordered_topics_should_not_wait_for_an_undelivered_broadcast_of_their_publisher(string type)
    {
        var (origin, peer, _) = await StartPairAsync(RejectJunk);
        await peer.BroadcastAsync(Repeated, Payload);
        var (here, there, orders) = (await HyperTokenTopics.StartAsync(peer), await HyperTokenTopics.StartAsync(origin), CreateTestProbe());
        await here.SubscribeAsync("orders", orders);

        // With this clock, the wait for a missing message would never end.
        Extension.Clock.Timestamps = new StoppedClock(TimeProvider.System.GetTimestamp());
        await there.PublishAcknowledgedAsync("orders", "first", WaitTimeout);
        await origin.BroadcastAcknowledgedAsync(type, Payload, WaitTimeout);
        await there.PublishAcknowledgedAsync("orders", "second", WaitTimeout);

        await orders.ExpectMsgAsync("first", WaitTimeout);
        await orders.ExpectMsgAsync("second", WaitTimeout);
    }

    [Fact]
    public async Task A_named_subscription_should_get_no_junk_from_the_log_and_report_no_gap()
    {
        var (origin, peer, _) = await StartPairAsync(RejectJunk);
        var handled = new ConcurrentQueue<string>();
        await using var subscription =
            await peer.SubscribeNamedAsync("all", SubscriptionStart.Now, HandleAsync, _ => handled.Enqueue("gap"));

        foreach (var type in (string[])["first", Junk, Unwanted, Repeated, Repeated, "last"])
            await origin.BroadcastAsync(type, Payload);

        await AwaitAssertAsync(() => Assert.Equal(["first", Repeated, Repeated, "last"], handled), WaitTimeout);

        Task HandleAsync(Confirmable<EnvelopeBody> message)
        {
            handled.Enqueue(message.Message.Type);
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task A_mute_should_be_logged_once()
    {
        var (origin, peer, _) = await StartPairAsync(RejectJunk);

        await EventFilter.Warning(contains: $"mutes peer {origin.Id}").ExpectOneAsync(WaitTimeout, async () =>
        {
            for (var i = 0; i < 200; i++)
                await origin.BroadcastAcknowledgedAsync(Junk, Payload, WaitTimeout);
        });

        Assert.Equal(1, (await peer.InspectAsync()).Counters.Mutes);
    }

    [Fact]
    public async Task A_ban_should_outlive_a_crash_stop_direct_messages_and_end_on_request()
    {
        var (origin, peer, probe) = await StartPairAsync(validator: null);
        var between = await StartAsync(2, validator: null);
        await between.JoinAsync(peer.Contact);
        await peer.BanAsync(origin.Id, TimeSpan.FromHours(1));
        await CrashAsync(peer);
        await AwaitAssertAsync(async () => Assert.True((await between.FindNodeAsync(peer.Id)).Found), WaitTimeout);

        await origin.BroadcastAsync("banned", Payload);
        await AwaitAssertAsync(
            async () => Assert.Equal(1, (await peer.InspectAsync()).Counters.ValidationsWith(ValidationOutcome.Banned)), WaitTimeout);
        Assert.NotEqual(SendOutcome.Delivered, await origin.SendAsync(peer.Id, "direct", Payload));

        Assert.True(await peer.UnbanAsync(origin.Id));
        Assert.False(await peer.UnbanAsync(origin.Id));
        await origin.BroadcastAsync(Good, Payload);
        Assert.Equal(Good, await NextTypeAsync(probe));
    }

    [Fact]
    public async Task A_peer_should_ban_neither_itself_nor_for_ever()
    {
        var peer = await StartAsync(0, validator: null);

        await Assert.ThrowsAsync<ArgumentException>(() => peer.BanAsync(peer.Id, TimeSpan.FromHours(1)));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => peer.BanAsync(PeerId.Derive(1, 1), TimeSpan.MaxValue));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => peer.BanAsync(PeerId.Derive(1, 1), TimeSpan.Zero));
    }

    [Fact]
    public async Task A_manager_should_give_its_peer_the_validator()
    {
        await using var manager = new RoutedPeerManager(Sys, new RoutedPeerManagerOptions { Validator = RejectJunk });
        await manager.ConnectAsync();

        await Assert.ThrowsAsync<BroadcastRejectedException>(() => manager.BroadcastAsync(Junk, Payload));
    }

    private static ValueTask<MessageVerdict> RejectJunk(EnvelopeBody message, CancellationToken stop) => new(message.Type switch
    {
        Junk => MessageVerdict.Reject("It is junk."),
        Unwanted => MessageVerdict.Drop,
        Repeated => MessageVerdict.AcceptOnce(message.Payload.Span),
        _ => MessageVerdict.Accept,
    });

    private static async Task<string> NextTypeAsync(TestProbe probe) =>
        ((MessageReceived)await probe.FishForMessageAsync(each => each is MessageReceived, WaitTimeout)).Body.Type;

    private Task<HyperTokenPeer> StartAsync(
        ulong index, Func<EnvelopeBody, CancellationToken, ValueTask<MessageVerdict>>? validator, string hocon = "") =>
        Extension.StartPeerAsync(
            new PeerOptions { Id = PeerId.Derive(3, index), Validator = validator, Settings = SystemSettingsWith(hocon) });

    private async Task<(HyperTokenPeer Origin, HyperTokenPeer Peer, TestProbe Events)> StartPairAsync(
        Func<EnvelopeBody, CancellationToken, ValueTask<MessageVerdict>>? validator, string hocon = "")
    {
        var origin = await StartAsync(0, validator: null);
        var peer = await StartAsync(1, validator, hocon);
        return (origin, peer, await JoinAsync(peer, origin));
    }

    private async Task<TestProbe> JoinAsync(HyperTokenPeer peer, HyperTokenPeer origin)
    {
        var probe = CreateTestProbe();
        await peer.SubscribeAsync(probe.Ref);
        await origin.JoinAsync();
        await peer.JoinAsync(origin.Contact);
        await AwaitAssertAsync(async () => Assert.NotEmpty(await ContactsOf(origin)), WaitTimeout);
        return probe;
    }

    private sealed class StoppedClock(long timestamp) : TimeProvider
    {
        public override long GetTimestamp() => timestamp;
    }
}
