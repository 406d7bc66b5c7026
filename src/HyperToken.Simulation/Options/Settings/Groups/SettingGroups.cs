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
            "How many peers",
            new(1, SimulationOptions.MaxPeers),
            o => o.Peers,
            (o, n) => o with { Peers = (int)n }),
        make.Choice(
            "topology",
            "How the peers organise: naive is a full mesh of up to 5000 peers, kademlia uses routing tables, supernode attaches leaves to supernodes, hybrid does the same and finds leaves by id",
            o => o.Topology,
            (o, topology) => o with { Topology = topology }),
        make.ChoiceOrDefault(
            "build",
            "How the network is built: with protocol every peer joins by lookups, with warm the tables are generated",
            $"protocol up to {SimulationOptions.MaxPeersByProtocol} peers, warm above",
            o => o.Build,
            (o, build) => o with { Build = build }),
        make.Whole(
            "settle",
            "Maintenance rounds before the broadcasts",
            new(0, 100),
            o => o.Settle,
            (o, n) => o with { Settle = (int)n }),
        make.Number(
            "maintenancePause",
            "FACTOR",
            "How many times longer peers wait between checks of their contacts, and between refreshes of their tables",
            new(0.1, 100),
            o => o.MaintenancePause,
            (o, factor) => o with { MaintenancePause = factor }),
        make.WholeOrDefault(
            "k",
            "Size of a bucket and of a lookup's result",
            new(1, 255),
            "20, and lookups ask more peers while queries fail",
            o => o.ChosenK,
            (o, n) => o with { ChosenK = (int?)n }),
        make.WholeOrDefault(
            "alpha",
            "Queries that a lookup keeps in flight",
            new(1, 32),
            "3, and more while queries fail",
            o => o.ChosenAlpha,
            (o, n) => o with { ChosenAlpha = (int?)n }),
    ];
}

/// <summary>The settings for the links between peers.</summary>
internal static class LinkSettings
{
    public static IEnumerable<SimulationSetting> Make(SettingFactory make) =>
    [
        make.Form(
            "latency",
            "MIN..MAX|lognormal:MEDIAN,SIGMA|regions|file:PATH",
            "Travel time of a frame in ms: uniform between two bounds, log-normal, between five regions of the world, or half the round trips in a CSV file of regions or hosts",
            LatencyText.Allowed,
            o => o.Latency,
            (o, latency) => o with { Latency = latency },
            LatencyText.Read,
            LatencyText.Write,
            LatencyText.IsAllowed),
        make.Choice(
            "latencyModel",
            "Whether each link has one latency, with 5 % of jitter per frame, or each frame its own",
            o => o.LatencyScope,
            (o, scope) => o with { LatencyScope = scope }),
        make.WholeOrNone(
            "regions",
            "N",
            "Spreads the peers over so many regions, the first places of --latency if it has any, and tells each peer its own",
            new(2, 64),
            o => o.Regions,
            (o, n) => o with { Regions = (int?)n }),
        make.Flag(
            "ignoreRegions",
            "The peers are not told their regions, for comparison",
            o => o.IgnoreRegions,
            (o, on) => o with { IgnoreRegions = on }),
        make.Number(
            "loss",
            "P",
            "Share of the frames that get lost",
            NumberRange.NotAll,
            o => o.Loss,
            (o, loss) => o with { Loss = loss }),
        make.WholeOrNone(
            "bandwidth",
            "BYTES",
            "Bytes per second that each peer can send, and as many that it can receive",
            new(1, 1_000_000_000_000) { IsOfBytes = true },
            o => o.Bandwidth,
            (o, bytes) => o with { Bandwidth = bytes }),
        make.WholeOrNone(
            "maxBandwidth",
            "BYTES",
            "Gives each peer a random bandwidth of its own, from --bandwidth to this",
            new(1, 1_000_000_000_000) { IsOfBytes = true },
            o => o.MaxBandwidth,
            (o, bytes) => o with { MaxBandwidth = bytes }),
        make.WholeOrNone(
            "processing",
            "FRAMES",
            "Frames per second that each peer can process; others wait",
            new(1, 1_000_000_000),
            o => o.Processing,
            (o, frames) => o with { Processing = frames }),
        make.Flag(
            "dialCost",
            "The first frame to a peer without a link waits 1.5 round trips for the link to open",
            o => o.DialCost,
            (o, on) => o with { DialCost = on }),
        make.WholeOrNone(
            "maxLinks",
            "N",
            "Maximum number of links per peer",
            new(8, 65_536),
            o => o.MaxLinks,
            (o, n) => o with { MaxLinks = (int?)n }),
    ];
}

