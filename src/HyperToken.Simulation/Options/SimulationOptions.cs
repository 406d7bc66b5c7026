using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Simulation.Options.Files;

namespace HyperToken.Simulation.Options;

/// <summary>The options of a simulation. The same options give the same run, event for event, on any machine.</summary>
public sealed record SimulationOptions
{
    /// <summary>The maximum number of peers.</summary>
    public const int MaxPeers = 10_000_000;

    /// <summary>The maximum number of peers for which the network is built by the protocol by default.</summary>
    public const int MaxPeersByProtocol = 20_000;

    /// <summary>The maximum length of a payload in bytes, 16 MiB.</summary>
    public const int MaxSize = 16 << 20;

    /// <summary>The default of <c>hypertoken.max-links</c>.</summary>
    internal const int LiveMaxLinks = 128;

    private static readonly BroadcastSettings Defaults = new();

    /// <summary>The number of peers, 1 to <see cref="MaxPeers"/>.</summary>
    public int Peers { get; init; } = 1_000;

    /// <summary>How the peers organise their network.</summary>
    public Topology Topology { get; init; } = Topology.Kademlia;

    /// <summary>The broadcast plan, or null for the topology's default.</summary>
    public BroadcastPlan? Plan { get; init; }

    /// <summary>
    /// How the network is built. By default, the protocol builds networks of up to <see cref="MaxPeersByProtocol"/> peers, and larger ones
    /// start with generated routing tables (<see cref="NetworkBuild.Warm"/>), unless they have leaves.
    /// </summary>
    public NetworkBuild? Build { get; init; }

    /// <summary>
    /// The number of broadcasts, each from a random live peer, 0 to 100,000. Multiplied by the number of peers, it must not
    /// exceed <see cref="Array.MaxLength"/>.
    /// </summary>
    public int Broadcasts { get; init; } = 20;

    /// <summary>
    /// The number of random peers that make all broadcasts, or null if any peer may. A burst of messages from one peer
    /// travels along trees in packs.
    /// </summary>
    public int? Publishers { get; init; }

    /// <summary>The number of broadcasts per second, 0.001 to 100,000.</summary>
    public double Rate { get; init; } = 10;

    /// <summary>The payload of each broadcast in bytes, 0 to <see cref="MaxSize"/>.</summary>
    public int Size { get; init; } = 256;

    /// <summary>Large broadcasts among those of <see cref="Size"/>, or null. Their latencies are measured separately.</summary>
    public LargeBroadcastOptions? Large { get; init; }

    /// <summary>
    /// Further publishers that send little, or null. Their delays are measured separately. With them, the <see cref="Publishers"/> are the
    /// peers with the fastest lines.
    /// </summary>
    public LightPublisherOptions? Light { get; init; }

    /// <summary>Further publishers that send junk, or null. Their messages count in the traffic, but not among the deliveries.</summary>
    public JunkOptions? Junk { get; init; }

    /// <summary>Channels, or null. Each of them then has the <see cref="Broadcasts"/>, from random members.</summary>
    public ChannelOptions? Channels { get; init; }

    /// <summary>Whether the members of <see cref="Channels"/> join during the <see cref="Partition"/>, which then comes first.</summary>
    public bool JoinApart { get; init; }

    /// <summary>The share of the peers that have a validator, 0 to 1. It rejects junk, and accepts all other broadcasts.</summary>
    public double Validators { get; init; }

    /// <summary>
    /// The share of the peers that ban others, and of the validators that disagree, fail or are slow. The publishers of junk then publish
    /// other broadcasts too, and some broadcasts are the overlay's own.
    /// </summary>
    internal double OddValidators { get; init; }

    /// <summary>
    /// The maximum length of a payload that is broadcast in one piece, 16,384 to <see cref="MaxSize"/>. Longer ones are cut into chunks.
    /// </summary>
    public int MaxWholeBytes { get; init; } = Defaults.MaxWholeBytes;

