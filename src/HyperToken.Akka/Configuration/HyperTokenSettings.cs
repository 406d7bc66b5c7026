using Akka.Configuration;
using HyperToken.Messaging.Log;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Packs;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Peer.Channels;
using HyperToken.Overlay.Records;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Configuration;

/// <summary>The validated settings under <c>hypertoken</c> in the configuration.</summary>
public sealed record HyperTokenSettings
{
    /// <summary>The configuration path of the dispatcher that peers run on.</summary>
    public const string Dispatcher = "hypertoken.dispatcher";

    private const long MaxClaimBytes = 1L << 40;

    private const string Root = "hypertoken";

    /// <summary>The bytes of a frame that are reserved for ids and the message's type.</summary>
    private const int FrameOverhead = 1 << 10;

    /// <summary>The bytes of a frame that a page of the log leaves free, so that the default limit holds 1 MiB of payload.</summary>
    private const int PageOverhead = 4 << 10;

    // Other components validate these sections: Akka (dispatcher), HyperToken.Relay (relay, listener), HyperToken.Akka.Cmd and
    // HyperToken.Akka.Hyperion.
    private static readonly string[] ExternalSections = ["dispatcher", "relay", "listener", "cmd", "hyperion"];

    /// <summary>The settings of the peer's protocol.</summary>
    public required PeerSettings Peer { get; init; }

    /// <summary>
    /// The name of the preset that <see cref="PeerSettings.Supernode"/> is based on (<c>hypertoken.supernode.preset</c>).
    /// </summary>
    public required string SupernodePreset { get; init; }

    /// <summary>
    /// The maximum number of open links, excluding those between leaves and supernodes: 8 to 10,000 (<c>hypertoken.max-links</c>). Beyond
    /// it, the peer closes its least useful links.
    /// </summary>
    public required int MaxLinks { get; init; }

    /// <summary>The maximum size of an incoming frame in bytes. A larger frame closes the link (<c>hypertoken.max-frame</c>).</summary>
    public required int MaxFrameBytes { get; init; }

    /// <summary>The queue limits and time-outs of links.</summary>
    public required LinkSettings Link { get; init; }

    /// <summary>The limits for back-pressure on publishers (<c>hypertoken.publish</c>).</summary>
    public required PublishSettings Publish { get; init; }

    /// <summary>The name of the peer's network, and further names that it accepts (<c>hypertoken.network</c>).</summary>
    internal NetworkNames Network { get; init; } = NetworkNames.None;

    /// <summary>The secret that all peers of the network share, or null (<c>hypertoken.network-secret</c>).</summary>
    public NetworkSecret? NetworkSecret { get; init; }

    /// <summary>The only peers that may link to this peer over a network, if not empty (<c>hypertoken.allowed-peers</c>).</summary>
    public IReadOnlyList<PeerId> AllowedPeers { get; init; } = [];

    /// <summary>
    /// Whether anybody who reaches this peer may join its network (<c>hypertoken.open</c>). A secret or a list of peers still applies.
    /// </summary>
    public bool IsOpen { get; init; }

    /// <summary>Whether a secret or a list of peers keeps strangers out.</summary>
    internal bool ChecksPeers => NetworkSecret is not null || AllowedPeers.Count > 0;

    /// <summary>Whether the settings say which peers may connect from other machines: by a secret, by a list, or anybody.</summary>
    internal bool AdmitsOtherMachines => ChecksPeers || IsOpen;

    /// <summary>
    /// The file that keeps the claims of this process's peers across restarts; null for none (<c>hypertoken.claims.file</c>).
    /// </summary>
    public string? ClaimsFile { get; init; }

    /// <summary>The file of bans, <c>off</c> for none, or null for the default (<c>hypertoken.bans-file</c>).</summary>
    internal string? BansFile { get; init; }

    /// <summary>
    /// How long a call of the application waits for its peer's actor (<c>hypertoken.ask-timeout</c>). The time allowed for delivering a
    /// direct message is added to it.
    /// </summary>
    public required TimeSpan AskTimeout { get; init; }

