using HyperToken.Overlay.Strategy;
using HyperToken.Simulation.Options.Files;
using HyperToken.Simulation.Options.Settings.Forms;

namespace HyperToken.Simulation.Options.Settings.Groups;

/// <summary>The settings for the peers and their organisation.</summary>
internal static class NetworkSettings
{
    public static IEnumerable<SimulationSetting> Make(SettingFactory make) =>
    [
        make.Whole(
            "peers",
            "Number of peers in the network",
            new(1, SimulationOptions.MaxPeers),
            o => o.Peers,
            (o, n) => o with { Peers = (int)n }),
        make.Choice(
            "topology",
            "Structure of the network: naive is a full mesh of up to 5000 peers, kademlia uses routing tables, supernode attaches "
                + "leaves to supernodes, hybrid is the same but its lookups locate leaves, and auto chooses by size. "
                + "--strategy is another name for this option",
            o => o.Topology,
            (o, topology) => o with { Topology = topology }),
        make.ChoiceOrDefault(
            "build",
            "How the network is built: protocol joins every peer by lookups, and warm generates the routing tables directly, which "
                + "is faster",
            $"protocol up to {SimulationOptions.MaxPeersByProtocol} peers, warm above; always protocol with supernodes",
            o => o.Build,
            (o, build) => o with { Build = build }),
        make.Whole(
            "settle",
            "Number of maintenance rounds before the broadcasts; in each round, every peer pings its contacts and refills its "
                + "routing table",
            new(0, 100),
            o => o.Settle,
            (o, n) => o with { Settle = (int)n }),
        make.Number(
            "maintenancePause",
            "FACTOR",
            "Multiplier for the maintenance intervals; with 2, peers check their contacts and refresh their routing tables half as often",
            new(0.1, 100),
            o => o.MaintenancePause,
            (o, factor) => o with { MaintenancePause = factor }),
        make.WholeOrDefault(
            "k",
            "Kademlia bucket size; also the number of closest peers that a lookup returns",
            new(1, 255),
            "20, and lookups ask more peers while queries fail",
            o => o.ExplicitK,
            (o, n) => o with { ExplicitK = (int?)n }),
        make.WholeOrDefault(
            "alpha",
            "Number of queries that a Kademlia lookup keeps in flight until it has found the closest peers; after that, up to --k",
            new(1, 32),
            "3, and more while queries fail",
            o => o.ExplicitAlpha,
            (o, n) => o with { ExplicitAlpha = (int?)n }),
        make.WholeOrDefault(
            "supernodesPerLeaf",
            "Number of supernodes that a leaf attaches to; one is its primary, and the others are standbys",
            new(1, 16),
            "3, and 5 while peers measure a loss of frames",
            o => o.ExplicitSupernodesPerLeaf,
            (o, n) => o with { ExplicitSupernodesPerLeaf = (int?)n }),
        make.Flag(
            "standardSupernodes",
            "Supernodes and leaves use the standard preset, as live peers do, instead of the quick one; their roles then need some "
                + "minutes of --silence to settle",
            o => o.StandardSupernodes,
            (o, on) => o with { StandardSupernodes = on }),
        make.Flag(
            "liveTimeouts",
            "The tree plan waits at least 100 ms for an acknowledgement, as live peers do, instead of 20 ms",
            o => o.LiveTimeouts,
            (o, on) => o with { LiveTimeouts = on }),
        make.Seconds(
            "silence",
            "Virtual time without any message or fault after the network is built, in s; peers reduce their upkeep meanwhile",
            new(0, 86_400),
            "none",
            o => o.Silence,
            (o, silence) => o with { Silence = silence }),
    ];
}

