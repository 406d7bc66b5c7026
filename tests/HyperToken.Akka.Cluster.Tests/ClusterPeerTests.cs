using System.Net;
using Akka.Actor;
using Akka.Event;
using HyperToken.Overlay.Identity;
using HyperToken.Peers;
using HyperToken.Relay.Overlay;
using HyperToken.Topics;

namespace HyperToken.Clustering.Tests;

/// <summary>Nodes of one cluster, linked over Akka.Remote.</summary>
public sealed class ClusterPeerTests : IAsyncLifetime
{
    /// <summary>A peer without an address relies on others that run all the time.</summary>
    private const string ServesLeaves = $"hypertoken {{ strategy = hybrid, supernode.permanent = on }}\n{Secret}";

    private const string Secret = "hypertoken.network-secret = the-secret-of-the-shop";

    private ClusterNode[] _nodes = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var node in _nodes)
            await node.DisposeAsync();
    }

    [Fact]
    public async Task Every_node_should_hear_each_object_once()
    {
        _nodes = await ClusterNode.StartAsync(3);
        foreach (var node in _nodes)
            await node.PublishAsync(new Greeting($"from {node.Address.Port}"));

        var all = _nodes.Select(node => $"from {node.Address.Port}").Order().ToArray();
        foreach (var node in _nodes)
            await Poll.UntilAsync(() => node.Received.Count >= _nodes.Length, "it has all greetings");

        Assert.All(_nodes, node => Assert.Equal(all, node.Received.Cast<Greeting>().Select(greeting => greeting.Text).Order()));
    }

    [Fact]
    public async Task A_node_whose_options_were_refused_should_start_with_others()
    {
        using var system = ActorSystem.Create("shop", ClusterNode.Config);
        var open = new ClusterPeerOptions { Address = "wss://shop.example/overlay" };
        Assert.Contains(
            "hypertoken.network-secret",
            (await Assert.ThrowsAsync<InvalidOperationException>(() => ClusterPeer.StartAsync(system, open))).Message);
        Assert.NotNull(await ClusterPeer.StartAsync(system));
    }

    [Fact]
    public async Task Objects_longer_than_a_message_of_Akka_Remote_should_pass()
    {
        _nodes = await ClusterNode.StartAsync(2);
        var text = new string('x', 1_000_000);
        await _nodes[0].PublishAsync(new Greeting(text));
        await Poll.UntilAsync(() => !_nodes[1].Received.IsEmpty, "it has arrived");
        Assert.Equal(new Greeting(text), Assert.Single(_nodes[1].Received));
    }

    [Theory]
    [InlineData("")]
    [InlineData("hypertoken.broadcast.max-whole = 1 MiB")]
    public async Task A_megabyte_should_pass_in_parts_or_whole_though_Akka_Remote_takes_128_kB_by_default(string config)
    {
        var first = await ClusterNode.StartAsync(config: config);
        _nodes = [first, await ClusterNode.StartAsync(first, config: config)];
        await Poll.UntilAsync(async () => (await first.Peer.Peer.InspectAsync()).Table.Count == 1, "the nodes know each other");
        var received = new TaskCompletionSource<byte[]>();
        await _nodes[1].Peer.Peer.SubscribeAsync(peerEvent =>
        {
            if (peerEvent is MessageReceived message)
                received.TrySetResult(message.Body.Payload.ToArray());
        });

        var film = new byte[1_000_000];
        new Random(1).NextBytes(film);
        await first.Peer.Peer.BroadcastAsync("film", film);
        Assert.Equal(film, await received.Task.WaitAsync(Poll.Timeout));
    }

    [Fact]
    public async Task A_node_that_was_cut_off_should_get_in_order_what_it_has_missed()
    {
        // With short times, so that the cut and its end are noticed within seconds.
        _nodes = await ClusterNode.StartAsync(3, "hypertoken.link { keep-alive = 1 s, handshake-timeout = 5 s }");
        var (publisher, cutOff) = (_nodes[0], _nodes[2]);
        await publisher.PublishAsync(0);
        await Poll.UntilAsync(() => !cutOff.Received.IsEmpty, "it hears the publisher");

        await ForBothAsync(cutOff, (node, other) => node.BlackholeAsync(other));
        for (var i = 1; i <= 100; i++)
            await publisher.PublishAsync(i);

        await Poll.UntilAsync(async () => (await cutOff.Peer.Peer.InspectAsync()).Links.Count == 0, "its links are gone");
        Assert.Single(cutOff.Received);
        await ForBothAsync(cutOff, (node, other) => node.PassThroughAsync(other));
        await Poll.UntilAsync(() => cutOff.Received.Count > 100, "it has everything");
        Assert.Equal(Enumerable.Range(0, 101), cutOff.Received.Cast<int>());
    }

    [Fact]
    public async Task A_peer_outside_the_cluster_should_take_part_through_a_member_that_listens()
    {
        await using var listener = await OverlayListener.StartAsync(new IPEndPoint(IPAddress.Loopback, 0));
        var member = await ClusterNode.StartAsync(address: $"ws://{listener.Endpoint}", config: ServesLeaves);
        _nodes = [member, await ClusterNode.StartAsync(member, config: ServesLeaves)];
        listener.Serve(member.Peer.Peer);
        await Poll.UntilAsync(async () => (await member.Peer.Peer.InspectAsync()).Table.Count == 1, "the members know each other");

        Assert.StartsWith($"ws://{listener.Endpoint}/overlay#akka.", member.Peer.Peer.Contact.Address, StringComparison.Ordinal);
        using var outside = ActorSystem.Create(
            "outside", $"akka {{ loglevel = OFF, stdout-loglevel = OFF }}\n{Secret}\n{LongTimeouts.Sockets}");
        using var keys = KeyPair.Generate();
        var edge = await outside.HyperToken().StartPeerAsync(new PeerOptions { Keys = keys });
        await edge.JoinAsync(await edge.IntroduceAsync($"ws://{listener.Endpoint}"));
        var topics = await HyperTokenTopics.StartAsync(edge);
        var heard = new TaskCompletionSource<object>();
        await topics.SubscribeAsync("topic", outside.ActorOf(Props.Create(() => new Once(heard))));

        await _nodes[1].PublishAsync(new Greeting("to the edge"));
        Assert.Equal(new Greeting("to the edge"), await heard.Task.WaitAsync(Poll.Timeout));
        await topics.PublishAsync("topic", new Greeting("from the edge"), outside.ActorOf(Props.Empty));
        await Poll.UntilAsync(() => _nodes.All(node => node.Received.Contains(new Greeting("from the edge"))), "both members have it");

        // The log keeps its order, so a warning about the sender would come before this line.
        member.System.Log.Warning("The object has arrived");
        await member.Log.WaitForTextAsync("The object has arrived");
        Assert.DoesNotContain(member.Log.Warnings, warning => warning.Contains("akka://outside", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_actor_system_without_a_cluster_should_be_told_what_it_lacks()
    {
        using var system = ActorSystem.Create("alone");
        Assert.Throws<InvalidOperationException>(() => ClusterPeer.Of(system));
        Assert.Contains(
            "akka.actor.provider = cluster",
            (await Assert.ThrowsAsync<InvalidOperationException>(() => ClusterPeer.StartAsync(system))).Message);
    }

    [Fact]
    public async Task A_node_should_have_one_peer_at_a_time()
    {
        _nodes = [await ClusterNode.StartAsync()];
        Assert.Contains("runs on shop already", (await Assert.ThrowsAsync<InvalidOperationException>(_nodes[0].StartAnotherAsync)).Message);
    }

    [Fact]
    public async Task Topics_should_refuse_to_take_objects_from_strangers()
    {
        using var system = ActorSystem.Create("open", "akka { loglevel = OFF, stdout-loglevel = OFF }");
        using var keys = KeyPair.Generate();
        var peer = await system.HyperToken().StartPeerAsync(new PeerOptions { Keys = keys });
        Assert.Contains(
            "hypertoken.network-secret",
            (await Assert.ThrowsAsync<InvalidOperationException>(() => HyperTokenTopics.StartAsync(peer))).Message);
    }

    private async Task ForBothAsync(ClusterNode one, Func<ClusterNode, ClusterNode, Task> change)
    {
        foreach (var other in _nodes.Where(node => node != one))
        {
            await change(one, other);
            await change(other, one);
        }
    }

    private sealed class Once(TaskCompletionSource<object> heard) : UntypedActor
    {
        protected override void OnReceive(object message) => heard.TrySetResult(message);
    }

    private sealed record Greeting(string Text);
}