    /// <summary>The bound on the events that wait for one subscriber (<c>hypertoken.subscriber-backlog</c>).</summary>
    internal int SubscriberBacklogBytes { get; init; } = 256 << 20;

    /// <summary>The log file and named subscriptions (<c>hypertoken.log</c>).</summary>
    internal LogSettings Log { get; init; } = new();

    /// <summary>The value of <c>hypertoken.region</c> for display, or null. The protocol uses only its hash.</summary>
    internal string? RegionName { get; init; }

    /// <summary>The patterns of the topics that travel only to their subscribers (<c>hypertoken.topics.selective</c>).</summary>
    internal IReadOnlyList<string> SelectiveTopics { get; init; } = [];

    /// <summary>The step of the migration from DistributedPubSub (<c>hypertoken.topics.distributed-pub-sub</c>).</summary>
    internal PubSubMigrationStep DistributedPubSub { get; init; }

    /// <summary>A copy for any further peers in the process: only the application's own has the log file and durable topics.</summary>
    internal HyperTokenSettings WithoutLogFile => this with { Log = Log with { Path = null, DurableTopics = [] } };

    internal SettingWarnings Warnings { get; init; } = SettingWarnings.None;

    /// <summary>The defaults from <c>reference.conf</c>.</summary>
    public static Config DefaultConfig { get; } =
        ConfigurationFactory.FromResource<HyperTokenSettings>("HyperToken.reference.conf");

    private static UnitlessDurations Durations { get; } = new(DefaultConfig);

    /// <summary>Reads and validates the settings. Missing settings take their defaults.</summary>
    /// <remarks>In a process with less than 768 MiB of heap, the defaults of large memory budgets are lower.</remarks>
    /// <param name="config">A configuration with or without a section <c>hypertoken</c>.</param>
    /// <exception cref="HyperTokenConfigurationException">A value is invalid, or there is no such setting.</exception>
    public static HyperTokenSettings Create(Config config) => Create(config, MemoryBudgets.AvailableBytes);

    /// <summary>Reads the settings for a process with the given heap limit in bytes.</summary>
    internal static HyperTokenSettings Create(Config config, long memory)
    {
        ArgumentNullException.ThrowIfNull(config);
        UnknownSettings.ThrowIfAny(config, DefaultConfig, Root, ExternalSections);
        var reader = new SettingsReader(config.WithFallback(DefaultConfig), Root);
        var broadcast = ReadBroadcast(reader.Section("broadcast"));
        var maxFrameBytes = reader.Size(
            "max-frame", Math.Max(64 << 10, Math.Min(broadcast.MaxPayloadBytes, broadcast.MaxWholeBytes) + FrameOverhead), 64 << 20);
        var (preset, supernode) = SupernodeSection.Read(reader.Section("supernode"));
        var peer = ReadPeer(reader, broadcast with { MaxFramePayloadBytes = maxFrameBytes - PageOverhead });
        var budgets = new MemoryBudgets(config, DefaultConfig, memory);
        return new HyperTokenSettings
        {
            MaxLinks = reader.Int("max-links", 8, 10_000),
            MaxFrameBytes = maxFrameBytes,
            Link = LinkSettings.Read(reader),
            Publish = ReadPublish(reader.Section("publish")),
            AskTimeout = reader.Duration("ask-timeout", TimeSpan.FromSeconds(1), TimeSpan.FromHours(1)),
            SubscriberBacklogBytes = budgets.Fit($"{Root}.subscriber-backlog", reader.Size("subscriber-backlog", 64 << 10, int.MaxValue)),
            Network = reader.Names("network"),
            NetworkSecret = reader.Secrets("network-secret", NetworkSecret.MinLength) is [_, ..] secrets
                ? new NetworkSecret(secrets)
                : null,
            AllowedPeers = ReadPeers(reader),
            IsOpen = reader.Flag("open"),
            ClaimsFile = reader.Section("claims").Text("file") is { Length: > 0 } file ? file : null,
            BansFile = reader.Text("bans-file") is { Length: > 0 } bans ? bans : null,
            Log = LogSection.Read(reader.Section("log")) with { DurableTopics = DurableTopicsSetting.Read(config) },
            SelectiveTopics = ReadSelective(reader.Section("topics")),
            DistributedPubSub = reader.Section("topics").Choice("distributed-pub-sub", Enum.GetValues<PubSubMigrationStep>()),
            SupernodePreset = preset,
            RegionName = peer.Region.IsSet ? reader.Text("region")?.Trim() : null,
            Warnings = new([.. Durations.FindIn(config)]) { Lists = [.. ListText.FindMistakesIn(config)] },
            Peer = FitToMemory(peer, budgets) with { Supernode = supernode },
        };
    }

