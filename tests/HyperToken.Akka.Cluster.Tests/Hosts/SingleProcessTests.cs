using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using HyperToken.Configuration;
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
    public async Task A_host_without_a_log_file_should_not_start_with_a_durable_topic()
    {
        await using var host = Create(_ => { }, isInMemory: false);

        var refusal = await Assert.ThrowsAsync<HyperTokenConfigurationException>(host.StartAsync);

        Assert.Contains("LogPath", refusal.Message);
        Assert.Contains("InMemory", refusal.Message);
    }

    [Fact]
    public async Task A_node_should_refuse_every_message_until_it_has_joined()
    {
        await using var host = Create(akka => akka.AddHocon($"{ClusterNode.Config}\nhypertoken.ask-timeout = 8 s", HoconAddMode.Prepend));
        await host.StartAsync();
        var node = ClusterPeer.Of(host.System);
        Task[] calls =
        [
            node.Topics.PublishAsync("orders", "tea"),
            node.Topics.PublishAsync("prices", "tea"),
            node.Topics.PublishAcknowledgedAsync("prices", "tea", TimeSpan.FromSeconds(1)),
            node.Topics.PublishStoredAsync("prices", "tea", copies: 1, TimeSpan.FromSeconds(1)),
            node.Peer.BroadcastAsync("news", new byte[1]),
        ];

        foreach (var call in calls)
            Assert.Contains("has not joined", (await Assert.ThrowsAsync<PeerBusyException>(() => call)).Message);

        await Cluster.Get(host.System).JoinAsync(Cluster.Get(host.System).SelfAddress).WaitAsync(Poll.Timeout);
        await Poll.UntilAsync(() => node.Peer.Sender.Gate.IsOpen, "the node has joined");
        await node.Topics.PublishAsync("prices", "tea");
    }

    private static TestHost Create(Action<AkkaConfigurationBuilder> configure, bool isInMemory = true)
    {
        var host = new TestHost();
        host.Builder.Services
            .AddAkka("shop", akka => configure(akka.AddHocon("akka { loglevel = OFF, stdout-loglevel = OFF }", HoconAddMode.Prepend)))
            .AddHyperToken(options => options.DurableTopics = [new("orders") { InMemory = isInMemory }]);
        return host;
    }
}