/// <summary>The settings for the links between peers.</summary>
internal static class LinkSettings
{
    public static IEnumerable<SimulationSetting> Make(SettingFactory make) =>
    [
        make.Custom(
            "latency",
            "MIN..MAX|lognormal:MEDIAN,SIGMA|regions|file:PATH",
            "One-way latency of a frame in ms: one time such as 50ms, uniform between MIN and MAX, log-normal, typical values between "
                + "five world regions, or half the round-trip times in a CSV matrix of regions or hosts",
            LatencyText.Allowed,
            o => o.Latency,
            (o, latency) => o with { Latency = latency },
            LatencyText.Read,
            LatencyText.Write,
            LatencyText.IsAllowed),
        make.Choice(
            "latencyModel",
            "How --latency is sampled: link draws once for each pair of peers and adds 5 % of jitter per frame, and frame draws for "
                + "every frame",
            o => o.LatencyScope,
            (o, scope) => o with { LatencyScope = scope }),
        make.WholeOrNone(
            "regions",
            "N",
            "Number of geographic regions; each peer is placed in a random region and knows it. If --latency is 'regions' or a file, the "
                + "regions are its first N rows; otherwise they do not affect latency",
            new(2, 64),
            o => o.Regions,
            (o, n) => o with { Regions = (int?)n }),
        make.Flag(
            "ignoreRegions",
            "Peers are placed in --regions but do not know their region, which gives a baseline for region-aware routing",
            o => o.IgnoreRegions,
            (o, on) => o with { IgnoreRegions = on }),
        make.Number(
            "loss",
            "P",
            "Share of the frames that get lost, as in 0.05 or 5%",
            NumberRange.ShareBelowOne,
            o => o.Loss,
            (o, loss) => o with { Loss = loss }),
        make.WholeOrNone(
            "bandwidth",
            "BYTES",
            "Bandwidth of each peer in bytes per second; applies separately to sending and receiving, and none means unlimited",
            new(1, 1_000_000_000_000) { IsByteCount = true },
            o => o.Bandwidth,
            (o, bytes) => o with { Bandwidth = bytes }),
        make.WholeOrNone(
            "maxBandwidth",
            "BYTES",
            "Maximum bandwidth of a peer in bytes per second; each peer gets a random bandwidth between --bandwidth and this value",
            new(1, 1_000_000_000_000) { IsByteCount = true },
            o => o.MaxBandwidth,
            (o, bytes) => o with { MaxBandwidth = bytes }),
        make.WholeOrNone(
            "processing",
            "FRAMES",
            "Frames per second that each peer can process; further frames are queued, and none means unlimited",
            new(1, 1_000_000_000),
            o => o.Processing,
            (o, frames) => o with { Processing = frames }),
        make.Flag(
            "dialCost",
            "Simulates connection setup: the first frame to a peer without a link waits 1.5 round trips for the link to open",
            o => o.DialCost,
            (o, on) => o with { DialCost = on }),
        make.WholeOrNone(
            "maxLinks",
            "N",
            "Maximum number of links per peer, not counting those between leaves and supernodes; none means unlimited",
            new(8, 65_536),
            o => o.MaxLinks,
            (o, n) => o with { MaxLinks = (int?)n }),
        make.Number(
            "nat",
            "P",
            "Share of the peers that are behind NAT: they can dial others, but nobody can dial them",
            NumberRange.ShareBelowOne,
            o => o.Nat,
            (o, share) => o with { Nat = share }),
        make.Number(
            "blockedPairs",
            "P",
            "Share of the pairs of peers between which a firewall forbids links",
            NumberRange.ShareBelowOne,
            o => o.BlockedPairs,
            (o, share) => o with { BlockedPairs = share }),
    ];
}