    /// <summary>
    /// Scales the memory budgets. Repair must still hold the largest message with its headers, or it could not resend a lost chunk.
    /// </summary>
    private static PeerSettings FitToMemory(PeerSettings peer, MemoryBudgets budgets)
    {
        var repair = peer.Broadcast.Repair;
        var longest = peer.Broadcast.MaxPayloadBytes;
        var repairBytes = budgets.Fit(MemoryBudgets.RepairPath, (int)repair.MaxBytes, minimum: longest + (longest / 8));
        return peer with
        {
            MemoryShare = budgets.Share,
            Broadcast = peer.Broadcast with { Repair = repair with { MaxBytes = repairBytes } },
            Claims = peer.Claims.MaxBytes == new ClaimSettings().MaxBytes
                ? peer.Claims with { MaxBytes = budgets.Fit($"{Root}.claims.max-bytes", (int)peer.Claims.MaxBytes) }
                : peer.Claims,
        };
    }

    private static IReadOnlyList<PeerId> ReadPeers(SettingsReader reader)
    {
        var peers = new List<PeerId>();
        reader.List("allowed-peers", "ids of peers, 64 hexadecimal digits each", text =>
        {
            if (!PeerId.TryParse(text, out var id))
                return null;

            peers.Add(id);
            return text;
        });
        return peers.Count == 0 ? Array.Empty<PeerId>() : peers;
    }

    /// <summary>
    /// Reads the patterns of the selective topics. Settings are compared as records, so all empty lists must be the same instance.
    /// </summary>
    private static IReadOnlyList<string> ReadSelective(SettingsReader reader) =>
        reader.Topics("selective") is [_, ..] patterns ? patterns : Array.Empty<string>();

    private static PeerSettings ReadPeer(SettingsReader reader, BroadcastSettings broadcast)
    {
        var maintenance = reader.Section("maintenance");
        var route = reader.Section("route");
        return new PeerSettings
        {
            Strategy = reader.Choice("strategy", Enum.GetValues<RoutingStrategy>()),
            Kademlia = ReadKademlia(reader.Section("kademlia")),
            Broadcast = broadcast,
            Auto = ReadAuto(reader.Section("auto")),
            Records = ReadRecords(reader.Section("records")),
            Signatures = reader.Choice("signatures", Enum.GetValues<SignaturePolicy>()),
            Region = RegionId.Of(reader.Text("region", maxLength: 64)),
            Claims = ReadClaims(reader.Section("claims")),
            ConfiguredMaintenanceInterval = maintenance.DurationIfSet("interval", TimeSpan.FromMilliseconds(100), TimeSpan.FromDays(1)),
            RejoinInterval = maintenance.Duration("rejoin-interval", TimeSpan.FromMilliseconds(10), TimeSpan.FromHours(1)),
            RefreshParallelism = maintenance.Int("parallelism", 1, 64),
            SeenFlushInterval = maintenance.Duration("seen-flush-interval", TimeSpan.FromMilliseconds(10), TimeSpan.FromMinutes(1)),
            RouteTimeout = route.Duration("timeout", TimeSpan.FromMilliseconds(10), TimeSpan.FromMinutes(10)),
            RouteTimeToLive = route.Int("time-to-live", 1, 255),
            MaxRoutes = route.Int("max-routes", 1, 1_000_000),
            Calls = ReadCalls(reader.Section("calls")),
            Channels = ReadChannels(reader.Section("channels")),
            MaxNaiveLinks = reader.Section("naive").Int("max-links", 1, 10_000),
        };
    }

