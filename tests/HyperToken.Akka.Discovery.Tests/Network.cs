using System.Net;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using HyperToken.Relay.Overlay;

namespace HyperToken.Discovery.Tests;

/// <summary>An overlay on this machine: one peer that runs all the time, and actor systems that join through it.</summary>
public sealed class Network : IAsyncLifetime
{
    public const string Secret = "the-secret-of-the-shop";

    private const string Quiet = "akka { loglevel = OFF, stdout-loglevel = OFF }";
    private readonly List<ActorSystem> _systems = [];
    private OverlayListener? _listener;
    private HyperTokenPeer? _first;

    /// <summary>The address of the first peer.</summary>
    public string Address => $"{_listener!.Endpoint}";

    public async Task InitializeAsync()
    {
        var system = Add(ActorSystem.Create("first", $"{Quiet}\n{LongTimeouts.Sockets}"));
        _listener = await OverlayListener.StartAsync(new IPEndPoint(IPAddress.Loopback, 0));
        _first = await system.HyperToken().StartPeerAsync(new PeerOptions { Address = $"ws://{_listener.Endpoint}" });
        _listener.Serve(_first);
        await _first.JoinAsync();
    }

    /// <summary>Merges this network with another, as when a partition heals.</summary>
    public async Task MergeAsync(Network other) => await _first!.JoinAsync(await _first.IntroduceAsync(other.Address));

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_systems.Select(system => system.Terminate()));
        await _listener!.DisposeAsync();
    }

    /// <summary>Starts an actor system with the discovery method, and a peer that listens.</summary>
    public ActorSystem Start(string config = "") => Add(ActorSystem.Create("shop", ConfigurationFactory.ParseString($$"""
        {{config}}
        """).WithFallback(ConfigurationFactory.ParseString($$"""
        {{Quiet}}
        {{LongTimeouts.Sockets}}
        akka.discovery {
          method = hypertoken
          hypertoken {
            class = "HyperToken.Discovery.HyperTokenDiscovery, HyperToken.Akka.Discovery"
            secret = {{Secret}}
            peer { listen = "127.0.0.1:0", seeds = ["{{Address}}"] }
          }
        }
        """))));

    /// <summary>Starts a node without a cluster.</summary>
    /// <param name="service">The name under which the nodes find each other.</param>
    /// <param name="requiredNodes">The number of nodes that have to be there.</param>
    /// <param name="config">Further settings.</param>
    public Cluster StartNode(string service, int requiredNodes, string config = "") => Cluster.Get(Start($$"""
        akka { actor.provider = cluster, remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 } }
        akka.cluster { gossip-interval = 200 ms, leader-actions-interval = 200 ms }
        akka.discovery.hypertoken.bootstrap { service = {{service}}, required-nodes = {{requiredNodes}}, stable-for = 1 s }
        # The usual times, because some nodes die while others ask them.
        hypertoken.kademlia { query-timeout = 500 ms, query-give-up = 2 s, ping-timeout = 2 s }
        {{config}}
        """));

    private ActorSystem Add(ActorSystem system)
    {
        _systems.Add(system);
        return system;
    }
}
