using Akka.Actor;
using Akka.Cluster;
using HyperToken.Clustering.Tests.Hosts;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace HyperToken.Clustering.Tests;

public sealed class ExpulsionTests
{
    /// <summary>Each letter is a node, and b is the one that decides.</summary>
    [Theory]
    [InlineData("abc", "ac", "", true)]
    [InlineData("abc", "a", "c", true)]
    [InlineData("abc", "a", "a", false)]
    [InlineData("abc", "", "ac", false)]
    [InlineData("abcde", "ac", "ac", false)]
    [InlineData("bc", "ade", "", false)]
    [InlineData("ab", "a", "", true)]
    [InlineData("bc", "c", "", false)]
    public void A_quarantine_should_count_only_on_the_losing_side(string members, string quarantining, string unreachable, bool isExpelled)
    {
        var expulsion = new Expulsion(AddressOf('b'));
        ForEach(members, node => expulsion.OnMember(node, MemberStatus.Up));
        ForEach(quarantining, expulsion.OnQuarantinedBy);
        ForEach(unreachable, expulsion.OnUnreachable);
        Assert.Equal(isExpelled, expulsion.Reason is not null);

        // Another resolver may let this node win after all.
        ForEach(quarantining, node => expulsion.OnMember(node, MemberStatus.Down));
        Assert.Null(expulsion.Reason);

        static Address AddressOf(char node) => new("akka.tcp", "shop", "127.0.0.1", node);

        static void ForEach(string nodes, Action<Address> action) => nodes.Select(AddressOf).ToList().ForEach(action);
    }

    [Fact]
    public async Task A_downed_node_should_not_be_ready_and_refuse_on_every_topic()
    {
        await using var host = new TestHost();
        host.AddAkka("akka.cluster.run-coordinated-shutdown-when-down = off")
            .AddHyperToken(options =>
            {
                options.DurableTopics = [new("durable") { InMemory = true, MinCopies = 1 }];
                options.SelectiveTopics = ["selective"];
            })
            .AddHealthChecks();
        await host.JoinAsync();
        var (topics, health) = (ClusterPeer.Of(host.System).Topics, host.Services.GetRequiredService<HealthCheckService>());
        Func<Task>[] calls =
        [
            () => topics.PublishAsync("plain", 1),
            () => topics.PublishAsync("selective", 1),
            () => topics.PublishAsync("durable", 1),
            () => topics.PublishAcknowledgedAsync("plain", 1, TimeSpan.FromSeconds(1)),
            () => topics.SendAsync("name", 1),
            () => ClusterPeer.Of(host.System).Peer.BroadcastAsync("news", new byte[1]),
        ];
        await Task.WhenAll(calls.Select(call => call()));

        Cluster.Get(host.System).Down(Cluster.Get(host.System).SelfAddress);
        await Poll.UntilAsync(
            async () => (await health.CheckHealthAsync()).Entries["hypertoken"]
                is { Status: HealthStatus.Unhealthy, Description: "The cluster has downed this node." },
            "the node is not ready");
        foreach (var call in calls)
            Assert.Contains("downed", (await Assert.ThrowsAsync<PeerUnavailableException>(call)).Message);
    }
}
