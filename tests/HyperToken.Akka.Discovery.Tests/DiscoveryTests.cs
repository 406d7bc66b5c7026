using Akka.Actor;
using Akka.Discovery;
using HyperToken.Configuration;
using static Akka.Discovery.ServiceDiscovery;

namespace HyperToken.Discovery.Tests;

public sealed class DiscoveryTests(Network network) : IClassFixture<Network>
{
    private const int Instances = 20;

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    [Fact]
    public async Task Instances_that_start_at_the_same_moment_should_all_be_found()
    {
        ActorSystem[] systems = [network.Start(), network.Start(), network.Start()];
        var instances = Enumerable.Range(1, Instances).Select(port => new ResolvedTarget("10.0.0.5", port)).ToArray();
        await Task.WhenAll(instances.Select((instance, i) => RegisterAsync(systems[i % 3], new Lookup("many"), instance)));
        foreach (var system in systems)
            await Poll.UntilAsync(
                async () => (await FindAsync(system, new Lookup("many"))).SequenceEqual(instances.Select(instance => instance.Port)),
                "it finds all");
    }

    [Fact]
    public async Task The_peer_of_discovery_should_leave_the_log_file_to_the_application() =>
        Assert.Empty(await FindAsync(network.Start("hypertoken.log.path = no-such-folder/log"), new Lookup("nobody")));

    [Fact]
    public async Task An_instance_that_leaves_should_be_gone_at_once()
    {
        var (one, other) = (network.Start(), network.Start());
        var stays = await RegisterAsync(one, new Lookup("leaving"), new ResolvedTarget("a.example", 1));
        var leaves = await RegisterAsync(one, new Lookup("leaving"), new ResolvedTarget("b.example", 2));
        await Poll.UntilAsync(async () => (await FindAsync(other, new Lookup("leaving"))).Length == 2, "it finds both");

        await leaves.DisposeAsync();
        Assert.Equal([1], await FindAsync(other, new Lookup("leaving")));
        Assert.False(stays.Stopped.IsCancellationRequested);

        await one.Terminate();
        Assert.Empty(await FindAsync(other, new Lookup("leaving")));
    }

    [Fact]
    public async Task Restarted_instances_should_be_found_while_the_claims_of_the_former_ones_last()
    {
        var (system, service) = (network.Start(), new Lookup("restarted"));
        for (var port = 1; port <= Instances; port++)
            await (await RegisterAsync(system, service, new ResolvedTarget("10.0.0.5", port))).DisposeAsync();

        int?[] ports = [.. Enumerable.Range(101, Instances)];
        foreach (var port in ports)
            await RegisterAsync(system, service, new ResolvedTarget("10.0.0.5", port));

        Assert.Equal(ports, await FindAsync(network.Start(), service));
        await system.Terminate();
    }

    [Fact]
    public async Task An_instance_that_crashes_should_be_found_for_90_seconds_at_most()
    {
        var system = network.Start();
        await RegisterAsync(system, new Lookup("crashing"), new ResolvedTarget("10.0.0.5", 1));
        var directory = ServiceDirectory.For(system);
        var slots = await Task.WhenAll(Enumerable.Range(0, ServiceKeys.SlotsPerPage).Select(slot =>
            directory.FindAsync(directory.Keys.SlotKeyOf(new Lookup("crashing"), slot), default)));
        var claim = Assert.Single(slots.SelectMany(slot => slot.Claims));
        Assert.True(claim.Until <= DateTimeOffset.UtcNow.AddSeconds(90), $"{claim.Until}");
    }

    [Fact]
    public async Task A_machine_that_nobody_can_connect_to_should_find_and_be_found()
    {
        var (leaf, other) = (network.Start("akka.discovery.hypertoken.peer.listen = \"\""), network.Start());
        await RegisterAsync(leaf, new Lookup("leaf"), new ResolvedTarget("10.0.0.5", 1));
        Assert.Equal([1], await FindAsync(leaf, new Lookup("leaf")));
        await Poll.UntilAsync(async () => (await FindAsync(other, new Lookup("leaf"))).Length == 1, "others find it");
    }

    [Fact]
    public async Task Port_name_and_protocol_should_tell_the_ports_of_a_service_apart()
    {
        var system = network.Start();
        await RegisterAsync(system, new Lookup("ports"), new ResolvedTarget("10.0.0.5", 1));
        await RegisterAsync(system, new Lookup("ports").WithPortName("http"), new ResolvedTarget("10.0.0.5", 2));
        await RegisterAsync(system, new Lookup("ports").WithPortName("http").WithProtocol("udp"), new ResolvedTarget("10.0.0.5", 3));
        Assert.Equal([1], await FindAsync(system, new Lookup("ports")));
        Assert.Equal([2], await FindAsync(system, new Lookup("ports").WithPortName("http")));
        Assert.Equal([3], await FindAsync(system, Lookup.ParseSrv("_http._udp.ports")));
    }