    /// <summary>The distribution of latencies.</summary>
    public LatencyOptions Latency { get; init; } = LatencyOptions.Default;

    /// <summary>Whether a random latency applies to a link or to a single frame.</summary>
    public LatencyScope LatencyScope { get; init; } = LatencyScope.Link;

    /// <summary>The share of frames that are lost, 0 to 0.99.</summary>
    public double Loss { get; init; }

    /// <summary>The bandwidth of each peer in bytes per second in each direction, or null for no limit.</summary>
    public long? Bandwidth { get; init; }

    /// <summary>
    /// If set, each peer gets a random bandwidth between <see cref="Bandwidth"/> and this value. Null gives all peers the same bandwidth.
    /// </summary>
    public long? MaxBandwidth { get; init; }

    /// <summary>
    /// The frames per second that each peer can process, or null for no limit. Further frames are queued in order of arrival.
    /// </summary>
    public long? Processing { get; init; }

    /// <summary>Whether the first frame to a peer without a link waits 1.5 round trips until the link is open.</summary>
    public bool DialCost { get; init; }

    /// <summary>The maximum number of links per peer, 8 to 65,536, or null for no limit. Leaf-supernode links do not count.</summary>
    public int? MaxLinks { get; init; }

    /// <summary>The share of peers behind NAT, 0 to 0.99. They can dial others, but nobody can dial them.</summary>
    public double Nat { get; init; }

    /// <summary>The share of pairs of peers between which a firewall forbids links, 0 to 0.99.</summary>
    public double BlockedPairs { get; init; }

    /// <summary>The share of peers that crash without notice, 0 to 0.99.</summary>
    public double Crash { get; init; }

    /// <summary>
    /// The share of supernodes that crash without notice, 0 to 0.99. No other peers crash. It cannot be combined with
    /// <see cref="Crash"/>.
    /// </summary>
    public double CrashSupernodes { get; init; }

    /// <summary>The time of the crashes, relative to the first broadcast.</summary>
    public TimeWindow CrashWindow { get; init; } = new(TimeSpan.Zero, TimeSpan.Zero);

    /// <summary>Whether the crashes happen before the maintenance rounds instead of during <see cref="CrashWindow"/>.</summary>
    public bool CrashBefore { get; init; }

    /// <summary>
    /// The share of entries that are removed from the ten lowest used buckets of every routing table after the network is
    /// built, 0 to 0.99.
    /// </summary>
    public double Holes { get; init; }

    /// <summary>A part of the network that is cut off for some time, or null.</summary>
    public PartitionOptions? Partition { get; init; }

    /// <summary>Peers that are suspended for some time, or null.</summary>
    public SleepOptions? Sleep { get; init; }

    /// <summary>Peers that leave and return, or null.</summary>
    public ChurnOptions? Churn { get; init; }

    /// <summary>Churn that is replayed from a file, or null.</summary>
    internal ChurnTrace? ChurnTrace { get; init; }

    /// <summary>Peers with higher latency than the others, or null.</summary>
    public SlowPeerOptions? SlowPeers { get; init; }

    /// <summary>Peers with less bandwidth than the others, or null.</summary>
    public SlowLineOptions? SlowLines { get; init; }

    /// <summary>
    /// The number of regions over which the peers are spread at random, 2 to 64, or null. With a latency matrix, the regions are its first
    /// rows. Each peer knows its region.
    /// </summary>
    public int? Regions { get; init; }

    /// <summary>Whether peers are unaware of their <see cref="Regions"/>, which gives a baseline for region-aware routing.</summary>
    public bool IgnoreRegions { get; init; }

    /// <summary>Whether all peers of the first of the <see cref="Regions"/> crash without notice, and no others.</summary>
    public bool CrashRegion { get; init; }

    /// <summary>Hostile peers, or null.</summary>
    public HostileOptions? Hostile { get; init; }

