using System.Net;
using System.Text.RegularExpressions;
using Akka.Event;
using Akka.TestKit.Xunit2;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Rooms;
using HyperToken.Relay.Tests.Clients;
using HyperToken.Relay.Tests.Overlay;
using HyperToken.Seeds;

namespace HyperToken.Relay.Tests;

/// <summary>Log messages for operators: how a peer joined its network, and why a peer or a client could not.</summary>
public sealed class LogTests : TestKit
{
    private readonly KeyPair _keys = KeyPair.Generate();

    public LogTests()
        : base("akka { loglevel = DEBUG, test { single-expect-default = 30 s, default-timeout = 30 s, filter-leeway = 30 s } }\n"
            + LongTimeouts.Handshake)
    {
    }

    [Fact]
    public async Task A_peer_that_joins_should_say_through_whom()
    {
        await using var bootstrap = await NetworkPeer.StartAsync();
        await using var peer = await StartPeerAsync();

        await EventFilter.Info(start: $"Peer {peer.Id.ShortId} has joined its network through {bootstrap.Address}")
            .ExpectOneAsync(async () =>
            {
                var hasJoined = false;
                await using var keeper = await JoinAsync(peer, bootstrap.Address, seedEvent => hasJoined |= seedEvent is SeedJoined);
                await Poll.UntilAsync(() => Volatile.Read(ref hasJoined), "it has joined");
            });
    }

    [Fact]
    public async Task A_bootstrap_peer_that_is_gone_should_be_warned_of_once()
    {
        var gone = await NetworkPeer.StartAsync();
        await gone.DisposeAsync();
        await using var peer = await StartPeerAsync();
        var failures = 0;

        await EventFilter.Warning(contains: $"cannot use a bootstrap peer: {gone.Address} cannot be reached").ExpectOneAsync(async () =>
        {
            await using var keeper = await JoinAsync(peer, gone.Address, _ => failures++);
            await Poll.UntilAsync(() => Volatile.Read(ref failures) > 1, "it is tried again");
        });
    }

    [Fact]
    public async Task A_relay_that_serves_alone_should_say_once_what_it_waits_for()
    {
        await using var peer = await StartPeerAsync();
        peer.LifeCycle.SetCondition(ConditionSource.Bootstrap, "Its bootstrap peer is down.", blocksReadiness: true);
        var settings = new ClientSettings { Relay = new() { AloneTimeout = TimeSpan.FromMilliseconds(1) } };

        await EventFilter.Warning(new Regex("now serves pages alone.*Its bootstrap peer is down")).ExpectOneAsync(async () =>
        {
            await using var relay = await ClientRelay.StartAsync(peer, settings);
            await using var room = await peer.JoinRoomAsync("GAME").WaitAsync(Poll.Timeout);
            var report = relay.Report;
            await Poll.UntilAsync(() => !ReferenceEquals(relay.Report, report), "the relay has had another tick");
        });
    }

    [Fact]
    public async Task A_dial_that_fails_should_say_why()
    {
        var gone = await NetworkPeer.StartAsync();
        await gone.DisposeAsync();
        await using var peer = await StartPeerAsync();

        Sys.EventStream.Subscribe(TestActor, typeof(Debug));

        // It dials again and again until somebody answers.
        var joining = peer.JoinAsync(gone.Peer.Contact);

        var why = $"{gone.Peer.Contact} could not be dialled: {gone.Address} cannot be reached";
        await FishForMessageAsync<Debug>(debug => $"{debug.Message}".StartsWith(why, StringComparison.Ordinal), Poll.Timeout);
        await peer.KillAsync();
        await Assert.ThrowsAsync<PeerUnavailableException>(() => joining);
    }

    [Theory]
    [InlineData("localhost", -1, "has expired")]
    [InlineData("localhost", 40, "is not valid before")]
    [InlineData("a.test b.test", 10, "is for a.test, b.test, but others are told wss://localhost:")]
    public async Task A_certificate_that_others_will_refuse_should_be_warned_of(string names, int daysLeft, string warning)
    {
        using var certificate = new TestCertificate(names, daysLeft);
        await using var server = await RelayServer.StartAsync(new IPEndPoint(IPAddress.Loopback, 0), certificate.Files);
        await using var peer = await Sys.HyperToken()
            .StartPeerAsync(new PeerOptions { Address = $"wss://localhost:{server.Endpoint.Port}" });

        await EventFilter.Warning(contains: warning).ExpectOneAsync(() => server.ServeAsync(peer));
    }

    [Fact]
    public async Task A_contact_whose_certificate_is_refused_should_be_warned_of()
    {
        using var certificate = new TestCertificate();
        await using var server = await RelayServer.StartAsync(new IPEndPoint(IPAddress.Loopback, 0), certificate.Files);
        await using var peer = await StartPeerAsync();
        Sys.EventStream.Subscribe(TestActor, typeof(Warning));

        var joining = peer.JoinAsync(new Contact(PeerId.Derive(1, 1), $"wss://{server.Endpoint}/overlay"));

        await FishForMessageAsync<Warning>(
            warning => $"{warning.Message}".Contains("certificate is invalid", StringComparison.Ordinal), Poll.Timeout);
        await peer.KillAsync();
        await Assert.ThrowsAsync<PeerUnavailableException>(() => joining);
    }

    [Fact]
    public async Task A_relay_should_warn_of_a_time_without_a_unit()
    {
        await using var server = await RelayServer.StartAsync(new IPEndPoint(IPAddress.Loopback, 0));
        await using var peer = await StartPeerAsync();
        var settings = ClientSettings.Create("hypertoken.relay.resume-limit = 3600");

        await EventFilter.Warning(contains: "resume-limit is 3600 without").ExpectOneAsync(() => server.ServeAsync(peer, settings));
    }

    [Fact]
    public async Task A_relay_that_is_full_should_warn_once_however_many_clients_it_refuses()
    {
        await using var server = await RelayServer.StartAsync(new IPEndPoint(IPAddress.Loopback, 0));
        await using var peer = await StartPeerAsync();
        await server.ServeAsync(peer, new ClientSettings { MaxClients = 1 });
        using var client = await RawClient.ConnectAsync(server.Endpoint);

        await EventFilter.Warning(start: "hypertoken.relay.max-clients takes effect").ExpectOneAsync(async () =>
        {
            for (var i = 0; i < 3; i++)
            {
                using var refused = await RawClient.ConnectAsync(server.Endpoint);
                Assert.Contains("503", refused.Status, StringComparison.Ordinal);
            }
        });
    }

    protected override void AfterAll()
    {
        base.AfterAll();
        _keys.Dispose();
    }

    /// <summary>A leaf: it dials others, and needs no port.</summary>
    private Task<HyperTokenPeer> StartPeerAsync() => Sys.HyperToken().StartPeerAsync(new PeerOptions { Keys = _keys });

    private static async Task<SeedKeeper> JoinAsync(HyperTokenPeer peer, string address, Action<ISeedEvent> report)
    {
        var keeper = await SeedKeeper.StartAsync(peer, new SeedOptions { Sources = [SeedSource.Parse(address)], Report = report });
        await keeper.Tried.WaitAsync(Poll.Timeout);
        return keeper;
    }
}
