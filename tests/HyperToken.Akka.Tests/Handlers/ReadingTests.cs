using System.Collections.Concurrent;
using System.Diagnostics;
using System.Threading.Channels;
using Akka.Streams;
using Akka.Streams.Dsl;
using HyperToken.Inspection;
using HyperToken.Messaging.Payloads;
using HyperToken.Metrics;
using HyperToken.TopicHosts;
using HyperToken.Topics;

namespace HyperToken.Tests.Handlers;

/// <summary>Loops, sources and handlers, as an application writes them.</summary>
public sealed class ReadingTests : HandlerTestKit
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(1);

    private readonly ConcurrentQueue<SubscriptionGap> _gaps = [];

    [Theory]
    [InlineData(null, null)]
    [InlineData(Billing, null)]
    [InlineData(null, Billing)]
    public async Task A_handler_should_get_the_subtypes_in_all_topics_of_its_pattern_with_their_ids_and_times(string? name, string? group)
    {
        var peers = await StartNetworkAsync(2, "hypertoken.topics.selective = [\">\"]");
        var (there, here) = (await HyperTokenTopics.StartAsync(peers[0]), await HyperTokenTopics.StartAsync(peers[1]));
        var (got, seenThere) = (await CollectAsync<Order>(here, "orders.*", new() { Name = name, Group = group }),
            await CollectAsync<Order>(there, "orders.*", new()));
        var before = DateTimeOffset.UtcNow - Moment;

        await there.PublishAsync("orders.tea", new Order(1));
        await there.PublishAsync("orders.tea.green", new Order(2));
        await there.PublishAsync("orders.tea", "no order");
        await there.PublishAsync("orders.cake", new Rush(3));

        var messages = await TakeAsync(got, 2);
        Assert.Equal([("orders.tea", new Order(1), 1), ("orders.cake", new Rush(3), 1)],
            messages.Select(each => (each.Topic, each.Message, each.Attempt)));
        Assert.Equal((await TakeAsync(seenThere, 2)).Select(each => (each.Id, each.PublishedAt)),
            messages.Select(each => (each.Id, each.PublishedAt)));
        Assert.NotEqual(messages[0].Id, messages[1].Id);
        Assert.All(messages, each => Assert.InRange(each.PublishedAt, before, DateTimeOffset.UtcNow));
    }

    [Fact]
    public async Task A_loop_should_go_on_where_the_last_one_ended_and_count_the_attempt_that_threw()
    {
        var topics = (await StartTopicsAsync(1))[0];
        await PublishAsync(topics, 0, 4);
        var options = new SubscriptionOptions<int> { Name = Billing, Start = SubscriptionStart.Beginning, Backoff = Moment };
        await Assert.ThrowsAsync<TimeoutException>(async () =>
        {
            await foreach (var order in topics.ReadAsync(Orders, options))
                (order.Message < 2 ? order : throw new TimeoutException()).Confirm();
        });

        var rest = await topics.ReadAsync(Orders, options).Select(Confirmed).Take(2).ToArrayAsync().AsTask().WaitAsync(WaitTimeout);
        Assert.Equal([(2, 2, true), (3, 1, false)], rest.Select(each => (each.Message, each.Attempt, each.MayBeRepeated)));
    }

    [Fact]
    public async Task A_loop_without_a_name_should_read_from_a_time_on_and_leave_no_cursor()
    {
        var topics = (await StartTopicsAsync(1))[0];
        await PublishAsync(topics, 0, 200);
        var all = topics.ReadAsync<int>(Orders, new() { Start = SubscriptionStart.Beginning }).Select(each => each.Message).Take(200);

        Assert.Equal(Enumerable.Range(0, 200), await all.ToArrayAsync().AsTask().WaitAsync(WaitTimeout));
        Assert.Equal(Enumerable.Range(0, 200), await all.ToArrayAsync().AsTask().WaitAsync(WaitTimeout));
        Assert.Empty(await topics.Subscriptions.ListAsync());
    }

    [Fact]
    public async Task A_group_can_be_deleted_as_soon_as_its_only_handler_has_ended()
    {
        var nodes = await StartTopicsAsync(3);
        var handler = await nodes[1].HandleAsync<int>(Orders, new() { Group = "billing" }, (_, _) => Task.CompletedTask);
        var group = Assert.Single(await nodes[1].Subscriptions.ListAsync()).Id;

        await handler.DisposeAsync();
        await nodes[1].Subscriptions.DeleteAsync(group);

        Assert.Empty(await nodes[1].Subscriptions.ListAsync());
    }

    [Fact]
    public async Task A_loop_should_end_with_its_token_or_with_its_peer()
    {
        var topics = (await StartTopicsAsync(1))[0];
        using var stop = new CancellationTokenSource();
        var cancelled = topics.ReadAsync<int>(Orders, stop.Token).ToArrayAsync().AsTask();
        var ended = topics.ReadAsync<int>(Orders, new() { Group = Billing }).ToArrayAsync().AsTask();

        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled.WaitAsync(WaitTimeout));
        Assert.Equal(Billing, Assert.Single(await topics.SubscribersAsync(Orders)).Group);

        await topics.Peer.LeaveAsync();
        Assert.Empty(await ended.WaitAsync(WaitTimeout));
    }

    [Fact]
    public async Task A_source_should_hold_as_many_unconfirmed_elements_as_its_concurrency_and_unsubscribe_at_its_end()
    {
        var topics = (await StartTopicsAsync(1))[0];
        await PublishAsync(topics, 0, 30);
        var sums = await topics.AsSource<int>(Orders, new() { Group = Billing, Start = SubscriptionStart.Beginning, Concurrency = 10 })
            .Grouped(10).Select(batch => batch.Sum(each => Confirmed(each).Message)).Take(3)
            .RunWith(Sink.Seq<int>(), Sys.Materializer()).WaitAsync(WaitTimeout);

        Assert.Equal(Enumerable.Range(0, 30).Sum(), sums.Sum());
        await UntilAsync(async () => Assert.Empty(await topics.SubscribersAsync(Orders)));
    }

    [Fact]
    public async Task A_plain_loop_that_is_too_slow_should_drop_what_its_buffer_has_no_room_for_and_say_how_many()
    {
        var topics = (await StartTopicsAsync(1))[0];
        await using var loop = topics.ReadAsync<int>(Orders, new() { BufferSize = 10, OnGap = _gaps.Enqueue }).GetAsyncEnumerator();
        await PublishAsync(topics, 0, 25);
        await UntilAsync(async () => Assert.Equal(15, (await topics.Peer.InspectAsync()).Topics.DroppedBySlowSubscribers));
        for (var number = 0; number < 10; number++)
            Assert.Equal((true, number), (await loop.MoveNextAsync(), loop.Current.Message));

        await PublishAsync(topics, 25, 1);
        Assert.Equal((true, 25), (await loop.MoveNextAsync(), loop.Current.Message));
        Assert.Equal(15, Assert.Single(_gaps).Count);
        await WarnedAsync("too slow");
    }

    [Fact]
    public async Task Nothing_should_overtake_a_failed_message_of_a_named_handler_until_it_is_parked()
    {
        var topics = (await StartTopicsAsync(1))[0];
        var got = await CollectAsync<int>(topics, Orders, new() { Name = Billing, MaxAttempts = 3, Backoff = Moment }, (order, _) =>
        {
            if (order is { Message: 0, Attempt: 1 })
                order.Retry(Moment);

            return order.Message == 1 ? throw new FormatException("No customer.") : Task.CompletedTask;
        });
        await PublishAsync(topics, 0, 3);
        Assert.Equal(
            [(0, 1), (0, 2), (1, 1), (1, 2), (1, 3), (2, 1)], (await TakeAsync(got, 6)).Select(each => (each.Message, each.Attempt)));
    }

    [Theory]
    [InlineData(Billing, null)]
    [InlineData(null, Billing)]
    public async Task A_parked_message_should_be_listed_with_its_object_and_cause_and_come_again_when_it_is_retried(
        string? name, string? group)
    {
        var (topics, isMended) = ((await StartTopicsAsync(1))[0], false);
        var got = await CollectAsync<Order>(topics, "orders.>", new() { Name = name, Group = group, MaxAttempts = 1 }, (order, _) =>
            Volatile.Read(ref isMended) ? Task.CompletedTask : throw new FormatException($"No customer {order.Message.Number}."));
        await topics.PublishAsync("orders.tea", new Order(1));
        await topics.PublishAsync("orders.tea", new Order(2));
        var first = await TakeAsync(got, 2);
        await UntilAsync(async () => Assert.Equal(2, Assert.Single(await topics.Subscriptions.ListAsync()).Parked));

        var id = name is null ? SubscriptionId.Group("orders.>", Billing) : SubscriptionId.Named("orders.>", Billing);
        var parked = (await topics.Subscriptions.FailedAsync(id))[0];
        Assert.Equal(
            (first[0].Id, "orders.tea", first[0].Message, "FormatException: No customer 1.", 1, true),
            (parked.Id, parked.Topic, parked.Message, parked.Cause, parked.Attempts, parked.IsParked));

        Volatile.Write(ref isMended, true);
        await topics.Subscriptions.SkipAsync(id, first[0].Id);
        Assert.Equal(1, await topics.Subscriptions.RetryParkedAsync(id));
        Assert.Equal([(first[1].Id, true)], (await TakeAsync(got, 1)).Select(each => (each.Id, each.MayBeRepeated)));
        await UntilAsync(async () => Assert.Empty(await topics.Subscriptions.FailedAsync(id)));
        await Assert.ThrowsAsync<InvalidOperationException>(() => topics.Subscriptions.RetryAsync(id, first[0].Id));
    }

    [Fact]
    public async Task An_overdue_handler_should_be_cancelled_and_called_again()
    {
        var topics = (await StartTopicsAsync(1))[0];
        var options = new SubscriptionOptions<int> { Group = Billing, Timeout = 50 * Moment, Backoff = Moment };
        var got = await CollectAsync(
            topics, Orders, options, (order, stop) => order.Attempt == 1 ? Task.Delay(Timeout.Infinite, stop) : Task.CompletedTask);
        await PublishAsync(topics, 0, 1);
        Assert.Equal([1, 2], (await TakeAsync(got, 2)).Select(each => each.Attempt));
        await WarnedAsync("not confirmed within 0.05 s");
        await WarnedAsync("abandoned message");
    }

    [Fact]
    public async Task A_group_should_handle_each_key_in_order_and_different_keys_side_by_side()
    {
        var (topics, handled) = (await StartTopicsAsync(2), new ConcurrentQueue<int>());
        var (others, options) =
            (new TaskCompletionSource(), new SubscriptionOptions<int> { Group = Billing, OrderBy = number => number % 5, Concurrency = 2 });
        foreach (var node in topics)
        {
            await node.HandleAsync(Orders, options, async (order, _) =>
            {
                await (order.Message == 0 ? others.Task : Task.CompletedTask);
                handled.Enqueue(order.Message);
            });
        }

        await PublishAsync(topics[1], 0, 100);
        await UntilAsync(() => Assert.Equal(Enumerable.Range(0, 100).Where(number => number % 5 > 0), handled.Order()));
        others.SetResult();
        await UntilAsync(() => Assert.Equal(Enumerable.Range(0, 100).OrderBy(number => number % 5), handled.OrderBy(number => number % 5)));
    }

    [Theory]
    [InlineData(Billing, null)]
    [InlineData(null, Billing)]
    public async Task An_object_that_nobody_can_read_should_be_a_gap_with_its_type_and_id(string? name, string? group)
    {
        var topics = await HyperTokenTopics.StartAsync((await StartNetworkAsync(1, "hypertoken.log.gap-timeout = 100 ms"))[0]);
        await CollectAsync<object>(topics, Orders, new() { Name = name, Group = group, OnGap = _gaps.Enqueue });
        var renamed = new TopicMessage(Orders, SerializerId: 1, "", """{"$type":"Shop.Bill, Shop"}"""u8.ToArray(), "")
        {
            Stamp = new(0xabc, default),
        };
        await topics.Peer.BroadcastAsync(TopicMessage.MessageType, renamed.ToPayload());

        await UntilAsync(() => Assert.Equal([(true, "Shop.Bill", "0000000000000abc")],
            _gaps.Select(gap => (gap.IsUnreadable, gap.MessageType!, gap.MessageId!))));
        await UntilAsync(async () => Assert.Equal(1, Assert.Single((await topics.Peer.InspectAsync()).Log.Subscriptions).Gaps));
    }

    [Fact]
    public async Task Handlers_and_the_bodies_of_loops_should_run_in_a_span_of_the_publishers_trace()
    {
        var (topics, spans) = ((await StartTopicsAsync(1))[0], new ConcurrentQueue<Activity?>());
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == PeerMetrics.MeterName,
            Sample = static (ref _) => ActivitySamplingResult.AllDataAndRecorded,
        };
        ActivitySource.AddActivityListener(listener);
        await CollectAsync<int>(topics, Orders, new() { Group = Billing, MaxAttempts = 1 }, (_, _) =>
        {
            spans.Enqueue(Activity.Current);
            throw new FormatException();
        });
        var request = new Activity("POST /orders").Start();
        await PublishAsync(topics, 0, 1);
        request.Stop();
        await foreach (var _ in topics.ReadAsync<int>(Orders, new() { Start = SubscriptionStart.Beginning }))
        {
            spans.Enqueue(Activity.Current);
            break;
        }

        Assert.Null(Activity.Current);
        await UntilAsync(
            () => Assert.Equal([null, "System.FormatException"], spans.Select(span => span?.GetTagItem("error.type") as string).Order()));
        Assert.All(spans, span => Assert.Equal(
            ("process orders", request.TraceId, "process"),
                (span!.DisplayName, span.TraceId, span.GetTagItem("messaging.operation.name"))));
    }

    [Fact]
    public async Task A_member_should_use_its_whole_concurrency_before_it_has_confirmed_anything()
    {
        var topics = (await StartTopicsAsync(1))[0];
        var got = await CollectAsync<int>(
            topics, Orders, new() { Group = Billing, Concurrency = 8 }, (_, stop) => Task.Delay(Timeout.Infinite, stop));
        await PublishAsync(topics, 0, 8);
        Assert.All(await TakeAsync(got, 8), each => Assert.Equal(1, each.Attempt));
    }

    [Fact]
    public async Task A_group_should_keep_an_order_from_the_moment_that_a_member_on_the_dispatchers_node_asks_for_one()
    {
        var topics = (await StartTopicsAsync(1))[0];
        var unordered = await topics.HandleAsync<int>(
            Orders, new() { Group = Billing, Backoff = Moment }, (_, _) => throw new TimeoutException());
        await PublishAsync(topics, 0, 20);
        var got = await CollectAsync<int>(topics, Orders, new() { Group = Billing, OrderBy = _ => "all" });
        await unordered.DisposeAsync();
        Assert.Equal(Enumerable.Range(0, 20), (await TakeAsync(got, 20)).Select(each => each.Message));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_handler_without_a_name_should_drop_a_message_after_three_attempts_and_go_on(bool hasStart)
    {
        var topics = (await StartTopicsAsync(1))[0];
        var options = new SubscriptionOptions<int> { Start = hasStart ? SubscriptionStart.Beginning : default, Backoff = Moment };
        var got = await CollectAsync(
            topics, Orders, options, (order, _) => order.Message == 0 ? throw new FormatException() : Task.CompletedTask);
        await PublishAsync(topics, 0, 2);
        Assert.Equal([0, 0, 0, 1], (await TakeAsync(got, 4)).Select(each => each.Message));
        await WarnedAsync("drops", "FormatException");
    }

    [Fact]
    public async Task A_loop_that_would_confirm_the_messages_of_another_one_unhandled_should_be_refused()
    {
        var topics = (await StartTopicsAsync(1))[0];
        await CollectAsync<Order>(topics, Orders, new() { Group = Billing });
        Assert.Throws<InvalidOperationException>(() => topics.ReadAsync<int>(Orders, new() { Group = Billing }).GetAsyncEnumerator());
    }

    [Fact]
    public async Task A_cause_that_repeats_should_be_logged_once_until_it_changes_or_a_message_succeeds()
    {
        var topics = (await StartTopicsAsync(1))[0];
        Sys.EventStream.Subscribe(TestActor, typeof(Akka.Event.Error));
        string?[] causes = ["away", "away", "away", "full", "full", null, "full", "last"];
        await CollectAsync<int>(topics, Orders, new() { MaxAttempts = 1, Backoff = Moment }, (order, _) =>
            causes[order.Message] is { } cause ? throw new IOException(cause) : Task.CompletedTask);
        await PublishAsync(topics, 0, causes.Length);
        foreach (var cause in new[] { "away", "full", "full", "last" })
            Assert.Equal(cause, (await ExpectMsgAsync<Akka.Event.Error>(WaitTimeout)).Cause.Message);
    }

    [Fact]
    public async Task The_status_should_show_the_pattern_of_a_group_as_it_was_written()
    {
        var topics = (await StartTopicsAsync(1))[0];
        await CollectAsync<int>(topics, "orders.>", new() { Group = Billing });
        var status = await (await NetworkStatus.StartAsync(topics.Peer)).AskAsync();
        Assert.Equal(["orders.>"], status.Nodes[0].Topics!.Keys);
    }

    [Fact]
    public async Task Wrong_options_should_fail_at_the_call()
    {
        var topics = (await StartTopicsAsync(1))[0];
        Assert.Throws<ArgumentException>("options", () => topics.ReadAsync<int>(Orders, new() { Name = Billing, Group = Billing }));
        Assert.Throws<ArgumentException>("topic", () => topics.ReadAsync<int>("orders.>.tea"));
        Assert.Throws<ArgumentOutOfRangeException>("Concurrency", () => topics.ReadAsync<int>(Orders, new() { Concurrency = 0 }));
    }

    private static Confirmable<int> Confirmed(Confirmable<int> message)
    {
        message.Confirm();
        return message;
    }

    private static Task<Confirmable<T>[]> TakeAsync<T>(ChannelReader<Confirmable<T>> got, int count) =>
        got.ReadAllAsync().Take(count).ToArrayAsync().AsTask().WaitAsync(WaitTimeout);

    private static async Task<ChannelReader<Confirmable<T>>> CollectAsync<T>(
        ITopics topics, string topic, SubscriptionOptions<T> options, Func<Confirmable<T>, CancellationToken, Task>? then = null)
    {
        var got = Channel.CreateUnbounded<Confirmable<T>>();
        await topics.HandleAsync(
            topic, options, (message, stop) => got.Writer.TryWrite(message) && then is not null ? then(message, stop) : Task.CompletedTask);
        return got.Reader;
    }

    private record Order(int Number);

    private sealed record Rush(int Number) : Order(Number);
}
