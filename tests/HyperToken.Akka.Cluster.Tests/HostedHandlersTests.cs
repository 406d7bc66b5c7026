using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Hosting;
using HyperToken.Topics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace HyperToken.Clustering.Tests;

/// <summary>How a host starts its handler classes, and what it says about them.</summary>
public sealed class HostedHandlersTests : IAsyncLifetime
{
    private const string Orders = "orders", Billing = "billing";

    private readonly ConcurrentQueue<object> _handled = [];
    private IHost _host = null!;
    private RecordedLog _log = null!;

    private ITopics Topics => ClusterPeer.Of(_host.Services.GetRequiredService<ActorSystem>()).Topics;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
    }

    [Theory]
    [InlineData(Billing, null)]
    [InlineData(null, Billing)]
    public async Task Classes_that_share_a_subscription_should_start_together_and_each_get_its_type(string? name, string? group)
    {
        object[] backlog = [.. Enumerable.Range(0, 100).SelectMany(number => new object[] { new Refund(number), new Order(number) })];
        await StartAsync(akka => akka
            .WithTopicHandler<Recorder<Order>, Order>(Orders, new() { Name = name, Group = group })
            .StartActors(async (_, _) => await Task.WhenAll(backlog.Select(each => Topics.PublishAsync(Orders, each))))
            .WithTopicHandler<Recorder<Refund>, Refund>(Orders, new() { Name = name, Group = group }));

        await Poll.UntilAsync(() => _handled.Count >= backlog.Length, "all are handled");
        Assert.Equal(backlog.ToHashSet(), [.. _handled]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_missing_service_should_be_an_error_at_the_start_unless_a_factory_makes_up_for_it(bool isRegistered)
    {
        await StartAsync(
            akka => akka.WithTopicHandler<Needy<Refund>, Refund>(Orders, new()).WithTopicHandler<Needy<Order>, Order>(Orders, new()),
            services => (isRegistered ? services.AddScoped<Needy<Order>>() : services).AddScoped(_ => new Needy<Refund>(new Database())));

        await _log.WaitForTextAsync("cannot be created");
        var error = Assert.Single(_log.Errors);
        Assert.Contains($"{typeof(Needy<Order>)} cannot be created", error);
        Assert.Contains(nameof(Database), error);
    }

    [Fact]
    public async Task The_health_check_should_name_a_parked_message_until_it_is_skipped()
    {
        await StartAsync(akka => akka.WithTopicHandlerHealthCheck(TimeSpan.FromHours(1)), services => services.AddHealthChecks());
        var id = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        await Topics.HandleAsync<Order>(Orders, new() { Group = Billing }, (order, _) =>
        {
            order.Park("No customer.");
            return Task.FromResult(id.TrySetResult(order.Id));
        });
        await Topics.PublishAsync(Orders, new Order(1));
        await HealthIsAsync(HealthStatus.Degraded, await id.Task.WaitAsync(Poll.Timeout));

        await Topics.Subscriptions.SkipAsync(SubscriptionId.Group(Orders, Billing), await id.Task);
        await HealthIsAsync(HealthStatus.Healthy, "");
    }

    private Task HealthIsAsync(HealthStatus status, string text) => Poll.UntilAsync(
        async () =>
        {
            var report = await _host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
            return report.Entries["hypertoken-handlers"] is var entry && entry.Status == status && $"{entry.Description}".Contains(text);
        },
        $"the handlers are {status}");

    private async Task StartAsync(Action<AkkaConfigurationBuilder> addHandlers, Action<IServiceCollection>? addServices = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddSingleton(_handled).AddAkka("shop", akka => addHandlers(akka
            .AddHocon($"{ClusterNode.Config}\n{RecordedLog.Config}", HoconAddMode.Prepend)
            .AddHocon($$"""hypertoken.topics.durable = [{topic = {{Orders}}, {{ClusterNode.Anywhere}} }]""", HoconAddMode.Prepend)
            .WithHyperToken()
            .StartActors(async (system, _) =>
            {
                _log = RecordedLog.Start(system);
                var cluster = Akka.Cluster.Cluster.Get(system);
                await cluster.JoinAsync(cluster.SelfAddress).WaitAsync(Poll.Timeout);
            })));
        addServices?.Invoke(builder.Services);
        await (_host = builder.Build()).StartAsync();
    }

    private sealed record Order(int Number);

    private sealed record Refund(int Number);

    private sealed class Database
    {
        public Task Saved { get; } = Task.CompletedTask;
    }

    private sealed class Recorder<T>(ConcurrentQueue<object> handled) : ITopicHandler<T>
    {
        public Task HandleAsync(Confirmable<T> message, CancellationToken cancellationToken)
        {
            handled.Enqueue(message.Message!);
            return Task.CompletedTask;
        }
    }

    private sealed class Needy<T>(Database database) : ITopicHandler<T>
    {
        public Task HandleAsync(Confirmable<T> message, CancellationToken cancellationToken) => database.Saved;
    }
}
