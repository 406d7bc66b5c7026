using System.Threading.Channels;
using Akka.Actor;
using Akka.Streams;
using Akka.Streams.Dsl;
using Akka.TestKit;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Status;
using HyperToken.Overlay.Broadcast;
using HyperToken.Storage;
using HyperToken.TopicHosts;
using HyperToken.Topics;

namespace HyperToken.Tests.Log;

/// <summary>
/// Named subscriptions as an application sees them. The tests of the core, of the file and of clusters have the restarts.
/// </summary>
public sealed class NamedSubscriptionTests()
    : LiveTestKit("akka.loglevel = OFF, hypertoken.log { max-unconfirmed = 4, confirm-timeout = 1 h }")
{
    private const string Orders = "orders";
    private const string Billing = "billing";

    [Fact]
    public async Task A_subscriber_should_get_its_topic_from_now_on_from_every_node_with_the_sender()
    {
        var (here, there) = await StartTwoAsync();
        await there.PublishAcknowledgedAsync(Orders, "before", TimeSpan.FromSeconds(20));
        await here.SubscribeNamedAsync(Orders, Billing, TestActor);
        var sender = CreateTestProbe();

        await there.PublishAsync("news", "of another topic");
        await there.PublishAsync(Orders, "theirs", sender);
        Assert.Equal([("theirs", false)], Contents(await NextAsync(this, 1)));
        Assert.Equal(sender.Ref, LastSender);

        await here.PublishAsync(Orders, "own");
        Assert.Equal("own", (await ExpectMsgAsync<Confirmable<string>>(WaitTimeout)).Message);
    }

    [Fact]
    public async Task A_subscriber_should_get_more_only_when_it_confirms_its_oldest_message()
    {
        var (here, there) = await StartTwoAsync();
        await here.SubscribeNamedAsync(Orders, Billing, TestActor);
        await PublishAsync(there, 1, 6);
        var first = await NextAsync(this, 4);

        first[1].Confirm();
        await ReportAsync(here, report => report is { Behind: 6, Unconfirmed: 3 });
        await ExpectNoMsgAsync(TimeSpan.Zero);

        first[0].Confirm();
        Assert.Equal([("5", false), ("6", false)], Contents(await NextAsync(this, 2)));
    }

    [Fact]
    public async Task The_next_subscriber_should_get_the_unconfirmed_messages_marked_and_then_the_rest()
    {
        var (here, there) = await StartTwoAsync();
        var first = CreateTestProbe();
        await here.SubscribeNamedAsync(Orders, Billing, first);
        await PublishAsync(there, 1, 2);
        (await NextAsync(first, 2))[0].Confirm();
        Sys.Stop(first);
        await ReportAsync(here, report => report.State == SubscriptionState.NoSubscriber);
        await PublishAsync(there, 3, 1);

        here.SubscribeNamed(Orders, Billing, TestActor);
        Assert.Equal([("2", true), ("3", false)], Contents(await NextAsync(this, 2)));
    }

    [Fact]
    public async Task A_subscription_that_was_ended_should_go_on_without_a_repetition()
    {
        var (here, there) = await StartTwoAsync();
        await here.SubscribeNamedAsync(Orders, Billing, TestActor);
        await PublishAsync(there, 1, 2);
        Array.ForEach(await NextAsync(this, 2), message => message.Confirm());
        await here.UnsubscribeNamedAsync(Orders, Billing);
        await PublishAsync(there, 3, 1);

        here.SubscribeNamed(Orders, Billing, TestActor, SubscriptionStart.Beginning);
        Assert.Equal([("3", false)], Contents(await NextAsync(this, 1)));
    }

    [Fact]
    public async Task An_actor_that_does_not_confirm_in_time_should_get_the_message_again()
    {
        var (here, there) = await StartTwoAsync("hypertoken.log.confirm-timeout = 100 ms");
        await here.SubscribeNamedAsync(Orders, Billing, TestActor);
        await PublishAsync(there, 1, 1);
        Assert.Equal([("1", false), ("1", true)], Contents(await NextAsync(this, 2)));
    }

    [Fact]
    public async Task A_subscription_should_outlive_a_crash_of_its_peer()
    {
        var (here, there) = await StartTwoAsync();
        await here.SubscribeNamedAsync(Orders, Billing, TestActor);
        here.Peer.Actor.Tell(Kill.Instance);
        await PublishAsync(there, 1, 2);
        Assert.Equal([("1", false), ("2", false)], Contents(await NextAsync(this, 2)));
    }

    [Fact]
    public async Task An_object_that_cannot_be_read_should_be_a_gap()
    {
        var (here, there) = await StartTwoAsync();
        await here.SubscribeNamedAsync(Orders, Billing, TestActor);
        await there.Peer.BroadcastAsync(
            TopicMessage.MessageType, new TopicMessage(Orders, SerializerId: 987_654, "", new byte[1], "").ToPayload());
        await PublishAsync(there, 1, 4);

        await ExpectMsgAsync(new SubscriptionGap(Orders, Billing, there.Peer.Id, Count: 1) { IsUnreadable = true }, WaitTimeout);
        Assert.Equal(["1", "2", "3", "4"], (await NextAsync(this, 4)).Select(each => each.Message));
        await ReportAsync(here, report => report.Gaps == 1);
    }

    [Fact]
    public async Task A_source_should_give_a_late_joiner_all_objects_of_its_type_as_the_sink_confirms_them()
    {
        var early = await HyperTokenTopics.StartAsync((await StartNetworkAsync(1))[0]);
        var large = new string('x', 600_000);
        await PublishAsync(early, 1, 100);
        await early.PublishAsync(Orders, new byte[1]);
        await early.PublishAsync(Orders, large);
        await PublishAsync(early, 101, 100);
        var late = await HyperTokenTopics.StartAsync(await StartPeerAsync(1));
        await late.Peer.JoinAsync(early.Peer.Contact);

        var got = await late.NamedSource<string>(Orders, Billing, SubscriptionStart.Beginning, gap => Assert.Fail($"{gap}"))
            .Take(201).AlsoTo(NamedStreams.ConfirmingSink<string>()).Select(each => each.Message)
            .RunWith(Sink.Seq<string>(), Sys.Materializer()).WaitAsync(WaitTimeout);

        Assert.Equal([.. Numbers(1, 100), large, .. Numbers(101, 100)], got);
    }

    [Fact]
    public async Task A_source_should_complete_when_its_peer_stops()
    {
        var peer = (await StartNetworkAsync(1))[0];
        var (begun, all) = peer.NamedSource(Billing, SubscriptionStart.Now, gap => Assert.Fail($"{gap}"))
            .Select(each => each.Message.Type).ToMaterialized(Sink.Seq<string>(), Keep.Both).Run(Sys.Materializer());
        await begun;
        await peer.KillAsync();
        Assert.Empty(await all.WaitAsync(WaitTimeout));
    }

    [Fact]
    public async Task A_handler_that_fails_should_get_the_message_again_before_the_next()
    {
        var (here, there) = await StartTwoAsync();
        var calls = Channel.CreateUnbounded<(string, bool)>();
        await using var subscription = await here.Peer.SubscribeNamedAsync(Billing, SubscriptionStart.Now, async received =>
        {
            await calls.Writer.WriteAsync((received.Message.Type, received.MayBeRepeated));
            if (received is { Message.Type: "first", MayBeRepeated: false })
                throw new InvalidOperationException("The database is away.");
        }, gap => calls.Writer.TryWrite(($"{gap}", false)));

        await there.PublishAsync(Orders, "not for handlers");
        await there.Peer.BroadcastAsync("first", new byte[1]);
        await there.Peer.BroadcastAsync("second", new byte[1]);

        Assert.Equal(
            [("first", false), ("first", true), ("second", false)],
            await calls.Reader.ReadAllAsync().Take(3).ToListAsync().AsTask().WaitAsync(WaitTimeout));
        await ReportAsync(here, report => report is { Behind: 0, Unconfirmed: 0 });
    }

    [Fact]
    public async Task A_handler_should_begin_no_further_message_once_its_subscription_stops()
    {
        var peer = (await StartNetworkAsync(1))[0];
        var (calls, mayEnd) = (Channel.CreateUnbounded<string>(), new TaskCompletionSource());
        var subscription = await peer.SubscribeNamedAsync(
            Billing, SubscriptionStart.Now, HandleAsync, gap => calls.Writer.TryWrite($"{gap}"));
        await Task.WhenAll(Numbers(1, 3).Select(number => peer.BroadcastAsync(number, new byte[1])));
        await AwaitConditionAsync(
            async () => calls.Reader.Count == 1 && (await peer.InspectAsync()).Log.Subscriptions is [{ Unconfirmed: 3 }], WaitTimeout);

        // The log handles the two requests in this order.
        var stopped = subscription.DisposeAsync();
        await peer.Messaging.StopSubscriptionAsync(new SubscriptionKey("", "no such name"));
        mayEnd.SetResult();
        await stopped;

        Assert.Equal(1, calls.Reader.Count);

        Task HandleAsync(Confirmable<EnvelopeBody> received)
        {
            calls.Writer.TryWrite(received.Message.Type);
            return mayEnd.Task;
        }
    }

    [Fact]
    public async Task A_network_without_named_subscriptions_should_run_no_log()
    {
        var (here, there) = await StartTwoAsync();
        await there.PublishAcknowledgedAsync(Orders, "1", TimeSpan.FromSeconds(20));
        Assert.All([here, there], topics => Assert.False(topics.Peer.Log.IsStarted));
    }

    [Fact]
    public async Task A_publisher_that_waits_for_files_should_hear_that_there_are_none()
    {
        var (here, _) = await StartTwoAsync();
        var failure = await Assert.ThrowsAsync<TimeoutException>(() =>
            here.PublishStoredAsync(Orders, "1", copies: 1, TimeSpan.FromMilliseconds(50)));
        Assert.Contains("0 of 1", failure.Message);
    }

    [Fact]
    public async Task A_file_should_ask_for_its_package()
    {
        var failure = await Assert.ThrowsAsync<LogFileException>(() =>
            StartPeerAsync(0, settings: Settings("hypertoken.log.path = log.db")));
        Assert.Contains("HyperToken.Akka.Sqlite", failure.Message);
    }

    private static IEnumerable<string> Numbers(int first, int count) => Enumerable.Range(first, count).Select(number => $"{number}");

    private static Task PublishAsync(HyperTokenTopics topics, int first, int count) =>
        Task.WhenAll(Numbers(first, count).Select(number => topics.PublishAsync(Orders, number)));

    private static ValueTask<Confirmable[]> NextAsync(TestKitBase subscriber, int count) =>
        subscriber.ReceiveNAsync(count, WaitTimeout).Cast<Confirmable>().ToArrayAsync();

    private static IEnumerable<(string, bool)> Contents(Confirmable[] messages) =>
        messages.Select(each => ((string)each.Message, each.MayBeRepeated));

    private Task ReportAsync(HyperTokenTopics topics, Func<SubscriptionReport, bool> holds) =>
        AwaitConditionAsync(
            async () => (await topics.Peer.InspectAsync()).Log.Subscriptions is [var report] && holds(report),
            WaitTimeout,
            TimeSpan.FromMilliseconds(20));

    private async Task<(HyperTokenTopics Here, HyperTokenTopics There)> StartTwoAsync(string? hoconOfHere = null)
    {
        var peers = await StartNetworkAsync(2, hoconOfHere);
        return (await HyperTokenTopics.StartAsync(peers[0]), await HyperTokenTopics.StartAsync(peers[1]));
    }
}