    private static ChannelSettings ReadChannels(SettingsReader reader) => new()
    {
        MaxJoined = reader.Int("max-joined", 0, 1_000_000),
        MaxCarried = reader.Int("max-carried", 0, 1_000_000),
        MaxCarriedPerLeaf = reader.Int("max-carried-per-leaf", 0, 1_000_000),
        MaxLinks = reader.Int("max-links", 0, 10_000),
    };

    private static CallSettings ReadCalls(SettingsReader reader) => new()
    {
        MaxWaiting = reader.Int("max-waiting", 0, 1_000_000),
        MaxWait = reader.Duration("max-wait", TimeSpan.FromMilliseconds(10), TimeSpan.FromHours(1)),
    };

    private static AutoSettings ReadAuto(SettingsReader reader)
    {
        var supernode = reader.Int("supernode-threshold", 2, 10_000_000);
        return new AutoSettings
        {
            Thresholds = new StrategyThresholds(supernode, reader.Int("kademlia-threshold", supernode, 10_000_000)),
            Hysteresis = reader.Number("hysteresis", 0, 10),
            Dwell = reader.Duration("dwell", TimeSpan.Zero, TimeSpan.FromDays(1)),
            SampleInterval = reader.Duration("sample-interval", TimeSpan.FromMilliseconds(10), TimeSpan.FromHours(1)),
        };
    }

    private static RecordSettings ReadRecords(SettingsReader reader) => new()
    {
        MaxRecords = reader.Int("max-records", 1, 10_000_000),
        MaxBytes = reader.Size("max-bytes", 1, int.MaxValue),
        MaxRecordBytes = reader.Size("max-record", 1, SignedRecord.MaxLength),
        MaxTimeToLive = reader.Duration("max-time-to-live", TimeSpan.FromSeconds(1), SignedRecord.MaxTimeToLive),
        AcceptsUnsigned = reader.Flag("accept-unsigned"),
    };

    private static ClaimSettings ReadClaims(SettingsReader reader)
    {
        var defaults = new ClaimSettings();
        return new ClaimSettings
        {
            IsInMemory = reader.Flag("in-memory"),
            NetworkSize = reader.Int("network-size", 1, int.MaxValue),
            MaxKeys = reader.IntOrOff("max-keys", 1, int.MaxValue) ?? defaults.MaxKeys,
            MaxBytes = reader.Text("max-bytes") != "default" ? reader.LongSize("max-bytes", 1, MaxClaimBytes)
                : reader.Text("file") is { Length: > 0 } ? ClaimSettings.MaxBytesInFile
                : defaults.MaxBytes,
            MaxClaimsOfAuthor = reader.IntOrOff("max-claims-of-author", 1, int.MaxValue) ?? defaults.MaxClaimsOfAuthor,
            MaxBytesOfAuthor = reader.Text("max-bytes-of-author") == "off"
                ? defaults.MaxBytesOfAuthor
                : reader.LongSize("max-bytes-of-author", 1, MaxClaimBytes),
            AuthorBurst = reader.Int("author-burst", 1, 10_000_000),
            AuthorPerSecond = reader.IntOrOff("author-rate", 1, 1_000_000) ?? defaults.AuthorPerSecond,
        };
    }