    /// <summary>Whether the defences against hostile peers are turned off, so that their benefit can be measured.</summary>
    public bool Undefended { get; init; }

    /// <summary>Whether supernodes have the timing of live peers. Otherwise the quick preset lets the roles settle in seconds.</summary>
    public bool StandardSupernodes { get; init; }

    /// <summary>Whether the tree plan has the shortest time-out of live peers, although the machines are never busy.</summary>
    internal bool LiveTimeouts { get; init; }

    /// <summary>The time without any message or fault after the network is built, up to a day, or null for none.</summary>
    public TimeSpan? Silence { get; init; }

    /// <summary>The number of maintenance rounds before the broadcasts, 0 to 100.</summary>
    public int Settle { get; init; }

    /// <summary>
    /// The multiplier for the intervals at which peers check their contacts and refresh their tables, 0.1 to 100. It shows how much
    /// maintenance a network needs, and makes long simulations faster.
    /// </summary>
    public double MaintenancePause { get; init; } = 1;

    /// <summary>
    /// The number of lookups before the broadcasts, 0 to 10,000,000. Each looks up a random id from a random live peer. With
    /// the hybrid topology, random live leaves are located instead.
    /// </summary>
    public int Lookups { get; init; }

    /// <summary>The number of direct messages between random live peers before the broadcasts, 0 to 10,000,000.</summary>
    public int Sends { get; init; }

    /// <summary>The share of peers that crash for good before the lookups, leaving dead routing table entries, 0 to 0.99.</summary>
    public double Stale { get; init; }

    /// <summary>
    /// The number of claims, 0 to 10,000,000. Random live peers make them before the broadcasts, and others look for them after
    /// <see cref="ClaimTime"/>.
    /// </summary>
    public int Claims { get; init; }

    /// <summary>The time between the last claim and the first search. Churn applies during this time.</summary>
    public TimeSpan ClaimTime { get; init; }

    /// <summary>
    /// The number of claims whose key a second author also claims before the searches, 0 to <see cref="Claims"/>. In a partition, both
    /// claims are made while it lasts, one on each side.
    /// </summary>
    public int SecondClaims { get; init; }

    /// <summary>
    /// The number of hostile peers whose ids are next to the key of each claim, 0 to 200. They are part of <see cref="Peers"/>.
    /// </summary>
    public int HostileKeepers { get; init; }

    /// <summary>The size of a bucket and of a lookup's result, 1 to 255. Unless it is set, lookups adapt it to failures.</summary>
    public int K { get => ExplicitK ?? 20; init => ExplicitK = value; }

    /// <summary>The user's <see cref="K"/>, or null.</summary>
    internal int? ExplicitK { get; init; }

    /// <summary>The number of contacts that an epidemic broadcast is forwarded to, 1 to 255, or null for <see cref="K"/>.</summary>
    public int? FanOut { get; init; }

    /// <summary>The number of queries that a lookup keeps in flight, 1 to 32. Unless it is set, lookups adapt it to failures.</summary>
    public int Alpha { get => ExplicitAlpha ?? 3; init => ExplicitAlpha = value; }

    /// <summary>The user's <see cref="Alpha"/>, or null.</summary>
    internal int? ExplicitAlpha { get; init; }

    /// <summary>The maximum number of hops of a broadcast, 1 to 255. The tree and supernode plans always allow 64.</summary>
    public int TimeToLive { get; init; } = 10;

    /// <summary>
    /// The maximum number of random contacts that also get each small broadcast of the tree or supernode plan, 0 to 255. Unless it is set,
    /// peers send such copies while they measure a loss of frames.
    /// </summary>
    public int ExtraCopies { get => ExplicitExtraCopies ?? 0; init => ExplicitExtraCopies = value; }

    /// <summary>The user's <see cref="ExtraCopies"/>, or null.</summary>
    internal int? ExplicitExtraCopies { get; init; }

