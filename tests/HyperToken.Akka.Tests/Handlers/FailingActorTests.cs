using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Routing;
using HyperToken.Topics;

namespace HyperToken.Tests.Handlers;

/// <summary>Actors that throw, take long or collect. The simulator's tests have the timing.</summary>
public sealed class FailingActorTests() : HandlerTestKit("hypertoken.log.confirm-timeout = 1 h")
{
    private readonly ConcurrentQueue<(int Number, bool IsMarked)> _begun = [];

    /// <summary>Long messages wait for it. An actor system cannot stop before they end.</summary>
    private readonly TaskCompletionSource _ended = new();

    private IEnumerable<int> Numbers => _begun.Select(each => each.Number);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_message_that_always_throws_should_come_again_alone_and_hold_up_no_other(bool isGroup)
    {
        var topics = (await StartTopicsAsync(1))[0];
        await StartAsync(topics, isGroup, order => order.Message == 1 ? throw new InvalidOperationException("Bad order.") : Confirm(order));
        await PublishAsync(topics, 0, 300);

        await UntilAsync(() => Assert.Equal(Enumerable.Range(0, 300).Except([1]), Numbers.Where(number => number != 1).Order()));
        await UntilAsync(() => Assert.Equal([false, true], _begun.Where(each => each.Number == 1).Select(each => each.IsMarked).Take(2)));
        await WarnedAsync($"'{Billing}'", "has failed in attempt 1, and will be redelivered in 1 s");
    }