/// <summary>The settings for the broadcasts.</summary>
internal static class BroadcastSettings
{
    public static IEnumerable<SimulationSetting> Make(SettingFactory make) =>
    [
        make.ChoiceOrDefault(
            "plan",
            "The broadcast plan",
            $"naive on topology naive, {EnumText.Write(StrategyPlans.DefaultPlan(RoutingStrategy.Kademlia))} on kademlia, supernode on supernode",
            o => o.Plan,
            (o, plan) => o with { Plan = plan },
            plan => plan is BroadcastPlan.Naive or BroadcastPlan.Epidemic or BroadcastPlan.Tree or BroadcastPlan.Supernode),
        make.Whole(
            "broadcasts",
            "Number of broadcasts, each from a random live peer",
            new(0, 100_000),
            o => o.Broadcasts,
            (o, n) => o with { Broadcasts = (int)n }),
        make.WholeOrNone(
            "publishers",
            "N",
            "Number of random peers that make all broadcasts; none means any peer. Few publishers at a high --rate send packs along trees",
            new(1, SimulationOptions.MaxPeers),
            o => o.Publishers,
            (o, n) => o with { Publishers = (int?)n }),
        make.Number("rate", "R", "Broadcasts per second", new(0.001, 100_000), o => o.Rate, (o, rate) => o with { Rate = rate }),
        make.Whole(
            "size",
            "Payload of each broadcast in bytes",
            new(0, SimulationOptions.MaxSize) { IsOfBytes = true },
            o => o.Size,
            (o, n) => o with { Size = (int)n }),
        make.FormOrNone(
            "large",
            "SIZE@N",
            "Every N-th broadcast has SIZE bytes instead; latencies of these are measured apart",
            LargeBroadcastsText.Allowed,
            o => o.Large,
            (o, large) => o with { Large = large },
            LargeBroadcastsText.Read,
            LargeBroadcastsText.Write,
            LargeBroadcastsText.IsAllowed),
        make.Whole(
            "maxWhole",
            "Longest payload in bytes that is broadcast in one piece; longer ones are cut into chunks",
            new(16_384, SimulationOptions.MaxSize) { IsOfBytes = true },
            o => o.MaxWholeBytes,
            (o, n) => o with { MaxWholeBytes = (int)n }),
        make.WholeOrNone(
            "fanOut",
            "N",
            "Contacts that an epidemic broadcast is forwarded to; none means k",
            new(1, 255),
            o => o.FanOut,
            (o, n) => o with { FanOut = (int?)n }),
        make.Whole("ttl", "Maximum number of hops of a broadcast; always 64 under the tree plan", new(1, 255), o => o.TimeToLive, (o, n) => o with { TimeToLive = (int)n }),
    ];
}