    private static KademliaSettings ReadKademlia(SettingsReader reader)
    {
        var settings = KademliaSettings.Of(reader.IntIfSet("k", 1, 255), reader.IntIfSet("alpha", 1, 32));
        var queryTimeout = reader.Duration("query-timeout", TimeSpan.FromMilliseconds(1), TimeSpan.FromMinutes(1));
        return settings with
        {
            ReplacementCacheSize = reader.Int("replacement-cache", 0, 255),
            DormantSize = reader.Int("dormant", 0, 1000),
            MaxFailures = reader.Int("max-failures", 1, 255),
            QueryTimeout = queryTimeout,
            QueryGiveUp = reader.Duration("query-give-up", queryTimeout, TimeSpan.FromMinutes(5)),
            MaxQueries = reader.Int("max-queries", settings.K, 100_000),
            Paths = reader.Int("paths", 1, 20),
            MaxPerNetworkInBucket = reader.Int("max-per-network-in-bucket", 1, 255),
            MaxPerNetwork = reader.Int("max-per-network", 1, 65_280),
            PingTimeout = reader.Duration("ping-timeout", TimeSpan.FromMilliseconds(1), TimeSpan.FromMinutes(5)),
            MaxPings = reader.Int("max-pings", 1, 10_000),
            FreshFor = reader.Duration("fresh-for", TimeSpan.Zero, TimeSpan.FromDays(1)),
            ConfiguredProbeInterval = reader.DurationIfSet("probe-interval", TimeSpan.FromMilliseconds(100), TimeSpan.FromDays(1)),
            BucketRefresh = reader.Duration("bucket-refresh", TimeSpan.FromSeconds(1), TimeSpan.FromDays(7)),
            SnapshotInterval = reader.Duration("snapshot-interval", TimeSpan.Zero, TimeSpan.FromSeconds(10)),
        };
    }

    private static BroadcastSettings ReadBroadcast(SettingsReader reader) => new()
    {
        Plan = reader.ChoiceOrDefault("plan", BroadcastPlan.Tree, BroadcastPlan.Epidemic),
        Tree = ReadTree(reader.Section("tree")),
        FanOut = reader.Int("fan-out", 1, 255),
        TimeToLive = reader.Int("time-to-live", 1, 255),
        SeenWindow = reader.Duration("seen-window", TimeSpan.FromSeconds(1), TimeSpan.FromDays(1)),
        SeenCapacity = reader.Int("seen-capacity", 1, 100_000_000),
        MaxWholeBytes = reader.Size("max-whole", 16 << 10, 63 << 20),
        MaxPayloadBytes = reader.Size("max-payload", 1, 63 << 20),
        CatchUp = reader.Flag("catch-up"),
        KeepsWhileOffline = reader.Flag("keep-while-offline"),
        Linger = reader.Duration("linger", TimeSpan.Zero, TimeSpan.FromSeconds(1)),
        Repair = ReadRepair(reader.Section("repair")),
        Validation = ReadValidation(reader.Section("validation")),
    };

    private static ValidationSettings ReadValidation(SettingsReader reader) => new()
    {
        Timeout = reader.Duration("timeout", TimeSpan.FromMilliseconds(10), TimeSpan.FromMinutes(1)),
        MaxWaiting = reader.Int("max-waiting", Pack.MaxMessages, 1_000_000),
        MuteAfter = reader.IntOrOff("mute-after", 1, 1_000_000) ?? 0,
        MuteFor = reader.Duration("mute-for", TimeSpan.FromSeconds(1), TimeSpan.FromDays(1)),
    };

