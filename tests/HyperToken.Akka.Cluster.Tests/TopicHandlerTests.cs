using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Hosting;
using HyperToken.Topics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HyperToken.Clustering.Tests;

/// <summary>Handler classes that <c>WithTopicHandler</c> runs, on a cluster of one node.</summary>
public sealed class TopicHandlerTests : IAsyncLifetime
{
    private static readonly SubscriptionId Group = SubscriptionId.Group("orders", "billing");

    private readonly Journal _journal = new();
    private IHost? _host;

    private ITopics Topics => ClusterPeer.Of(_host!.Services.GetRequiredService<ActorSystem>()).Topics;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await (_host?.StopAsync() ?? Task.CompletedTask);
        _host?.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_message_should_get_a_scope_and_a_handler_that_are_disposed_once(bool isRegistered)
    {
        await StartAsync<Billing>(services => _ = isRegistered ? services.AddScoped<Billing>() : services);
        await Topics.PublishAsync("orders", new Order(7));
        await Topics.PublishAsync("orders", new Order(8));
        await JournalReadsAsync(
            "Order 7 in scope 1", "handler 1 disposed", "scope 1 disposed", "Order 8 in scope 2", "handler 2 disposed", "scope 2 disposed");
    }

    [Fact]
    public async Task A_handler_should_get_subtypes_and_no_other_types()
    {
        await StartAsync<Billing>();
        await Topics.PublishAsync("orders", new Complaint(7));
        await Topics.PublishAsync("orders", new Rush(8));
        await JournalReadsAsync("Rush 8 in scope 1", "handler 1 disposed", "scope 1 disposed");
    }

    [Fact]
    public async Task A_constructor_that_throws_should_count_as_a_failed_attempt()
    {
        await StartAsync<Broken>();
        await Topics.PublishAsync("orders", new Order(7));

        // Asking fails until the group has formed, which its first attempt shows.
        await JournalReadsAsync("scope 1 disposed", "scope 2 disposed");
        await Poll.UntilAsync(async () => await Topics.Subscriptions.FailedAsync(Group) is [{ IsParked: true }], "the order is parked");
        var parked = Assert.Single(await Topics.Subscriptions.FailedAsync(Group));
        Assert.Equal((2, "InvalidOperationException: No database in scope 2."), (parked.Attempts, parked.Cause));
    }

    [Fact]
    public async Task A_stopping_host_should_stop_its_services_before_it_cancels_a_handler()
    {
        await StartAsync<Endless>(services => services.AddHostedService(_ => new OnStop(async () =>
        {
            await Topics.PublishAsync("orders", new Order(7));
            await JournalReadsAsync("Order 7 began in scope 1");
            _journal.Lines.Enqueue("service stopped");
        })));
        using var host = _host!;
        await host.StopAsync().WaitAsync(Poll.Timeout);
        _host = null;
        await JournalReadsAsync("Order 7 began in scope 1", "service stopped", "cancelled", "scope 1 disposed");
    }

    private async Task JournalReadsAsync(params string[] lines)
    {
        await Poll.UntilAsync(() => _journal.Lines.Count >= lines.Length, $"the journal ends with '{lines[^1]}'");
        Assert.Equal(lines, _journal.Lines);
    }

    private async Task StartAsync<THandler>(Action<IServiceCollection>? addServices = null)
        where THandler : class, ITopicHandler<Order>
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddSingleton(_journal).AddScoped<Session>().AddAkka("shop", akka => akka
            .AddHocon(ClusterNode.Config, HoconAddMode.Prepend)
            .AddHocon("hypertoken.log.drain-timeout = 1 s", HoconAddMode.Prepend)
            .WithHyperToken()
            .WithTopicHandler<THandler, Order>("orders", new()
            {
                Group = "billing",
                MaxAttempts = 2,
                Backoff = TimeSpan.FromMilliseconds(1),
                Timeout = Timeout.InfiniteTimeSpan,
            }));
        addServices?.Invoke(builder.Services);
        await (_host = builder.Build()).StartAsync();
        var cluster = Akka.Cluster.Cluster.Get(_host.Services.GetRequiredService<ActorSystem>());
        await cluster.JoinAsync(cluster.SelfAddress).WaitAsync(Poll.Timeout);
    }

    private record Order(int Number);

    private sealed record Rush(int Number) : Order(Number);

    private sealed record Complaint(int Number);

    private sealed class Journal
    {
        private int _scopes;

        public ConcurrentQueue<string> Lines { get; } = [];

        public int NextScope() => Interlocked.Increment(ref _scopes);
    }

    private sealed class Session(Journal journal) : IDisposable
    {
        public int Scope { get; } = journal.NextScope();

        public void Dispose() => journal.Lines.Enqueue($"scope {Scope} disposed");
    }

    private sealed class Billing(Session session, Journal journal) : ITopicHandler<Order>, IAsyncDisposable
    {
        public async Task HandleAsync(Confirmable<Order> message, CancellationToken cancellationToken)
        {
            await Task.Yield();
            journal.Lines.Enqueue($"{message.Message.GetType().Name} {message.Message.Number} in scope {session.Scope}");
        }

        public async ValueTask DisposeAsync()
        {
            await Task.Yield();
            journal.Lines.Enqueue($"handler {session.Scope} disposed");
        }
    }

    private sealed class Broken : ITopicHandler<Order>
    {
        public Broken(Session session) => throw new InvalidOperationException($"No database in scope {session.Scope}.");

        public Task HandleAsync(Confirmable<Order> message, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class Endless(Session session, Journal journal) : ITopicHandler<Order>
    {
        public async Task HandleAsync(Confirmable<Order> message, CancellationToken cancellationToken)
        {
            journal.Lines.Enqueue($"Order {message.Message.Number} began in scope {session.Scope}");
            await Task.Delay(Timeout.Infinite, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            journal.Lines.Enqueue("cancelled");
        }
    }

    private sealed class OnStop(Func<Task> stop) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => stop();
    }
}
