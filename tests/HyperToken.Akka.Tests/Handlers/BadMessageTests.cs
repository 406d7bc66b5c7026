using System.Collections.Concurrent;
using HyperToken.Topics;

namespace HyperToken.Tests.Handlers;

/// <summary>One bad message costs one message. The simulator's tests have the details of the rules.</summary>
public sealed class BadMessageTests : HandlerTestKit
{
    private readonly ConcurrentQueue<int> _billed = [];

    public static TheoryData<string?, string?> Kinds => new() { { Billing, null }, { null, Billing } };

    [Fact]
    public async Task A_handler_that_ignores_its_token_should_lose_its_slot()
    {
        var (topics, never) = ((await StartTopicsAsync(1))[0], new TaskCompletionSource());
        var options = new SubscriptionOptions<int> { Group = Billing, Timeout = TimeSpan.FromMilliseconds(200) };
        await topics.HandleAsync(Orders, options, (order, _) => order.Message == 0 ? never.Task : Bill(order));
        for (var number = 0; number <= 20; number++)
            await topics.PublishAsync(Orders, number);

        await UntilAsync(() => Assert.Equal(Enumerable.Range(1, 20), _billed.Distinct().Order()));
        never.SetResult();
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    [Trait("Category", "Slow")]
    public async Task A_failing_key_should_hold_up_no_other_and_catch_up_in_order(string? name, string? group)
    {
        var (topics, fix) = ((await StartTopicsAsync(1))[0], new TaskCompletionSource());
        var options = new SubscriptionOptions<int> { Name = name, Group = group, OrderBy = order => order % 5 };
        await topics.HandleAsync(Orders, options with { MaxBackoff = options.Backoff }, (order, _) =>
            order.Message % 5 == 0 && !fix.Task.IsCompleted ? throw new InvalidOperationException("A bug.") : Bill(order));
        for (var number = 0; number < 20_000; number++)
            await topics.PublishAsync(Orders, number);

        await UntilAsync(() => Assert.Equal(16_000, _billed.Count));
        fix.SetResult();
        await UntilAsync(() => Assert.Equal(Enumerable.Range(0, 4000).Select(each => 5 * each), _billed.Skip(16_000)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_group_should_bill_later_orders_behind_thousands_that_its_handler_postpones_or_throws_for(bool throws)
    {
        var topics = (await StartTopicsAsync(1))[0];
        await topics.HandleAsync(Orders, new SubscriptionOptions<int> { Group = Billing }, (order, _) =>
        {
            if (order.Message >= 2100)
                return Bill(order);
            if (throws)
                throw new InvalidOperationException("A bug.");

            order.Retry(TimeSpan.FromHours(1));
            return Task.CompletedTask;
        });
        for (var number = 0; number < 2120; number++)
            await topics.PublishAsync(Orders, number);

        await UntilAsync(() => Assert.Equal(Enumerable.Range(2100, 20), _billed.Order()));
    }

    [Fact]
    public async Task A_strict_order_should_hold_behind_a_postponed_message()
    {
        var topics = (await StartTopicsAsync(1))[0];
        var postponed = new TaskCompletionSource();
        await topics.HandleAsync(Orders, new SubscriptionOptions<int> { Name = Billing }, (order, _) =>
        {
            if (postponed.TrySetResult())
                order.Retry(TimeSpan.FromHours(1));
            else
                _billed.Enqueue(order.Message);

            return Task.CompletedTask;
        });
        for (var number = 0; number < 200; number++)
            await topics.PublishAsync(Orders, number);

        await postponed.Task.WaitAsync(WaitTimeout);
        var subscription = Assert.Single(await topics.Subscriptions.ListAsync()).Id;
        await UntilAsync(async () => Assert.Single(await topics.Subscriptions.FailedAsync(subscription)));
        Assert.Empty(_billed);

        await topics.Subscriptions.RetryAsync(subscription, (await topics.Subscriptions.FailedAsync(subscription))[0].Id);
        await UntilAsync(() => Assert.Equal(Enumerable.Range(0, 200), _billed));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task The_messages_that_an_outage_has_parked_should_be_retried_when_it_ends(string? name, string? group)
    {
        var topics = (await StartTopicsAsync(1))[0];
        var end = new TaskCompletionSource();
        var options = new SubscriptionOptions<int> { Name = name, Group = group, MaxAttempts = 1 };
        await topics.HandleAsync(Orders, options, (order, _) => end.Task.IsCompleted ? Bill(order) : throw new TimeoutException());
        await PublishAsync(topics, 0, 30);
        await WarnedAsync("may be an outage");

        end.SetResult();
        await topics.PublishAsync(Orders, 30);

        await UntilAsync(() => Assert.Equal(Enumerable.Range(0, 31), _billed.Order()));
    }

    [Fact]
    public async Task Without_the_detection_of_outages_a_batch_of_bad_messages_should_cost_one_call_each()
    {
        var topics = await HyperTokenTopics.StartAsync((await StartNetworkAsync(1, "hypertoken.log.detect-outages = off"))[0]);
        var calls = new ConcurrentQueue<int>();
        await topics.HandleAsync(Orders, new SubscriptionOptions<int> { Name = Billing, MaxAttempts = 1 }, (order, _) =>
        {
            calls.Enqueue(order.Message);
            return order.Message < 15 ? throw new FormatException() : Bill(order);
        });

        // With detection, a probe would come between the two good messages.
        for (var number = 0; number < 17; number++)
            await topics.PublishAsync(Orders, number);

        await UntilAsync(() => Assert.Equal([15, 16], _billed));
        Assert.Equal(Enumerable.Range(0, 17), calls);
    }

    private Task Bill(Confirmable<int> order)
    {
        _billed.Enqueue(order.Message);
        return Task.CompletedTask;
    }
}
