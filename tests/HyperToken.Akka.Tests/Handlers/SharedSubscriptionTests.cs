using System.Collections.Concurrent;
using HyperToken.Topics;

namespace HyperToken.Tests.Handlers;

/// <summary>Handlers for different types under one name, or in one group.</summary>
public sealed class SharedSubscriptionTests : HandlerTestKit
{
    private readonly ConcurrentQueue<(Type Handler, object Message, bool IsMarked)> _handled = [];

    public static TheoryData<string?, string?> Kinds => new() { { Billing, null }, { null, Billing } };

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Each_handler_should_get_its_type_from_a_backlog_once(string? name, string? group)
    {
        var topics = (await StartTopicsAsync(1))[0];
        var all = await PublishPairsAsync(topics, 100);
        await HandleAsync<Order>(topics, new() { Name = name, Group = group, Start = SubscriptionStart.Beginning });
        await UntilAsync(() => Assert.NotEmpty(_handled));
        await HandleAsync<Refund>(topics, new() { Name = name, Group = group, Start = SubscriptionStart.Beginning });

        await HandledAsync(all);
        Assert.All(_handled, each => Assert.Equal((each.Message.GetType(), false), (each.Handler, each.IsMarked)));
        if (name is not null)
            Assert.Equal(all, _handled.Select(each => each.Message));
    }

    [Fact]
    public async Task Members_on_different_nodes_should_each_get_their_type_even_across_a_restart()
    {
        var nodes = await StartTopicsAsync(2);
        await HandleAsync<Order>(nodes[0], new() { Group = Billing });
        await (await HandleAsync<Refund>(nodes[1], new() { Group = Billing })).DisposeAsync();
        var all = await PublishPairsAsync(nodes[0], 50);
        await UntilAsync(() => Assert.Equal(50, _handled.Count));
        await HandleAsync<Refund>(nodes[1], new() { Group = Billing });

        await HandledAsync(all);
        Assert.DoesNotContain(_handled, each => each.IsMarked);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_handler_should_miss_nothing_while_others_come_and_go(string? name, string? group)
    {
        var peers = await StartNetworkAsync(2, "hypertoken.topics.selective = [\">\"]");
        var (there, here) = (await HyperTokenTopics.StartAsync(peers[0]), await HyperTokenTopics.StartAsync(peers[1]));
        await HandleAsync<Order>(here, new() { Name = name, Group = group });
        var changing = Task.Run(async () =>
        {
            for (var i = 0; i < 3; i++)
                await (await HandleAsync<Refund>(here, new() { Name = name, Group = group })).DisposeAsync();
        });
        var count = 0;
        while (count < 2000 && !changing.IsCompleted)
            await there.PublishAsync(Orders, new Order(count++));

        await changing.WaitAsync(WaitTimeout);
        await there.PublishAsync(Orders, new Order(count++));
        await HandledAsync([.. Enumerable.Range(0, count).Select(number => new Order(number))]);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_key_should_keep_its_order_across_types_although_the_options_differ(string? name, string? group)
    {
        var (topics, release) = ((await StartTopicsAsync(1))[0], new TaskCompletionSource());
        await Task.WhenAll(
            HandleAsync<Order>(
                topics, new() { Name = name, Group = group, OrderBy = order => order.Number, Concurrency = 4 },
                order => order.Number == 0 ? release.Task : Task.CompletedTask),
            HandleAsync<Refund>(topics, new() { Name = name, Group = group, OrderBy = refund => refund.Number, Concurrency = 8 }));
        var all = await PublishPairsAsync(topics, 10);
        await HandledAsync(all[2..]);
        release.SetResult();
        await HandledAsync(all);
        await WarnedAsync("different options", "Concurrency = 4");
    }

    [Fact]
    public async Task A_group_should_not_keep_the_keys_of_a_member_that_has_left()
    {
        var (topics, release) = ((await StartTopicsAsync(1))[0], new TaskCompletionSource());
        var first = await HandleAsync<Order>(topics, new() { Group = Billing, OrderBy = _ => "all" });
        await HandleAsync<Order>(
            topics, new() { Group = Billing, OrderBy = order => order.Number, Concurrency = 2 },
            order => order.Number == 0 ? release.Task : Task.CompletedTask);
        await first.DisposeAsync();

        await topics.PublishAsync(Orders, new Order(0));
        await topics.PublishAsync(Orders, new Order(1));

        await HandledAsync([new Order(1)]);
        release.SetResult();
    }

    [Fact]
    public async Task A_message_should_go_to_the_latest_handler_of_its_most_specific_type()
    {
        var topics = (await StartTopicsAsync(1))[0];
        await HandleAsync<object>(topics, new() { Name = Billing });
        var replaced = await HandleAsync<Order>(topics, new() { Name = Billing }, _ => throw new FormatException());
        await HandleAsync<Order>(topics, new() { Name = Billing });
        await replaced.DisposeAsync();
        await HandledAsync(await PublishPairsAsync(topics, 1));
        Assert.Equal([typeof(Order), typeof(object)], _handled.Select(each => each.Handler));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Only_another_class_of_the_same_name_should_be_parked(string? name, string? group)
    {
        var topics = (await StartTopicsAsync(1))[0];
        await HandleAsync<Envelope<Order>>(topics, new() { Name = name, Group = group });
        await topics.PublishAsync(Orders, new Envelope<Refund>(new(1)));
        await topics.PublishAsync(Orders, new Envelope<Kitchen.Order>(new(2)));
        await topics.PublishAsync(Orders, new Envelope<Handlers.Order>(new(3)));

        var id = name is null ? SubscriptionId.Group(Orders, Billing) : SubscriptionId.Named(Orders, Billing);
        await UntilAsync(async () =>
        {
            var failed = Assert.Single(await topics.Subscriptions.FailedAsync(id));
            Assert.Equal((new Envelope<Handlers.Order>(new(3)), true), (failed.Message, failed.IsParked));
            Assert.Contains("[StableName]", failed.Cause);
        });
    }

    private static async Task<object[]> PublishPairsAsync(ITopics topics, int count)
    {
        object[] all = [.. Enumerable.Range(0, count).SelectMany(number => new object[] { new Order(number), new Refund(number) })];
        await Task.WhenAll(all.Select(each => topics.PublishAsync(Orders, each)));
        return all;
    }

    private Task HandledAsync(object[] all) =>
        UntilAsync(() => Assert.Equal(all.Select(each => $"{each}").Order(), _handled.Select(each => $"{each.Message}").Order()));

    private Task<IAsyncDisposable> HandleAsync<T>(ITopics topics, SubscriptionOptions<T> options, Func<T, Task>? work = null) =>
        topics.HandleAsync(Orders, options, async (message, _) =>
        {
            await (work?.Invoke(message.Message) ?? Task.CompletedTask);
            _handled.Enqueue((typeof(T), message.Message!, message.MayBeRepeated));
        }).WaitAsync(WaitTimeout);

    private sealed record Order(int Number);

    private sealed record Refund(int Number);

    private sealed record Envelope<T>(T Content);

    private static class Kitchen
    {
        public sealed record Order(int Number);
    }
}

/// <summary>The order as another service declares it.</summary>
internal sealed record Order(int Number);