/// <summary>The settings for the broadcasts.</summary>
internal static class BroadcastSettings
{
    public static IEnumerable<SimulationSetting> Make(SettingFactory make) =>
    [
        make.ChoiceOrDefault(
            "plan",
            "How broadcasts are forwarded: naive floods every link, epidemic gossips to --fan-out contacts, tree sends each peer "
                + "one copy along a spanning tree, and supernode sends through the supernodes to their leaves. Only topology kademlia "
                + "has a choice: tree or epidemic",
            $"naive on topology naive, {EnumText.Write(StrategyPlans.DefaultPlan(RoutingStrategy.Kademlia))} on kademlia, supernode "
            + "on supernode and hybrid",
            o => o.Plan,
            (o, plan) => o with { Plan = plan },
            plan => plan is BroadcastPlan.Naive or BroadcastPlan.Epidemic or BroadcastPlan.Tree or BroadcastPlan.Supernode),
        make.Whole(
            "broadcasts",
            "Number of broadcasts, each from a random live peer; hostile peers and peers chosen to crash publish nothing",
            new(0, 100_000),
            o => o.Broadcasts,
            (o, n) => o with { Broadcasts = (int)n }),
        make.WholeOrNone(
            "publishers",
            "N",
            "Number of random peers that publish all broadcasts; none lets any peer publish. With few publishers and a high --rate, "
                + "trees carry several messages per frame",
            new(1, SimulationOptions.MaxPeers),
            o => o.Publishers,
            (o, n) => o with { Publishers = (int?)n }),
        make.Number("rate", "R", "Broadcasts per second", new(0.001, 100_000), o => o.Rate, (o, rate) => o with { Rate = rate }),
        make.Whole(
            "size",
            "Payload of each broadcast in bytes",
            new(0, SimulationOptions.MaxSize) { IsByteCount = true },
            o => o.Size,
            (o, n) => o with { Size = (int)n }),
        make.CustomOrNone(
            "large",
            "SIZE@N",
            "Every N-th broadcast has SIZE bytes instead of --size; the latency of these large broadcasts is reported separately",
            LargeBroadcastsText.Allowed,
            o => o.Large,
            (o, large) => o with { Large = large },
            LargeBroadcastsText.Read,
            LargeBroadcastsText.Write,
            LargeBroadcastsText.IsAllowed),
        make.CustomOrNone(
            "light",
            "N@R",
            "Meanwhile, N further peers each broadcast 100 bytes R times a second; their delay is reported separately. "
                + "The --publishers are then the peers with the fastest lines",
            PublishersText.Allowed,
            o => o.Light,
            (o, light) => o with { Light = light },
            text => PublishersText.Read(text) is var (count, rate) ? new LightPublisherOptions(count, rate) : null,
            light => PublishersText.Write(light.Count, light.Rate),
            light => PublishersText.IsAllowed(light.Count, light.Rate)),
        make.CustomOrNone(
            "junk",
            "N@R",
            "Meanwhile, N further peers each broadcast 100 bytes of junk R times a second, without validating them",
            PublishersText.Allowed,
            o => o.Junk,
            (o, junk) => o with { Junk = junk },
            text => PublishersText.Read(text) is var (count, rate) ? new JunkOptions(count, rate) : null,
            junk => PublishersText.Write(junk.Count, junk.Rate),
            junk => PublishersText.IsAllowed(junk.Count, junk.Rate)),
        make.CustomOrNone(
            "channels",
            "NxM+L",
            "N channels of M random members each, and with +L one of L members; the broadcasts are then made in each channel, and a "
                + "tenth of the members join meanwhile",
            ChannelsText.Allowed,
            o => o.Channels,
            (o, channels) => o with { Channels = channels },
            ChannelsText.Read,
            ChannelsText.Write,
            ChannelsText.IsAllowed),
        make.Flag(
            "joinApart",
            "The members of --channels join in the middle of the --partition, and the silence and the broadcasts follow its end",
            o => o.JoinApart,
            (o, on) => o with { JoinApart = on }),
        make.Number(
            "validators",
            "P",
            "Share of the peers that have a validator, which rejects junk and accepts all other broadcasts",
            new(0, 1),
            o => o.Validators,
            (o, share) => o with { Validators = share }),
        make.Whole(
            "maxWhole",
            "Largest payload in bytes that is broadcast in one piece; larger payloads are split into chunks",
            new(16_384, SimulationOptions.MaxSize) { IsByteCount = true },
            o => o.MaxWholeBytes,
            (o, n) => o with { MaxWholeBytes = (int)n }),
        make.WholeOrNone(
            "fanOut",
            "N",
            "Number of contacts that an epidemic broadcast is forwarded to; none means the value of --k",
            new(1, 255),
            o => o.FanOut,
            (o, n) => o with { FanOut = (int?)n }),
        make.Whole(
            "ttl",
            "Maximum number of hops of a naive or epidemic broadcast; the tree and supernode plans always allow 64",
            new(1, 255),
            o => o.TimeToLive,
            (o, n) => o with { TimeToLive = (int)n }),
        make.WholeOrDefault(
            "extraCopies",
            "Maximum number of random contacts that also get each small broadcast of the tree or supernode plan, unless lines are "
                + "congested; above 0, leaves and their standby supernodes also send each other copies",
            new(0, 255),
            "4 while peers measure a loss of frames, and otherwise a few between supernodes",
            o => o.ExplicitExtraCopies,
            (o, n) => o with { ExplicitExtraCopies = (int?)n }),
    ];
}