    /// <summary>The number of supernodes that a leaf attaches to, 1 to 16. Unless it is set, a leaf takes more under loss.</summary>
    public int SupernodesPerLeaf { get => ExplicitSupernodesPerLeaf ?? 3; init => ExplicitSupernodesPerLeaf = value; }

    /// <summary>The user's <see cref="SupernodesPerLeaf"/>, or null.</summary>
    internal int? ExplicitSupernodesPerLeaf { get; init; }

    /// <summary>The random seed. It determines ids, links, losses and all other choices.</summary>
    public ulong Seed { get; init; } = 1;

    /// <summary>The number of worker threads, 1 to 64. It affects the speed but never the result.</summary>
    public int Threads { get; init; } = Math.Min(64, Environment.ProcessorCount);

    /// <summary>
    /// The maximum time to watch the network after the first broadcast. By default, it is 10 s after the last broadcast and the last crash.
    /// The simulation ends earlier once everything is delivered and no broadcast frame is in flight. After a crash of supernodes or of a
    /// region, both the default and this earlier end allow 30 s more, so that leaves can find new supernodes.
    /// </summary>
    public TimeSpan? Duration { get; init; }

    /// <summary>The way in which the network is actually built.</summary>
    public NetworkBuild EffectiveBuild =>
        Build ?? (Peers <= MaxPeersByProtocol || HasLeaves ? NetworkBuild.Protocol : NetworkBuild.Warm);

    internal SupernodePreset SupernodePreset => StandardSupernodes ? SupernodePreset.Standard : SupernodePreset.Quick;

    /// <summary>Whether the topology has leaves, or peers become leaves because nobody can dial them.</summary>
    internal bool HasLeaves => Topologies.HasRoles(Topology) || Nat > 0;

    internal bool HasFirewalls => Nat > 0 || BlockedPairs > 0;

    internal int MaxPayloadBytes => Math.Max(Math.Max(Size, Large?.Size ?? 0), Light is null ? 0 : LightPublisherOptions.Size);

    /// <summary>The broadcasts of all light publishers. Their numbers follow those of the other <see cref="Broadcasts"/>.</summary>
    internal int LightBroadcasts => Light is null ? 0 : int.CreateSaturating(Math.Ceiling(Light.Count * Light.Rate * Broadcasts / Rate));

    internal int JunkBroadcasts => Junk is null ? 0 : int.CreateSaturating(Math.Ceiling(Junk.Count * Junk.Rate * Broadcasts / Rate));

    internal int AllBroadcasts => Broadcasts + LightBroadcasts;

    /// <summary>The expected share of peers that crash; with <see cref="CrashSupernodes"/>, the share of supernodes.</summary>
    internal double EffectiveCrashShare => CrashRegion ? 1.0 / (Regions ?? 1) : Math.Max(Crash, CrashSupernodes);

    /// <summary>The actual number of contacts that an epidemic broadcast is forwarded to.</summary>
    public int EffectiveFanOut => FanOut ?? K;

    /// <summary>The broadcast plan that is actually used.</summary>
    public BroadcastPlan EffectivePlan => Plan ?? Topology switch
    {
        Topology.Naive => BroadcastPlan.Naive,
        Topology.Kademlia or Topology.Auto => StrategyPlans.DefaultPlan(RoutingStrategy.Kademlia),
        _ => BroadcastPlan.Supernode,
    };

    /// <summary>Returns the warnings about the latency matrix and the churn trace, such as an ambiguous number.</summary>
    public IReadOnlyList<string> GetFileWarnings() => [.. FileWarnings.Of(this)];
}

/// <summary>How a simulated network is built.</summary>
public enum NetworkBuild
{
    /// <summary>Every peer joins by lookups, like a live one.</summary>
    Protocol = 0,

    /// <summary>Routing tables are generated as if the protocol had filled them and run two maintenance rounds. Caches are empty.</summary>
    Warm = 1,
}
