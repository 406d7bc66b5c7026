using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Records;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests;

/// <summary>Inside the core, dependencies point one way: a namespace uses only its own layer and those below.</summary>
public sealed class DependencyTests
{
    private const string Core = "HyperToken.Overlay";

    /// <summary>The lowest layer comes first. The core's own namespace contains time and randomness, which all others use.</summary>
    private static readonly string[] Layers =
    [
        Core, "LifeCycle", "Strategy", "Identity", "Ordering", "Wire", "Kademlia", "Handshake", "Keepers",
        "Supernode", "Records", "Broadcast", "Claims", "Reachability", "Loss", "Joining", "Peer",
    ];

    /// <summary>Types that lower layers may use, down to the named one, each with its reason. Subtypes are included.</summary>
    private static readonly (string DownTo, Type Type, string Reason)[] Exceptions =
    [
        // Frames carry them.
        ("Wire", typeof(MessageId), "names a broadcast"),
        ("Wire", typeof(StreamId), "names the broadcasts of one origin"),
        ("Wire", typeof(Envelope), "holds the bytes of a message"),
        ("Wire", typeof(SignedRecord), "is stored and found"),
        ("Wire", typeof(RecordKind), "says which record is wanted"),
        ("Wire", typeof(StoreOutcome), "answers a request to store"),
        ("Wire", typeof(PeerRole), "is announced"),
        ("Wire", typeof(Claim), "is kept and found"),
        ("Wire", typeof(ClaimOutcome), "answers a request to keep"),
        ("Wire", typeof(ClaimTag), "names a claim in a list"),

        // Components reach the rest of their peer through them.
        ("Supernode", typeof(IPeerFeature), "makes them a part of the peer"),
        ("Keepers", typeof(Turn), "brings time, neighbours and output"),
        ("Keepers", typeof(IPeerOutput), "takes what a component sends"),
        ("Keepers", typeof(PeerSignal), "connects components"),
        ("Supernode", typeof(SettlePurpose), "says for what the routing table is waited for"),
        ("Supernode", typeof(OwnReachability), "says whether a peer has to be a leaf"),
        ("Keepers", typeof(LookupPurpose), "says which component started a lookup"),
        ("Keepers", typeof(PeerNeighbours), "shows the routing table and the links"),
        ("Supernode", typeof(PeerCounters), "counts for all components"),
        ("Supernode", typeof(PeerScratch), "lends working memory"),
        ("Supernode", typeof(PeerSettings), "configures all components"),
        ("Keepers", typeof(LookupStarter), "numbers the lookups of all components"),
    ];

    private static readonly TypeUse[] Uses = [.. TypeUse.In(typeof(PeerWiring).Assembly)];

    private static IEnumerable<TypeUse> Upward => Uses.Where(use => LayerOf(use.User) < LayerOf(use.Used));

    [Fact]
    public void A_namespace_should_use_only_its_own_layer_and_those_below() =>
        Assert.Equal([], Upward.Where(use => !Exceptions.Any(exception => Allows(exception.DownTo, exception.Type, use))));

    [Fact]
    public void Every_exception_should_be_needed() =>
        Assert.Equal([], Exceptions.Where(exception => !Upward.Any(use => Allows(exception.DownTo, exception.Type, use))));

    [Fact]
    public void The_test_should_see_types_that_only_code_names() =>
        Assert.Contains(new TypeUse(typeof(SupernodeComponent), typeof(StrategyPlans)), Uses);

    private static bool Allows(string downTo, Type type, TypeUse use) =>
        type.IsAssignableFrom(use.Used) && LayerOf(use.User) >= LayerOf(downTo);

    /// <summary>An application's everyday types are in the product's own namespace, and use nothing of the core.</summary>
    private static int LayerOf(Type type) =>
        LayerOf(type.Namespace is Core or nameof(HyperToken) ? Core : type.Namespace![(Core.Length + 1)..].Split('.')[0]);

    private static int LayerOf(string name)
    {
        var layer = Array.IndexOf(Layers, name);
        return layer >= 0 ? layer : throw new InvalidOperationException($"{name} has no layer.");
    }
}