    [Fact]
    public async Task A_node_without_the_secret_should_find_nothing()
    {
        var (insider, stranger) = (network.Start(), network.Start("akka.discovery.hypertoken.secret = another-secret-of-16"));
        await RegisterAsync(insider, new Lookup("secret"), new ResolvedTarget("10.0.0.5", 1));
        Assert.Equal([1], await FindAsync(insider, new Lookup("secret")));
        Assert.Empty(await FindAsync(stranger, new Lookup("secret")));
    }

    [Fact]
    public async Task A_lookup_should_fail_at_its_timeout()
    {
        var late = await Assert.ThrowsAsync<TimeoutException>(() =>
            Akka.Discovery.Discovery.Get(network.Start()).Default.Lookup("late", TimeSpan.Zero));
        Assert.Contains("who offers late", late.Message);
    }

    [Fact]
    public async Task An_actor_system_without_a_peer_should_be_told_what_it_lacks()
    {
        var system = network.Start("akka.discovery.hypertoken.peer { listen = \"\", seeds = [] }");
        var lacking = await Assert.ThrowsAsync<InvalidOperationException>(() => FindAsync(system, new Lookup("any")));
        Assert.Contains("akka.discovery.hypertoken.peer.seeds", lacking.Message);

        await system.HyperToken().StartPeerAsync(new PeerOptions { Address = "ws://127.0.0.1:1" });
        Assert.Empty(await FindAsync(system, new Lookup("any")));
    }

    [Theory]
    [InlineData("peer.listen = \"10.0.0.5\"", "an IP address and a port")]
    [InlineData("peer.seeds = [nowhere]", "dns://name:port")]
    [InlineData("peer.sedes = []", "not a setting")]
    [InlineData("bootstrap.required-nodes = 33", "1 to 32")]
    [InlineData("secret = short", "at least 16")]
    [InlineData("secret = \"\"", "DiscoveryOptions.Secret")]
    public void A_wrong_setting_should_be_refused_with_what_is_allowed(string setting, string allowed) =>
        Assert.Contains(
            allowed,
            Assert.Throws<HyperTokenConfigurationException>(() =>
                ServiceDirectory.For(network.Start($"akka.discovery.hypertoken.{setting}"))).Message);

    [Fact]
    public async Task The_peer_of_discovery_should_need_no_network_secret_to_be_reached_from_other_machines()
    {
        var port = Ports.Free();
        var directory = ServiceDirectory.For(network.Start($$"""
            akka.discovery.hypertoken.peer { listen = "0.0.0.0:{{port}}", address = "ws://127.0.0.1:{{port}}" }
            """));

        await directory.Register(new Lookup("anywhere"), new ResolvedTarget("10.0.0.5", 1)).Registered.WaitAsync(Poll.Timeout);

        Assert.Equal([1], await FindAsync(network.Start(), new Lookup("anywhere")));
    }

    [Fact]
    public void The_peer_should_accept_an_IPv6_endpoint() =>
        Assert.Equal(
            "[::1]:4100",
            $"{DiscoverySettings.Of(network.Start("akka.discovery.hypertoken.peer.listen = \"[::1]:4100\"")).ListenEndpoint}");

    [Fact]
    public void An_instance_that_others_could_not_reach_should_be_refused()
    {
        var directory = ServiceDirectory.For(network.Start());
        Assert.Throws<ArgumentException>(() => directory.Register(new Lookup("wrong"), new ResolvedTarget("no host", 1)));
        Assert.Throws<ArgumentException>(() => directory.Register(new Lookup("wrong"), new ResolvedTarget("10.0.0.5", 70_000)));
    }

    private static async Task<ServiceRegistration> RegisterAsync(ActorSystem system, Lookup service, ResolvedTarget instance)
    {
        var registration = ServiceDirectory.For(system).Register(service, instance);
        await registration.Registered.WaitAsync(Poll.Timeout);
        return registration;
    }

    /// <summary>Returns the ports of the instances, in order.</summary>
    private static async Task<int?[]> FindAsync(ActorSystem system, Lookup service) =>
        [.. (await Akka.Discovery.Discovery.Get(system).Default.Lookup(service, Limit)).Addresses.Select(found => found.Port).Order()];
}
