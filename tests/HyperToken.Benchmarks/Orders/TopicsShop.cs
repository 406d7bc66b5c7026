using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using Akka.Serialization;
using HyperToken.Clustering;
using HyperToken.Topics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Membership = Akka.Cluster.Cluster;

namespace HyperToken.Benchmarks.Orders;

/// <summary>README's example without its web server.</summary>
internal static class TopicsShop
{
    private static readonly string HyperionHocon = $"""
        akka.extensions = ["HyperToken.Serializers.HyperionExtension, HyperToken.Akka.Hyperion"]
        hypertoken.hyperion.types = ["{typeof(Order).AssemblyQualifiedName}"]
        """;

    /// <summary>Returns the call that publishes an order, once all nodes are up.</summary>
    public static async Task<Func<Order, Task>> StartAsync(OrderSystem system, NodeSetup setup, Ledger ledger)
    {
        var file = Path.Combine(setup.Folder, $"{setup.Node}.db");
        string[] idleTopics = [.. Enumerable.Range(1, setup.IdleTopics).Select(number => $"idle-{number}")];
        var hocon = $$"""
            akka {
              loglevel = ERROR
              stdout-loglevel = ERROR
              actor.provider = cluster
              remote.dot-netty.tcp { hostname = 127.0.0.1, port = {{setup.FirstPort + setup.Node}} }
              cluster.seed-nodes = ["akka.tcp://shop@127.0.0.1:{{setup.FirstPort}}"]
            }
            {{(system.IsDurable ? ReadmeSettings.DurableWith(idleTopics, isInMemory: !system.HasFiles) : "")}}
            {{(system.HasFiles ? $"hypertoken.log {{ path = \"\"\"{file}\"\"\", sync = {system.Sync} }}" : "")}}
            {{(system.HasHyperion ? HyperionHocon : "")}}
            {{setup.Hocon}}
            """;
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(ledger).AddAkka("shop", akka => idleTopics
            .Aggregate(akka, (all, topic) => all.WithTopicHandler<Idle, string>(topic, new() { Group = ReadmeSettings.Group }))
            .AddHocon(hocon, HoconAddMode.Prepend)
            .WithTopicHandler<Billing, Order>(
                ReadmeSettings.Topic, new() { Group = ReadmeSettings.Group, OrderBy = system.IsOrdered ? order => order.Customer : null }));
        builder.Services.AddHyperToken();
        var host = builder.Build();
        await host.StartAsync();

        var actors = host.Services.GetRequiredService<ActorSystem>();
        if (system.HasHyperion && actors.Serialization.FindSerializerForType(typeof(Order)) is NewtonSoftJsonSerializer)
            throw new InvalidOperationException("Hyperion did not start, so its column would measure JSON.");

        var membership = Membership.Get(actors);
        while (membership.State.Members.Count(member => member.Status == MemberStatus.Up) < setup.Nodes)
            await Task.Delay(200);

        var topics = host.Services.GetRequiredService<ITopics>();
        await Task.WhenAll(idleTopics.Select(topic => topics.PublishAsync(topic, "first")));
        return order => topics.PublishAsync(ReadmeSettings.Topic, order);
    }

    private sealed class Idle : ITopicHandler<string>
    {
        public Task HandleAsync(Confirmable<string> message, CancellationToken stop) => Task.CompletedTask;
    }

    private sealed class Billing(Ledger ledger) : ITopicHandler<Order>
    {
        public Task HandleAsync(Confirmable<Order> order, CancellationToken stop)
        {
            ledger.CountBilled(order.Message);
            return Task.CompletedTask;
        }
    }
}
