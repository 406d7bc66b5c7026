using System.Collections.Concurrent;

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

    private Task Bill(Confirmable<int> order)
    {
        _billed.Enqueue(order.Message);
        return Task.CompletedTask;
    }
}