    [Fact]
    public async Task A_member_that_has_failed_once_should_go_on_getting_work()
    {
        var topics = await HyperTokenTopics.StartAsync((await StartNetworkAsync(1, "hypertoken.log.confirm-timeout = 10 s"))[0]);
        var afterwards = new TaskCompletionSource();
        await StartAsync(topics, isGroup: true, order =>
        {
            _ = order.Message > 0 && afterwards.TrySetResult();
            return order is { Message: 0, MayBeRepeated: false } ? throw new TimeoutException() : Confirm(order);
        });
        await PublishAsync(topics, 0, 1);
        await UntilAsync(() => Assert.NotEmpty(_begun));
        await StartAsync(topics, isGroup: true, Confirm);
        await UntilAsync(() => Assert.Contains((0, true), _begun));

        await PublishAsync(topics, 1, 50);
        await afterwards.Task.WaitAsync(WaitTimeout);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_slow_message_that_is_confirmed_after_its_time_out_should_repeat_neither_itself_nor_those_behind_it(bool isGroup)
    {
        var topics = await HyperTokenTopics.StartAsync((await StartNetworkAsync(1, "hypertoken.log.confirm-timeout = 100 ms"))[0]);
        var overdue = WarnedAsync($"'{Billing}'", "not confirmed");
        await StartAsync(topics, isGroup, async order =>
        {
            await overdue;
            order.Confirm();
        });
        await PublishAsync(topics, 0, 5);
        await overdue;
        await PublishAsync(topics, 5, 1);

        await UntilAsync(() => Assert.Contains(5, Numbers));
        await UntilAsync(() => Assert.Equal(Enumerable.Range(0, 6), Numbers.Order()));
    }

    [Fact]
    public async Task Members_that_join_should_get_the_messages_that_wait_behind_a_long_one()
    {
        var topics = await StartTopicsAsync(2);
        await StartAsync(topics[0], isGroup: true, _ => _ended.Task);
        await PublishAsync(topics[0], 0, 40);
        await UntilAsync(() => Assert.NotEmpty(_begun));

        await StartAsync(topics[1], isGroup: true, Confirm);
        await UntilAsync(() => Assert.Equal(Enumerable.Range(0, 40).Select(number => (number, false)), _begun.Order()));
    }

    [Fact]
    public async Task A_fast_member_should_give_back_what_it_has_fetched_in_advance_when_a_message_takes_long()
    {
        var topics = await StartTopicsAsync(2);
        await StartAsync(topics[1], isGroup: true, order => order.Message == 100 ? _ended.Task : Confirm(order));
        await PublishAsync(topics[0], 0, 300);
        await UntilAsync(() => Assert.Contains(100, Numbers));

        await StartAsync(topics[1], isGroup: true, Confirm);
        await UntilAsync(() => Assert.Equal(Enumerable.Range(0, 300).Select(number => (number, false)), _begun.Order()));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_actor_should_be_able_to_collect_many_messages_before_it_confirms_one(bool isGroup)
    {
        var (topics, batch) = ((await StartTopicsAsync(1))[0], new List<Confirmable>());
        await StartAsync(topics, isGroup, order =>
        {
            batch.Add(order);
            if (batch.Count % 50 == 0)
                batch[^50..].ForEach(each => each.Confirm());

            return Task.CompletedTask;
        });
        await PublishAsync(topics, 0, 200);
        await UntilAsync(() => Assert.Equal(Enumerable.Range(0, 200).Select(number => (number, false)), _begun.Order()));
    }

    [Theory]
    [InlineData("router")]
    [InlineData("forwarder")]
    [InlineData("stash")]
    [InlineData("priority mailbox")]
    public async Task An_actor_that_answers_probes_early_should_get_64_unconfirmed_messages_and_see_no_probe(string kind)
    {
        var topics = (await StartTopicsAsync(1))[0];
        var forwarder = Props.Create(() => new Forwarder(TestActor, kind == "stash" ? 10 : 0));
        var actor = Sys.ActorOf(kind switch
        {
            "router" => forwarder.WithRouter(new RoundRobinPool(3)),
            "priority mailbox" => forwarder.WithMailbox(ProbesFirst.AddTo(Sys)),
            _ => forwarder,
        });
        await topics.SubscribeGroupAsync(Orders, Billing, actor);
        await PublishAsync(topics, 0, 70);

        var first = await ReceiveNAsync(64, WaitTimeout).Cast<Confirmable<int>>().ToArrayAsync();
        await ExpectNoMsgAsync(TimeSpan.Zero);
        Array.ForEach(first, order => order.Confirm());
        var rest = await ReceiveNAsync(6, WaitTimeout).Cast<Confirmable<int>>().ToArrayAsync();
        Assert.Equal(Enumerable.Range(0, 70), first.Concat(rest).Select(order => order.Message).Order());
    }

    [Fact]
    public async Task A_limit_that_the_user_has_set_should_count_from_the_oldest_unconfirmed_message_of_a_group()
    {
        var topics = await HyperTokenTopics.StartAsync((await StartNetworkAsync(1, "hypertoken.log.max-unconfirmed = 1"))[0]);
        await StartAsync(
            topics, isGroup: true, order => order is { Message: 1, MayBeRepeated: false } ? throw new TimeoutException() : Confirm(order));
        await PublishAsync(topics, 0, 3);
        await UntilAsync(() => Assert.Equal([0, 1, 1, 2], Numbers));
    }

    [Theory]
    [InlineData(true, "orders.>")]
    [InlineData(false, "orders.*")]
    public async Task A_name_that_looks_like_a_pattern_should_stay_a_name_with_a_warning(bool isGroup, string topic)
    {
        var topics = (await StartTopicsAsync(1))[0];
        await (isGroup ? topics.SubscribeGroupAsync(topic, Billing, TestActor) : topics.SubscribeNamedAsync(topic, Billing, TestActor));
        await topics.PublishAsync("orders.tea", 1);
        await topics.PublishAsync(topic, 2);

        Assert.Equal(2, (await ExpectMsgAsync<Confirmable<int>>(WaitTimeout)).Message);
        await WarnedAsync(topic, "ReadAsync");
    }

    [Fact]
    public async Task A_plain_subscriber_whose_mailbox_keeps_growing_should_be_named()
    {
        var topics = (await StartTopicsAsync(1))[0];
        await topics.SubscribeAsync(Orders, Sys.ActorOf(Props.Create(() => new Stuck(_ended.Task)), "stuck"));
        var warned = WarnedAsync("/user/stuck", "cannot keep up with topic 'orders'");
        await UntilAsync(async () =>
        {
            await PublishAsync(topics, 0, 100);
            Assert.True(warned.IsCompleted);
        });
        await warned;
    }

    protected override void AfterAll()
    {
        _ended.SetResult();
        base.AfterAll();
    }

    private static Task Confirm(Confirmable order)
    {
        order.Confirm();
        return Task.CompletedTask;
    }

    /// <summary>The actor subscribes in its constructor, as the docs do.</summary>
    private async Task StartAsync(HyperTokenTopics topics, bool isGroup, Func<Confirmable<int>, Task> handle)
    {
        var subscribed = new TaskCompletionSource<Task>();
        Action<IActorRef> subscribe = self =>
            subscribed.TrySetResult(
                isGroup ? topics.SubscribeGroupAsync(Orders, Billing, self) : topics.SubscribeNamedAsync(Orders, Billing, self));
        Sys.ActorOf(Props.Create(() => new Handler(subscribe, handle, _begun)));
        await await subscribed.Task;
    }

    /// <summary>A mailbox in which probes overtake messages.</summary>
    public sealed class ProbesFirst(Settings settings, Akka.Configuration.Config config) : Akka.Dispatch.UnboundedStablePriorityMailbox(
        settings, config)
    {
        public static string AddTo(ActorSystem system)
        {
            system.Settings.InjectTopLevelFallback($"probes-first.mailbox-type = \"{typeof(ProbesFirst).AssemblyQualifiedName}\"");
            return "probes-first";
        }

        protected override int PriorityGenerator(object message) => message is Confirmable ? 1 : 0;
    }

    private sealed class Handler : ReceiveActor
    {
        public Handler(Action<IActorRef> subscribe, Func<Confirmable<int>, Task> handle, ConcurrentQueue<(int, bool)> begun)
        {
            subscribe(Self);
            ReceiveAsync<Confirmable<int>>(order =>
            {
                begun.Enqueue((order.Message, order.MayBeRepeated));
                return handle(order);
            });
        }
    }

    private sealed class Forwarder(IActorRef target, int toStash) : UntypedActor, IWithUnboundedStash
    {
        private int _seen;

        public IStash Stash { get; set; } = null!;

        protected override void OnReceive(object message)
        {
            if (++_seen > toStash)
                target.Forward(message);
            else
                Stash.Stash();

            if (_seen == toStash)
                Stash.UnstashAll();
        }
    }

    private sealed class Stuck : ReceiveActor
    {
        public Stuck(Task ended) => ReceiveAnyAsync(_ => ended);
    }
}
