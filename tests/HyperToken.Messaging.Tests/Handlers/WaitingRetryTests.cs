using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Wire;
using HyperToken.Simulation.Services;

namespace HyperToken.Messaging.Tests.Handlers;

/// <summary>Many messages wait for their retries, because their handler has postponed them or has thrown.</summary>
public sealed class WaitingRetryTests : HandlerTest
{
    private const int Later = 20;

    private static readonly HandlerRules Concurrent = new() { MaxConcurrency = 4, MaxUnconfirmed = 4 };

    private ServiceNode Publisher => Service.Nodes[0];

    [Theory]
    [InlineData(true, 2100, 10)]
    [InlineData(true, 900, 20_000)]
    [InlineData(false, 2100, 10)]
    [InlineData(false, 900, 20_000)]
    public void Later_orders_should_be_billed_behind_postponed_ones(bool isGroup, int count, int bytes)
    {
        var subscribers = HandleOnThreeNodes(isGroup, isDurable: true, Postponing(count, seconds: 3600));
        PublishInBatches(count, bytes);
        PublishObjects(Publisher, Later);
        Run(5);

        Assert.Equal(Enumerable.Range(count + 1, Later), ConfirmedBy(subscribers));
        Assert.Equal(count, Report.Failing);
        Assert.Equal(count, Report.Failures);
    }

    [Theory]
    [InlineData(2100)]
    [InlineData(20_000)]
    public void Later_orders_should_be_billed_behind_a_run_for_which_the_handler_throws(int count)
    {
        var members = HandleOnThreeNodes(isGroup: true, isDurable: true, Throwing(count) with { Rules = new HandlerRules() });
        PublishInBatches(count);
        PublishObjects(Publisher, Later);
        Run(5);

        Assert.Equal(Enumerable.Range(count + 1, Later), ConfirmedBy(members));
    }

