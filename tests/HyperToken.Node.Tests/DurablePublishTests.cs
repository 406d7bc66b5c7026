using System.Net;
using System.Threading.Channels;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using HyperToken.Clustering;
using HyperToken.Relay.Overlay;

namespace HyperToken.Node.Tests;

/// <summary>The verb <c>publish</c>, beside a cluster with durable topics.</summary>
[Collection("networks")]
public sealed class DurablePublishTests : IAsyncLifetime
{
    private const string Secret = "hypertoken.network-secret = correct-horse-battery";

    private readonly ActorSystem _system = ActorSystem.Create("shop", ConfigurationFactory.ParseString($$"""
        akka { loglevel = OFF, actor.provider = cluster, remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 } }
        {{Secret}}
        hypertoken.topics.durable = [{topic = orders, in-memory = on, min-copies = 1}, invoices]
        hypertoken.publish.max-wait = 3 s
        """).WithFallback(LongTimeouts.Sockets));

    private readonly TemporaryFile _config = new($"{LongTimeouts.Sockets}\n{Secret}");
    private OverlayListener _listener = null!;
    private ClusterPeer _node = null!;

    private string[] Join => [$"--join={_listener.Endpoint}", $"--config={_config.Path}"];

    public async Task InitializeAsync()
    {
        _listener = await OverlayListener.StartAsync(new IPEndPoint(IPAddress.Loopback, 0));
        await Cluster.Get(_system).JoinAsync(Cluster.Get(_system).SelfAddress).WaitAsync(Poll.Timeout);
        _node = await ClusterPeer.StartAsync(_system, new ClusterPeerOptions { Address = $"ws://{_listener.Endpoint}" });
        _listener.Serve(_node.Peer);
        await _node.Tried;
    }

    public async Task DisposeAsync()
    {
        await _listener.DisposeAsync();
        await _system.Terminate();
        _config.Dispose();
    }

    [Fact]
    public async Task A_group_that_begins_later_should_get_every_line_in_order()
    {
        string[] sent = [.. Enumerable.Range(0, 100).Select(number => $"order {number}")];

        using var publish = await NodeProcess.RunAsync(sent, ["publish", "orders", "-", .. Join]);

        Assert.Equal((0, "100 messages for orders reached at least 1 peer"), (publish.ExitCode, publish.Output.Trim()));
        var handled = Channel.CreateUnbounded<string>();
        await _node.Topics.HandleAsync<string>(
            "orders", new() { Group = "billing" }, (order, stop) => handled.Writer.WriteAsync(order.Message, stop).AsTask());
        Assert.Equal(sent, await handled.Reader.ReadAllAsync().Take(sent.Length).ToArrayAsync().AsTask().WaitAsync(Poll.Timeout));
    }

    [Fact]
    public async Task A_refusal_should_fail_the_command_with_its_reason()
    {
        using var publish = await NodeProcess.RunAsync(["tea"], ["publish", "invoices", "-", .. Join]);

        Assert.Equal(1, publish.ExitCode);
        Assert.Contains("message 1 was not published: The durable topic 'invoices' refuses the message: it needs 2 copies", publish.Error);
    }
}
