using Akka.Actor;
using Akka.Configuration;
using Akka.TestKit.Xunit2;
using HyperToken.Configuration;
using HyperToken.Overlay.Identity;
using HyperToken.Runtime;

namespace HyperToken.Tests;

/// <summary>Live peers in one actor system.</summary>
public abstract class LiveTestKit : TestKit
{
    /// <summary>Generous: only a failing test waits for so long, on a busy machine.</summary>
    protected static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// A busy machine can stand still for seconds. Peers must not think each other dead because of that, and Akka must not begin without
    /// the logger on which event filters rely.
    /// </summary>
    private const string Defaults = """
        akka { loglevel = WARNING, test { single-expect-default = 10 s, default-timeout = 10 s, filter-leeway = 10 s } }
        akka.logger-startup-timeout = 60 s
        hypertoken { kademlia.query-give-up = 10 s, kademlia.ping-timeout = 10 s, route.timeout = 20 s }
        """;

    /// <summary>
    /// Two tests run for each core, and each blocks threads of the pool at times. The actors of the others need threads meanwhile.
    /// </summary>
    static LiveTestKit() => ThreadPool.SetMinThreads(PoolThreads, PoolThreads);

    protected LiveTestKit(string? hocon = null)
        : base(ConfigurationFactory.ParseString(hocon ?? string.Empty).WithFallback(ConfigurationFactory.ParseString(Defaults)))
    {
    }

    protected static int PoolThreads => 4 * Environment.ProcessorCount;

    protected HyperTokenExtension Extension => HyperTokenExtension.For(Sys);

    private protected Task<HyperTokenPeer> StartPeerAsync(int index, IPeerObserver? observer = null, HyperTokenSettings? settings = null) =>
        Extension.StartPeerAsync(new PeerOptions
        {
            Id = PeerId.Derive(1, (ulong)index),
            RandomSeed = (ulong)index,
            Observer = observer,
            Settings = settings,
        });

    /// <summary>Starts peers, with the first as the only bootstrap peer.</summary>
    protected async Task<HyperTokenPeer[]> StartNetworkAsync(int count, string? hoconOfFirst = null)
    {
        var peers = new HyperTokenPeer[count];
        for (var i = 0; i < count; i++)
        {
            peers[i] = await StartPeerAsync(i, settings: i == 0 && hoconOfFirst is not null ? SystemSettingsWith(hoconOfFirst) : null);
            var joined = await peers[i].JoinAsync(i == 0 ? [] : [peers[0].Contact]);
            Assert.True(i == 0 || joined.Contacts > 0, $"Peer {i} found nobody.");
        }

        // After this round trip, every peer has processed the messages that it received during the joins.
        await Task.WhenAll(peers.Select(peer => peer.InspectAsync()));
        return peers;
    }

    protected static HyperTokenSettings Settings(string hocon) =>
        HyperTokenSettings.Create(ConfigurationFactory.ParseString(hocon));

    protected HyperTokenSettings SystemSettingsWith(string hocon) =>
        HyperTokenSettings.Create(ConfigurationFactory.ParseString(hocon).WithFallback(Sys.Settings.Config));

    /// <summary>An actor of a peer, by its name below the peer's.</summary>
    protected async Task<IActorRef> ChildOf(HyperTokenPeer peer, string name) =>
        await Sys.ActorSelection(peer.Actor.Path / name).ResolveOne(WaitTimeout);
}