/// <summary>The settings for lookups before the broadcasts.</summary>
internal static class LookupSettings
{
    public static IEnumerable<SimulationSetting> Make(SettingFactory make) =>
    [
        make.Whole(
            "lookups",
            "Number of lookups before the broadcasts; in each, a random peer looks up a random id, or locates a random leaf if the "
                + "topology is hybrid",
            new(0, 10_000_000),
            o => o.Lookups,
            (o, n) => o with { Lookups = (int)n }),
        make.Whole(
            "sends",
            "Number of direct messages after the lookups, each from a random live peer to another",
            new(0, 10_000_000),
            o => o.Sends,
            (o, n) => o with { Sends = (int)n }),
        make.Number(
            "stale",
            "P",
            "Share of the peers that crash before the lookups, which leaves dead entries in routing tables. They stay down for the "
                + "rest of the run",
            NumberRange.ShareBelowOne,
            o => o.Stale,
            (o, share) => o with { Stale = share }),
    ];
}

/// <summary>The settings for faults.</summary>
internal static class FaultSettings
{
    public static IEnumerable<SimulationSetting> Make(SettingFactory make) =>
    [
        make.Number(
            "crash",
            "P",
            "Share of the peers that crash without notice",
            NumberRange.ShareBelowOne,
            o => o.Crash,
            (o, share) => o with { Crash = share }),
        make.Number(
            "crashSupernodes",
            "P",
            "Share of the supernodes that crash without notice; no other peers crash",
            NumberRange.ShareBelowOne,
            o => o.CrashSupernodes,
            (o, share) => o with { CrashSupernodes = share }),
        make.Flag(
            "crashRegion",
            "All peers in the first of the --regions crash without notice; no other peers crash",
            o => o.CrashRegion,
            (o, on) => o with { CrashRegion = on }),
        make.Custom(
            "crashWindow",
            "A..B",
            "Period in which the crashes happen, in ms after the first broadcast; 0..0 is the moment that broadcast is sent",
            "A..B in ms, A 0 or later, B not before A",
            o => o.CrashWindow,
            (o, window) => o with { CrashWindow = window },
            WindowText.Read,
            WindowText.Write,
            WindowText.IsAllowed),
        make.Flag(
            "crashBefore",
            "The crashes happen before the maintenance rounds of --settle, instead of during --crash-window; with --silence, they "
                + "end it, and precede the lookups and sends too",
            o => o.CrashBefore,
            (o, on) => o with { CrashBefore = on }),
        make.Number(
            "holes",
            "P",
            "Share of the contacts removed from each routing table after the network is built; applies to ten buckets, starting at "
                + "the one with the closest ids",
            NumberRange.ShareBelowOne,
            o => o.Holes,
            (o, share) => o with { Holes = share }),
        make.CustomOrNone(
            "partition",
            "P@START+LENGTH[,oneway]",
            "Network partition: cuts off a share P of the peers for LENGTH ms, beginning START ms after the first broadcast; with "
                + "oneway, only the frames from these peers are lost, and frames to them still arrive. With --claims, it also happens "
                + "once before, while the claims are made",
            PartitionText.Allowed,
            o => o.Partition,
            (o, partition) => o with { Partition = partition },
            PartitionText.Read,
            PartitionText.Write,
            PartitionText.IsAllowed),
        make.CustomOrNone(
            "sleep",
            "P@START+LENGTH[,vm]",
            "Suspends a share P of the peers for LENGTH ms, beginning START ms after the first broadcast: they freeze, their monotonic "
                + "clocks stand still, and their links break; with vm, they cannot notice it, like paused virtual machines",
            SleepText.Allowed,
            o => o.Sleep,
            (o, sleep) => o with { Sleep = sleep },
            SleepText.Read,
            SleepText.Write,
            SleepText.IsAllowed),
        make.CustomOrNone(
            "churn",
            "SESSION[,DOWNTIME[,SHAPE]]",
            "Peers leave without notice and return with empty routing tables. SESSION is the mean uptime in s, DOWNTIME the mean "
                + "downtime in s (60 if omitted), and SHAPE the Weibull shape of the uptimes (1 if omitted, which is exponential). "
                + "Applies only during the broadcasts and --claim-time",
            ChurnText.Allowed,
            o => o.Churn,
            (o, churn) => o with { Churn = churn },
            ChurnText.Read,
            ChurnText.Write,
            ChurnText.IsAllowed),
        make.CustomOrNone(
            "churnTrace",
            "FILE",
            "Replays churn from a CSV file: at the listed times, peers leave without notice and return with empty routing tables. "
                + "Times count from the first broadcast; with --claims, the trace also runs during --claim-time",
            ChurnTrace.Allowed,
            o => o.ChurnTrace,
            (o, trace) => o with { ChurnTrace = trace },
            ChurnTrace.Read,
            trace => trace.Path,
            _ => true),
        make.CustomOrNone(
            "slow",
            "P@FACTOR",
            "Multiplies the latency of all frames from and to a share P of the peers by FACTOR",
            SlowPeersText.Allowed,
            o => o.SlowPeers,
            (o, slow) => o with { SlowPeers = slow },
            SlowPeersText.Read,
            SlowPeersText.Write,
            SlowPeersText.IsAllowed),
        make.CustomOrNone(
            "slowLines",
            "P@BYTES",
            "Gives a share P of the peers a bandwidth of BYTES per second in each direction, instead of --bandwidth",
            SlowLinesText.Allowed,
            o => o.SlowLines,
            (o, slow) => o with { SlowLines = slow },
            SlowLinesText.Read,
            SlowLinesText.Write,
            SlowLinesText.IsAllowed),
        make.CustomOrNone(
            "hostile",
            "P[@CONDUCT]",
            "Share of the peers that are hostile; CONDUCT selects their behaviour, as in 0.2@drop+lie: drop discards broadcasts, "
                + "delay forwards them 5 s late, claim acknowledges them without forwarding, lie returns only hostile peers in lookups, "
                + "and crowd puts all hostile peers in one subnet. Without CONDUCT, each hostile peer lies, "
                + "and is assigned one of drop, delay and claim at random",
            HostileText.Allowed,
            o => o.Hostile,
            (o, hostile) => o with { Hostile = hostile },
            HostileText.Read,
            HostileText.Write,
            HostileText.IsAllowed),
        make.Flag(
            "undefended",
            "Turns off the defences against hostile peers, which gives a baseline for --hostile and --hostile-keepers",
            o => o.Undefended,
            (o, on) => o with { Undefended = on }),
    ];
}

/// <summary>The settings for the run itself.</summary>
internal static class RunSettings
{
    public static IEnumerable<SimulationSetting> Make(SettingFactory make) =>
    [
        make.Seed(
            "seed",
            "Random seed: the same seed gives the same run, event for event, on any machine"),
        make.Whole(
            "threads",
            "Number of cores to use; parallel runs share them. This affects the speed, never the result",
            new(1, 64),
            o => o.Threads,
            (o, n) => o with { Threads = (int)n }),
        make.Seconds(
            "duration",
            "Maximum virtual time to simulate after the first broadcast, in s; the run ends earlier once everything is delivered "
                + "and no broadcast frame is in flight",
            new(0.001, NumberRange.Seconds.Max),
            "10 s after the last broadcast and the last crash, or 40 s after the crashes of --crash-supernodes and --crash-region, "
                + "or after the end of --sleep",
            o => o.Duration,
            (o, duration) => o with { Duration = duration }),
    ];
}
