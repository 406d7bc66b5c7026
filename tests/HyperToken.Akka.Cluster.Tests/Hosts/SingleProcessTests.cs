using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using HyperToken.Topics;
using Microsoft.Extensions.DependencyInjection;

namespace HyperToken.Clustering.Tests.Hosts;

public sealed class SingleProcessTests
{
    [Fact]
    public async Task Hosts_without_cluster_settings_should_each_handle_their_own_durable_topic()
    {
        await using TestHost first = Create(_ => { }), second = Create(_ => { });
        foreach (var (host, item) in new[] { (first, "tea"), (second, "cup") })
        {
            await host.StartAsync();
            var topics = host.Services.GetRequiredService<ITopics>();
            var billed = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
            await topics.PublishAsync("orders", item);
            await topics.HandleAsync<string>(
                "orders", new() { Group = "billing" }, (order, _) => Task.FromResult(billed.TrySetResult(order.Message)));

            Assert.Equal(item, await billed.Task.WaitAsync(Poll.Timeout));
            Assert.Equal("akka.local", Cluster.Get(host.System).SelfAddress.Protocol);
        }
    }

    [Theory]
    [InlineData("akka.cluster.seed-nodes = []")]
    [InlineData("akka.remote.dot-netty.tcp.port = 0")]
    [InlineData("akka.discovery.method = config")]
    public async Task A_host_with_a_part_of_the_cluster_settings_should_not_run_alone(string setting)
    {
        await using var host = Create(akka => akka.AddHocon(setting, HoconAddMode.Prepend));
        Assert.Contains("provider = cluster", (await Assert.ThrowsAsync<InvalidOperationException>(host.StartAsync)).Message);
    }

    [Fact]
    public async Task A_host_that_chooses_its_provider_in_code_should_keep_its_transport()
    {
        await using var host = Create(akka => akka.WithActorRefProvider(ProviderSelection.Cluster.Instance));
        Assert.False(host.Services.GetRequiredService<AkkaConfigurationBuilder>().Configuration.Value.HasPath("akka.remote"));
    }

    [Fact]
    public async Task A_node_without_seed_nodes_should_refuse_a_durable_message()
    {
        await using var host = Create(akka => akka.AddHocon(
            $"{ClusterNode.Config}\nhypertoken.publish.max-wait = 1 s", HoconAddMode.Prepend));
        await host.StartAsync();
        await Assert.ThrowsAsync<PeerBusyException>(() => host.Services.GetRequiredService<ITopics>().PublishAsync("orders", "tea"));
    }

    private static TestHost Create(Action<AkkaConfigurationBuilder> configure)
    {
        var host = new TestHost();
        host.Builder.Services
            .AddAkka("shop", akka => configure(akka.AddHocon("akka { loglevel = OFF, stdout-loglevel = OFF }", HoconAddMode.Prepend)))
            .AddHyperToken(options => options.DurableTopics = ["orders"]);
        return host;
    }
}