    [Theory]
    [InlineData(int.MaxValue, 100)]
    [InlineData(20, DeliveryWindow.MaxOpen + 100)]
    public void An_outage_should_not_run_through_the_backlog(int maxAttempts, int maxTried)
    {
        var handler = Throwing(5000) with { Rules = Concurrent with { MaxAttempts = maxAttempts } };
        var members = HandleOnThreeNodes(isGroup: true, isDurable: true, handler);
        PublishInBatches(5000);
        Run(20);
        Assert.InRange(members.SelectMany(NumbersOf).Distinct().Count(), 11, maxTried);
        Assert.True(Report.IsStalled);

        Mend(members);
        Run(40);
        Assert.Equal(Enumerable.Range(1, 5000), ConfirmedBy(members));
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    [Trait("Category", "Slow")]
    public void A_key_should_wait_for_its_postponed_message_while_other_keys_proceed(bool isGroup, bool isDurable)
    {
        const int Keys = 2100;
        var handler = Postponing(Keys, seconds: 30) with
        {
            Rules = Concurrent with { NeedsOrder = true },
            KeyOf = message => message.Number > 3 * Keys ? -1 : (int)message.Number % Keys,
        };
        var subscribers = HandleOnThreeNodes(isGroup, isDurable, handler);
        PublishInBatches((3 * Keys) + Later);
        Run(5);
        Assert.Equal(Enumerable.Range((3 * Keys) + 1, Later), ConfirmedBy(subscribers));

        // The checker reports any message that overtakes another with its key.
        Run(40);
        Assert.Equal(Enumerable.Range(1, (3 * Keys) + Later), ConfirmedBy(subscribers));
    }

    [Fact]
    public void A_limit_that_the_user_has_set_should_count_from_the_oldest_postponed_message()
    {
        Service.LogSettings = new() { MaxUnconfirmed = 8 };
        var members = HandleOnThreeNodes(isGroup: true, isDurable: true, Postponing(count: 1, seconds: 30));
        PublishObjects(Publisher, Later);
        Run(25);
        Assert.Equal(Enumerable.Range(2, 7), ConfirmedBy(members));

        Run(10);
        Assert.Equal(Enumerable.Range(1, Later), ConfirmedBy(members));
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    [Trait("Category", "Slow")]
    public void Delays_and_attempts_should_survive_a_restart(bool isGroup, bool crashes)
    {
        const int Count = 4000;
        Member();
        var node = Member(hasFile: true);
        var subscriber = Handle(node, isGroup, Postponing(Count, seconds: 60));
        PublishInBatches(Count);
        Run(2);
        Restart(node, crashes);
        PublishObjects(Publisher, Later);
        Run(5);
        Assert.Equal(Enumerable.Range(1, Count + Later), NumbersOf(subscriber));

        // A forgotten attempt would be postponed again.
        Run(40);
        Assert.Equal(Enumerable.Range(1, Count + Later), ConfirmedBy(subscriber));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public void The_cursor_should_fit_into_a_frame_with_as_many_scattered_messages_as_may_wait()
    {
        const int Count = 2 * (DeliveryWindow.MaxFailing - 1);
        Service.LogSettings = new() { DurableTopics = [new(SimulatedService.Topic) { IsInMemory = true }] };
        Member();
        var node = Member();
        var subscriber = Handle(node, isGroup: true, new SimulatedHandler
        {
            Rules = Concurrent,
            React = (message, _) =>
                message.Number % 2 == 1 && message.Number < Count ? Postpone(3600 + (message.Number * 7919 % 80_000)) : default,
        });
        PublishInBatches(Count);
        Run(5);
        Restart(node);
        PublishObjects(Publisher, Later);
        Run(5);

        Assert.Equal(Count + Later, subscriber.Deliveries.Count);
        Assert.Equal((Count / 2) + Later, subscriber.Confirmed.Count);
        Assert.DoesNotContain(Warnings, text => text.Contains("max-frame"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void At_the_limit_the_subscription_should_stall_and_name_a_command_that_ends_the_stall(bool isGroup)
    {
        Service.LogSettings = new() { MaxFailing = 300, GroupWindow = 64 };
        var subscribers = HandleOnThreeNodes(isGroup, isDurable: true, Postponing(400, seconds: 3600));
        var name = NameOf(Service.Nodes[^1], isGroup);
        PublishObjects(Publisher, 100);
        Assert.Equal(0, Ask(Publisher, new RetryOrSkipMessages(name, Id: null, IsRetry: true)));

        PublishObjects(Publisher, 300 + Later);
        Run(10);
        Assert.Empty(ConfirmedBy(subscribers));
        Assert.True(Report.IsStalled);
        Assert.Contains(Warnings, text => text.Contains($"'hypertoken subscriptions retry {SimulatedSubscriber.Name} all'"));
        Assert.Equal(0, Ask(Publisher, new RetryOrSkipMessages(name, Id: null, IsRetry: false)));

        var waiting = Report.Failing;
        Assert.Equal(waiting, Ask(Publisher, new RetryOrSkipMessages(name, Id: null, IsRetry: true)));
        Assert.Equal([.. Enumerable.Range(1, waiting), .. Enumerable.Range(401, Later)], ConfirmedBy(subscribers));
    }

    [Theory]
    [InlineData(true, false, true)]
    [InlineData(false, true, true)]
    [InlineData(false, false, false)]
    public void Payloads_should_count_as_memory_only_if_nothing_else_keeps_them(bool isDurable, bool hasFile, bool billsLater)
    {
        // Failed messages may have 4 MiB.
        Service.PeerSettings = Service.PeerSettings with { MemoryShare = new MemoryShare(Reduction: 15.0 / 16) };
        Service.LogSettings = new() { DurableTopics = isDurable ? [new(SimulatedService.Topic) { IsInMemory = true, MinCopies = 1 }] : [] };
        var member = Handle(Member(hasFile), isGroup: true, Postponing(300, seconds: 30));
        PublishInBatches(300, bytes: 20_000);
        PublishObjects(Publisher, Later);
        Run(10);
        Assert.Equal(billsLater ? Later : 0, member.Confirmed.Count);
        Assert.Equal(!billsLater, Warnings.Any(text => text.Contains("wait for their retries")));

        Run(60);
        Assert.Equal(Enumerable.Range(1, 300 + Later), ConfirmedBy(member));
    }

    [Fact]
    public void A_node_that_is_no_replica_should_fetch_postponed_messages_again()
    {
        Service.LogSettings = new() { DurableTopics = [new(SimulatedService.Topic) { IsInMemory = true }] };
        var nodes = Enumerable.Range(0, 4).Select(index => Member(hasFile: index < 3)).ToArray();
        Run(10);
        var subscriber = Handle(nodes[3], isGroup: false, new SimulatedHandler
        {
            Rules = Concurrent,
            React = (message, attempt) => message.Number % 3 == 1 && attempt == 1 ? Postpone(seconds: 300) : default,
        });
        PublishInBatches(300, bytes: 2000);
        Run(290);
        Assert.Equal(200, subscriber.Confirmed.Count);

        Run(30);
        Assert.Equal(Enumerable.Range(1, 300), ConfirmedBy(subscriber));
        Assert.Empty(subscriber.Gaps);
    }

    [Fact]
    public void A_postponed_message_that_no_node_has_any_more_should_be_a_gap_and_come_when_a_file_returns()
    {
        Service.LogSettings = new() { DurableTopics = [new(SimulatedService.Topic) { IsInMemory = true }] };
        var nodes = Enumerable.Range(0, 4).Select(index => Member(hasFile: index < 3)).ToArray();
        Run(10);
        var subscriber = Handle(nodes[3], isGroup: false, Postponing(count: 2, seconds: 300));
        PublishObjects(Publisher, 3);
        Run(200);
        Array.ForEach(nodes[..3], node => node.Crash());
        Run(200);
        Assert.Equal([3], ConfirmedBy(subscriber));
        Assert.Equal(2, subscriber.Gaps.Sum(gap => gap.Count));

        Mend(subscriber);
        Start(nodes[0]);
        Run(60);
        Assert.Equal([1, 2, 3], ConfirmedBy(subscriber));
    }

    [Fact]
    public void Messages_that_use_up_their_attempts_beyond_the_limit_of_parked_ones_should_stay_parked_until_they_are_retried()
    {
        const int Count = 3500;
        Member();
        var node = Member(hasFile: true);
        var handler = new SimulatedHandler { Rules = Concurrent with { MaxAttempts = 2 }, React = (_, _) => Postpone(seconds: 5) };
        var member = Handle(node, isGroup: true, handler);
        PublishInBatches(Count);
        Run(10);
        Assert.Equal(Count, Report.Parked);

        Mend(member);
        Assert.Equal(Count, Ask(node, new RetryOrSkipMessages(NameOf(node, isGroup: true), Id: null, IsRetry: true)));
        Assert.Equal(Enumerable.Range(1, Count), ConfirmedBy(member));
    }

    [Fact]
    public void A_subscriber_that_replaces_another_should_keep_delays_and_order()
    {
        const int Keys = 2100;
        var node = Member(hasFile: true);
        var handler = Postponing(Keys, seconds: 30) with
        {
            Rules = Concurrent with { NeedsOrder = true },
            KeyOf = message => (int)message.Number % Keys,
        };
        var subscriber = Handle(node, isGroup: false, handler);
        PublishInBatches(2 * Keys);
        Run(2);
        subscriber.Start(node.Process);
        Run(20);
        Assert.Equal(Enumerable.Range(1, Keys), NumbersOf(subscriber));

        Run(20);
        Assert.Equal(Enumerable.Range(1, 2 * Keys), ConfirmedBy(subscriber));
    }

    [Fact]
    public void An_operator_should_see_retry_and_skip_a_postponed_message()
    {
        var node = Member(hasFile: true);
        var member = Handle(node, isGroup: true, Postponing(count: 2, seconds: 3600));
        var name = NameOf(node, isGroup: true);
        PublishObjects(node, 2);
        Run(300);
        var failed = Assert.IsType<FailedMessage[]>(Ask(node, new ListFailedMessages(name)));
        Assert.Equal([10, 10], failed.Select(each => each.ContentBytes));

        Ask(node, new RetryOrSkipMessages(name, failed[0].Id, IsRetry: false));
        Ask(node, new RetryOrSkipMessages(name, failed[1].Id, IsRetry: true));
        Assert.Equal([2], ConfirmedBy(member));
        Assert.Equal(0, Report.Failing);
    }

    /// <summary>Returns a handler that postpones the first messages in their first attempt.</summary>
    private static SimulatedHandler Postponing(int count, double seconds) => new()
    {
        Rules = Concurrent,
        React = (message, attempt) => (int)message.Number <= count && attempt == 1 ? Postpone(seconds) : default,
    };

    private static Reaction Postpone(double seconds) => new(AttemptOutcome.Postpones) { RetryDelay = TimeSpan.FromSeconds(seconds) };

    private static SimulatedHandler Throwing(int count) =>
        new() { React = (message, _) => (int)message.Number <= count ? new Reaction(AttemptOutcome.Throws) : default };

    private static void Mend(params SimulatedSubscriber[] subscribers)
    {
        foreach (var subscriber in subscribers)
            subscriber.Handler = subscriber.Handler with { React = (_, _) => default };
    }

    private void PublishInBatches(int count, int bytes = 10)
    {
        var batchSize = bytes > 1000 ? 20 : 500;
        for (var number = 1; number <= count; number++)
        {
            Publisher.Process.Application.Publish(bytes);
            if (number % batchSize == 0 || number == count)
                Run(0.25);
        }
    }
}