    private static TreeSettings ReadTree(SettingsReader reader)
    {
        var minTimeout = reader.Duration("min-timeout", TimeSpan.FromMilliseconds(1), TimeSpan.FromMinutes(1));
        return new TreeSettings
        {
            FanOut = reader.Int("fan-out", 1, 255),
            ConfiguredExtraCopies = reader.IntOrDefault("extra-copies", 0, 255),
            DelegateSample = reader.Int("delegate-sample", 1, 255),
            Offers = reader.Int("offers", 1, 255),
            MinPerHalf = reader.Int("min-per-half", 1, 255),
            MinTimeout = minTimeout,
            MaxTimeout = reader.Duration("max-timeout", minTimeout, TimeSpan.FromMinutes(1)),
            UnknownTimeout = reader.Duration("unknown-timeout", TimeSpan.FromMilliseconds(1), TimeSpan.FromMinutes(1)),
            DialRoundTrips = reader.Number("dial-round-trips", 0, 10),
            OfferFirstBytes = reader.Size("offer-first-bytes", 0, int.MaxValue),
            PeersPerCheck = reader.Number("peers-per-check", 0, 1_000_000),
        };
    }

    private static RepairSettings ReadRepair(SettingsReader reader)
    {
        var window = reader.Retention("window", TimeSpan.FromSeconds(1), TimeSpan.FromHours(12));
        return new RepairSettings
        {
            Window = window,
            MaxMessages = reader.Int("max-messages", 1, 10_000_000),
            MaxBytes = reader.Size("max-bytes", 1, int.MaxValue),
            Retention = reader.Duration("retention", 2 * window, TimeSpan.FromDays(1)),
            MaxStreams = reader.Int("max-streams", 1, 10_000_000),
            MaxStreamGaps = reader.Int("max-stream-gaps", 1, 1_000_000),
            MaxGaps = reader.Int("max-gaps", 1, 10_000_000),
            ActiveFor = reader.Duration("active-for", TimeSpan.Zero, TimeSpan.FromMinutes(10)),
            ConfiguredDigestInterval = reader.DurationIfSet("digest-interval", TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(10)),
            DigestAge = reader.Duration("digest-age", TimeSpan.Zero, TimeSpan.FromMinutes(1)),
            MaxLatestMessages = reader.Int("max-latest-messages", 1, FrameCodec.MaxStreams),
            WindowInterval = reader.Duration("window-interval", TimeSpan.FromMilliseconds(100), TimeSpan.FromHours(1)),
            ReturnInterval = reader.Duration("return-interval", TimeSpan.FromMilliseconds(100), TimeSpan.FromHours(1)),
            MaxDigestMessages = reader.Int("max-digest-messages", 1, FrameCodec.MaxStreams),
            MaxFetchMessages = reader.Int("max-fetch-messages", 1, FrameCodec.MaxRanges),
            FetchTimeout = reader.Duration("fetch-timeout", TimeSpan.FromMilliseconds(10), TimeSpan.FromMinutes(1)),
            MaxFetches = reader.Int("max-fetches", 1, 1_000_000),
            MaxServed = reader.Int("max-served", 1, 10_000_000),
            MaxServedBytes = reader.Size("max-served-bytes", 1, int.MaxValue),
            MaxServedTotal = reader.Int("max-served-total", 1, 10_000_000),
            MaxServedTotalBytes = reader.Size("max-served-total-bytes", 1, int.MaxValue),
        };
    }

    private static PublishSettings ReadPublish(SettingsReader reader) => new()
    {
        MaxWaiting = reader.Int("max-waiting", 0, 1_000_000),
        MaxWait = reader.Duration("max-wait", TimeSpan.FromMilliseconds(10), TimeSpan.FromHours(1)),
        ConfiguredMaxUnacknowledged = reader.IntOrDefault("max-unacknowledged", 1, 1_000_000),
        ConfiguredLeaveWait = reader.DurationIfSet("leave-wait", TimeSpan.Zero, TimeSpan.FromMinutes(5)),
    };
}

/// <summary>The steps of migrating a running cluster from DistributedPubSub: first Publish, then Listen, then Off.</summary>
internal enum PubSubMigrationStep
{
    /// <summary>Uses only HyperToken.</summary>
    Off,

    /// <summary>Subscribes to both systems, and publishes through HyperToken.</summary>
    Listen,

    /// <summary>Subscribes to both systems, and publishes through DistributedPubSub.</summary>
    Publish,
}