/// <summary>The settings for lookups before the broadcasts.</summary>
internal static class LookupSettings
{
    public static IEnumerable<SimulationSetting> Make(SettingFactory make) =>
    [
        make.Whole(
            "lookups",
            "Lookups of random ids by random peers before the broadcasts; with topology hybrid, searches for random leaves",
            new(0, 10_000_000),
            o => o.Lookups,
            (o, n) => o with { Lookups = (int)n }),
        make.Number(
            "stale",
            "P",
            "Share of table entries that are dead during the lookups",
            NumberRange.NotAll,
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
            NumberRange.NotAll,
            o => o.Crash,
            (o, share) => o with { Crash = share }),
        make.Number(
            "crashSupernodes",
            "P",
            "Share of the supernodes that crash without notice; no other peers crash",
            NumberRange.NotAll,
            o => o.CrashSupernodes,
            (o, share) => o with { CrashSupernodes = share }),
        make.Flag(
            "crashRegion",
            "All peers of the first region crash without notice; no other peers crash",
            o => o.CrashRegion,
            (o, on) => o with { CrashRegion = on }),
        make.Form(
            "crashWindow",
            "A..B",
            "When the peers crash, in ms after the first broadcast; 0..0 is the moment it is sent",
            "A..B in ms, A 0 or later, B not before A",
            o => o.CrashWindow,
            (o, window) => o with { CrashWindow = window },
            WindowText.Read,
            WindowText.Write,
            WindowText.IsAllowed),
        make.Flag(
            "crashBefore",
            "The peers crash before the maintenance rounds of --settle instead",
            o => o.CrashBefore,
            (o, on) => o with { CrashBefore = on }),
        make.Number(
            "holes",
            "P",
            "Share of entries removed from the ten lowest used buckets of every table after the network is built",
            NumberRange.NotAll,
            o => o.Holes,
            (o, share) => o with { Holes = share }),
        make.FormOrNone(
            "partition",
            "P@START+LENGTH[,oneway]",
            "Cuts off a share of the peers: START is in ms after the first broadcast, LENGTH in ms; with oneway, only frames from them are lost, "
                + "frames to them arrive",
            PartitionText.Allowed,
            o => o.Partition,
            (o, partition) => o with { Partition = partition },
            PartitionText.Read,
            PartitionText.Write,
            PartitionText.IsAllowed),
        make.FormOrNone(
            "churn",
            "SESSION[,DOWNTIME[,SHAPE]]",
            "Peers leave without notice and return with empty tables: mean session and downtime (60) in s, and the Weibull shape of "
                + "sessions (1, exponential)",
            ChurnText.Allowed,
            o => o.Churn,
            (o, churn) => o with { Churn = churn },
            ChurnText.Read,
            ChurnText.Write,
            ChurnText.IsAllowed),
        make.FormOrNone(
            "churnTrace",
            "FILE",
            "Peers leave without notice and return with empty tables as a CSV file says",
            ChurnTrace.Allowed,
            o => o.ChurnTrace,
            (o, trace) => o with { ChurnTrace = trace },
            ChurnTrace.Read,
            trace => trace.Path,
            _ => true),
        make.FormOrNone(
            "slow",
            "P@FACTOR",
            "Frames from and to a share of the peers travel FACTOR times longer",
            SlowPeersText.Allowed,
            o => o.SlowPeers,
            (o, slow) => o with { SlowPeers = slow },
            SlowPeersText.Read,
            SlowPeersText.Write,
            SlowPeersText.IsAllowed),
        make.FormOrNone(
            "slowLines",
            "P@BYTES",
            "A share of the peers can send and receive only so many bytes per second",
            SlowLinesText.Allowed,
            o => o.SlowLines,
            (o, slow) => o with { SlowLines = slow },
            SlowLinesText.Read,
            SlowLinesText.Write,
            SlowLinesText.IsAllowed),
        make.FormOrNone(
            "hostile",
            "P[@CONDUCT]",
            "Share of the peers that are hostile. They drop broadcasts, delay them, claim to have forwarded them, and lie in lookups, or do only what CONDUCT names, as in 0.2@drop+lie",
            HostileText.Allowed,
            o => o.Hostile,
            (o, hostile) => o with { Hostile = hostile },
            HostileText.Read,
            HostileText.Write,
            HostileText.IsAllowed),
        make.Flag(
            "undefended",
            "Peers run without their defences against hostile ones",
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
            "Cores to use, for one run or for several side by side; they affect the speed, never the result",
            new(1, 64),
            o => o.Threads,
            (o, n) => o with { Threads = (int)n }),
        make.Seconds(
            "duration",
            "Maximum time to watch the network after the first broadcast, in s; it ends earlier once everything is delivered and no broadcast frame is under way",
            new(0.001, NumberRange.Seconds.Max),
            "10 s after the last broadcast and the last crash",
            o => o.Duration,
            (o, duration) => o with { Duration = duration }),
    ];
}
