using System.Net;
using Akka.Actor;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Relaying;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Overlay;

namespace HyperToken.Relay.Tests.Clients;

/// <summary>A relay in an actor system of its own, on a port of this machine.</summary>
internal sealed class TestRelay : IAsyncDisposable
{
    /// <summary>Lets a peer with a relay link to the other peers of a test.</summary>
    public const string Open = "hypertoken.open = on";

    private const string Config = """
        akka { loglevel = OFF, stdout-loglevel = OFF }
        hypertoken { strategy = hybrid, supernode.permanent = on }
        """;

    private readonly ActorSystem _system;
    private readonly KeyPair _keys;

    private TestRelay(ActorSystem system, KeyPair keys, RelayServer server, HyperTokenPeer peer, ClientRelay relay) =>
        (_system, _keys, Server, Peer, Relay) = (system, keys, server, peer, relay);

    /// <summary>Lets clients send without limit and read late, and other relays be silent, however long a test takes.</summary>
    public static ClientSettings Relaxed { get; } = new()
    {
        MessageLimit = null,
        KeepAlive = TimeSpan.FromHours(1),
        StallLimit = TimeSpan.FromHours(1),
        Relay = new RelaySettings { SilenceLimit = TimeSpan.FromHours(1) },
    };

    public RelayServer Server { get; }

    public HyperTokenPeer Peer { get; }

    public ClientRelay Relay { get; }

    public ClientCounters Counters => Relay.Shared.Counters;

    public IPEndPoint Endpoint => Server.Endpoint;

    /// <summary>Starts one, alone or in the network of another.</summary>
    public static async Task<TestRelay> StartAsync(
        ClientSettings? settings = null, ServerCertificate? certificate = null, TestRelay? seed = null, string config = "")
    {
        var keys = KeyPair.Generate();
        var server = await RelayServer.StartAsync(new IPEndPoint(IPAddress.Loopback, Ports.Free()), certificate);

        // Any peer of a test may join, unless the relay has rooms to protect.
        var admission = settings is null or { Authorize: null, ClientToken: null } ? Open : "";
        var system = ActorSystem.Create("test", $"{Config}\n{admission}\n{LongTimeouts.Sockets}\n{config}");
        var address = $"ws://{server.Endpoint}{OverlayListener.Path}";
        var peer = await HyperTokenExtension.For(system).StartPeerAsync(new PeerOptions { Keys = keys, Address = address });
        var relay = await server.ServeAsync(peer, settings);
        if (seed is null)
            await peer.JoinAsync();
        else
            await peer.JoinAsync(await peer.IntroduceAsync(seed.Peer.Contact.Address));

        return new TestRelay(system, keys, server, peer, relay);
    }

    /// <summary>Connects a client, and waits until it is welcomed.</summary>
    public Task<RawClient> ConnectAsync(string headers = "") => RawClient.ConnectAsync(Endpoint, headers);

    public async ValueTask DisposeAsync()
    {
        await Server.DisposeAsync();
        await Peer.KillAsync();
        await _system.Terminate();
        _keys.Dispose();
    }
}
