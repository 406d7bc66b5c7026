using System.Collections.Concurrent;
using Akka.Actor;
using HyperToken.Configuration;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Relay.Tests.Overlay;

namespace HyperToken.Relay.Tests.Facade;

/// <summary>Managers that join through a URL: leaves that nobody can dial.</summary>
public sealed class RelayedManagerTests : IAsyncLifetime
{
    private const string Hybrid = """
        hypertoken.strategy = hybrid
        hypertoken.supernode { preset = quick, min-uptime = 0 s, election-delay = 500 ms, heartbeat-interval = 200 ms, evaluation-interval = 200 ms }
        """;

    private const string Quiet = "akka { loglevel = WARNING, stdout-loglevel = OFF }";

    /// <summary>The same as in <c>hypertoken relay</c>.</summary>
    private const string Permanent = "hypertoken { strategy = hybrid, supernode.permanent = on }";

    private static readonly byte[] Payload = [1, 2, 3];
    private readonly ActorSystem _system = ActorSystem.Create("managers", $"{Quiet}\n{Permanent}\n{LongTimeouts.Handshake}");
    private readonly List<NetworkPeer> _relays = [];
    private readonly List<RoutedPeerManager> _managers = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var manager in _managers)
            await manager.DisposeAsync();
        foreach (var relay in _relays)
            await relay.DisposeAsync();

        await _system.Terminate();
    }

    [Theory]
    [InlineData("")]
    [InlineData("hypertoken.strategy = auto")]
    [InlineData(Hybrid)]
    [InlineData(Permanent)]
    public async Task Managers_should_hear_and_find_each_other_through_a_relay_of_any_strategy(string config)
    {
        var relay = await StartRelayAsync(config);
        var (a, b) = (await ConnectAsync(relay), await ConnectAsync(relay));
        var heard = new ConcurrentQueue<string>();
        foreach (var manager in (RoutedPeerManager[])[a, b])
            manager.MessageReceived += (_, message) => heard.Enqueue($"{message.Body.Type} at {(manager == a ? "a" : "b")}");

        await a.BroadcastAsync("from a", Payload);
        await b.BroadcastAsync("from b", Payload);
        await relay.BroadcastAsync("from the relay");
        Assert.Equal(SendOutcome.Delivered, await a.SendToPeerAsync(b.LocalId, "for b", Payload));
        Assert.Equal(SendOutcome.Delivered, await relay.Peer.SendAsync(a.LocalId, "for a", Payload));
        await Poll.UntilAsync(() => heard.Count >= 6, "everybody has everything");
        Assert.Equal(
            ["for a at a", "for b at b", "from a at b", "from b at a", "text at a", "text at b"], heard.Order(StringComparer.Ordinal));
        await Poll.UntilAsync(() => relay.Received.Count == 2, "the relay has both broadcasts");
    }

    [Fact]
    public async Task A_leaf_should_be_nobodys_contact_and_never_a_supernode()
    {
        var relay = await StartRelayAsync(Hybrid);
        var manager = await ConnectAsync(relay);
        var known = Assert.Single((await relay.Peer.InspectAsync()).Links);
        Assert.Equal((manager.LocalId, ContactMode.Leaf, false), (known.Id, known.Mode, known.IsDialable));
        Assert.Equal(0, (await relay.Peer.InspectAsync()).Table.Count);
        Assert.Empty((await relay.Peer.FindNodeAsync(manager.LocalId)).Closest);

        // Without anybody else it would elect itself within half a second.
        await relay.CrashAsync();
        await Poll.UntilAsync(async () => (await manager.GetRoutingStatsAsync()).ConnectedPeers == 0, "the relay is missed");
        var back = await StartRelayAsync(Hybrid, port: new Uri(relay.Address).Port);
        await Poll.UntilAsync(async () => (await manager.GetRoutingStatsAsync()).ConnectedPeers == 1, "the new relay is found");
        Assert.Equal(PeerRole.Leaf, (await manager.GetRoutingStatsAsync()).Role);
        Assert.Equal((RoutingStrategy.Hybrid, 0), (manager.CurrentStrategy, (await back.Peer.InspectAsync()).Table.Count));
        await Assert.ThrowsAsync<InvalidOperationException>(() => manager.SwitchStrategyAsync(RoutingStrategy.Naive));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_manager_should_reconnect_to_a_restarted_relay_and_raise_both_events(bool keepsItsKey)
    {
        var keys = KeyPair.Generate();
        var relay = await StartRelayAsync(keys: keys);
        var manager = Create(relay.Address);
        var events = new ConcurrentQueue<string>();
        manager.PeerConnected += (_, contact) => events.Enqueue($"+{contact.Id.ShortId}");
        manager.PeerDisconnected += (_, contact) => events.Enqueue($"-{contact.Id.ShortId}");
        await manager.ConnectAsync();
        await Poll.UntilAsync(() => events.Count == 1, "the relay is found");
        await relay.CrashAsync();
        await Poll.UntilAsync(() => events.Count == 2, "the relay is missed");

        var back = await StartRelayAsync(port: new Uri(relay.Address).Port, keys: keepsItsKey ? keys : null);
        await Poll.UntilAsync(() => events.Count == 3, "the relay is found again");
        Assert.Equal([$"+{relay.Peer.Id.ShortId}", $"-{relay.Peer.Id.ShortId}", $"+{back.Peer.Id.ShortId}"], events);
        var heard = 0;
        manager.MessageReceived += (_, _) => Interlocked.Increment(ref heard);
        await Poll.UntilAsync(
            async () =>
            {
                await back.BroadcastAsync("there again");
                return Volatile.Read(ref heard) > 0;
            },
            "messages come again");
    }

    [Fact]
    public async Task A_connection_that_is_dead_and_does_not_say_so_should_be_noticed_and_replaced()
    {
        // So short that the test need not wait, and long enough for a busy machine to answer.
        const string Watchful = "hypertoken.link.keep-alive = 2 s";
        var relay = await StartRelayAsync(Watchful);
        await using var wire = new Wire(relay.Listener.Endpoint);
        using var system = ActorSystem.Create("watchful", $"{Quiet}\n{Watchful}");
        await using var manager = new RoutedPeerManager(system, new RoutedPeerManagerOptions { Url = wire.Address });
        var (connected, disconnected) = (0, 0);
        manager.PeerConnected += (_, _) => Interlocked.Increment(ref connected);
        manager.PeerDisconnected += (_, _) => Interlocked.Increment(ref disconnected);
        await manager.ConnectAsync();
        await Poll.UntilAsync(() => Volatile.Read(ref connected) > 0, "the relay is connected");

        var before = (Connected: Volatile.Read(ref connected), Disconnected: Volatile.Read(ref disconnected));
        wire.Cut();
        await Poll.UntilAsync(() => Volatile.Read(ref disconnected) > before.Disconnected, "the manager notices");
        await Poll.UntilAsync(() => Volatile.Read(ref connected) > before.Connected, "it connects again");
        await Poll.UntilAsync(async () => (await relay.Peer.InspectAsync()).Links.Count == 1, "the relay has one link to it");
    }

    [Fact]
    public async Task Without_a_relay_a_manager_should_be_connected_to_nobody_and_go_on_trying()
    {
        var relay = await StartRelayAsync();
        await relay.CrashAsync();
        var manager = Create(relay.Address);
        Assert.Equal(0, (await manager.ConnectAsync()).Contacts);
        var back = await StartRelayAsync(port: new Uri(relay.Address).Port);
        await Poll.UntilAsync(async () => (await back.Peer.InspectAsync()).Links.Count == 1, "the relay is found");
    }

    [Fact]
    public async Task Invalid_options_and_arguments_should_be_rejected()
    {
        var relay = await StartRelayAsync();
        Assert.Equal("Url", Assert.Throws<HyperTokenConfigurationException>(() => Create("http://127.0.0.1")).Path);
        var wrongId = new RoutedPeerManagerOptions { Url = relay.Address, LocalPeerId = PeerId.Derive(1, 1) };
        Assert.Equal("LocalPeerId", Assert.Throws<HyperTokenConfigurationException>(() => new RoutedPeerManager(_system, wrongId)).Path);
        await Assert.ThrowsAsync<ArgumentException>(() => Create(relay.Address).ConnectAsync(relay.Peer.Contact));
    }

    private async Task<NetworkPeer> StartRelayAsync(string config = "", int port = 0, KeyPair? keys = null)
    {
        var relay = await NetworkPeer.StartAsync(config, keys, port);
        _relays.Add(relay);
        await relay.Peer.JoinAsync();
        return relay;
    }

    private RoutedPeerManager Create(string url)
    {
        var manager = new RoutedPeerManager(_system, new RoutedPeerManagerOptions { Url = url });
        _managers.Add(manager);
        return manager;
    }

    private async Task<RoutedPeerManager> ConnectAsync(NetworkPeer relay)
    {
        // As users write it: without a path.
        var manager = Create(relay.Address.Replace("/overlay", "", StringComparison.Ordinal));
        Assert.Equal(1, (await manager.ConnectAsync()).Contacts);
        return manager;
    }
}
