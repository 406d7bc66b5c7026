using System.Text;
using Akka.Actor;
using Akka.Cluster;
using HyperToken.Clustering;
using HyperToken.Node.Tests.Simulate;

namespace HyperToken.Node.Tests;

/// <summary>When a purge returns, no file of the running node has the bytes of the topic's messages.</summary>
public sealed class PurgedBytesTests : IAsyncLifetime
{
    private const string Purged = "card 4111-1111";
    private const string Kept = "invoice 2027-17";

    private readonly TemporaryFolder _folder = new();
    private ActorSystem _system = null!;
    private ClusterPeer _peer = null!;

    [UnixTheory]
    [InlineData(1)]
    [InlineData(100)]
    [InlineData(2_000)]
    public async Task A_purge_should_overwrite_its_messages_and_no_others(int repetitions)
    {
        var topics = _peer.Topics;
        await topics.HandleAsync<string>("orders", new() { Group = "billing" }, ParkAsync);
        for (var number = 0; number < 200; number++)
        {
            await topics.PublishAsync("orders", string.Concat(Enumerable.Repeat(Purged, repetitions)));
            await topics.PublishAsync("invoices", Kept);
        }

        Assert.NotEmpty(FilesWith(Purged));

        Assert.Equal(200, await topics.Subscriptions.PurgeAsync("orders"));

        Assert.Empty(FilesWith(Purged));
        Assert.Equal(["log.db"], FilesWith(Kept));

        static Task ParkAsync(Confirmable<string> order, CancellationToken stop)
        {
            order.Park("The card is blocked.");
            return Task.CompletedTask;
        }
    }

    public async Task InitializeAsync()
    {
        _system = ActorSystem.Create("shop", $$"""
            akka.loglevel = ERROR
            akka.actor.provider = cluster
            akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 }
            hypertoken.log { path = "{{_folder.Path}}/log.db", sync = off }
            hypertoken.topics.durable = [{topic = orders, min-copies = 1}, {topic = invoices, min-copies = 1}]
            """);
        var cluster = Cluster.Get(_system);
        cluster.Join(cluster.SelfAddress);
        _peer = await ClusterPeer.StartAsync(_system);
    }

    public async Task DisposeAsync()
    {
        await _system.Terminate();
        await _peer.Peer.Log.Closed;
        _folder.Dispose();
    }

    /// <summary>The lock file is empty, and cannot be opened.</summary>
    private string[] FilesWith(string text) =>
        [.. _folder.Files.Where(name => name != "log.db-lock" && Read(name).AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0)];

    private byte[] Read(string name) => File.ReadAllBytes(Path.Combine(_folder.Path, name));
}
