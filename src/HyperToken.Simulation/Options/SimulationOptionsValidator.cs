using HyperToken.Overlay.Strategy;
using HyperToken.Simulation.Options.Files;
using HyperToken.Simulation.Options.Settings;
using HyperToken.Simulation.Options.Settings.Forms;

namespace HyperToken.Simulation.Options;

/// <summary>Rejects options that cannot be simulated, before anything is built.</summary>
internal static class SimulationOptionsValidator
{
    /// <summary>The maximum number of peers in a full mesh. Its links and frames grow with the square of the peers.</summary>
    public const int MaxPeersInFullMesh = 5_000;

    private const int MaxLightBroadcasts = 100_000;
    private const int MaxJunkBroadcasts = 1_000_000;
    private const int MaxChannelDeliveries = 100_000_000;

    /// <summary>Checks every option by itself, then their combinations.</summary>
    /// <exception cref="SimulationOptionsException">An option is out of range, contradicts another one, or is not supported.</exception>
    public static void Check(SimulationOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        foreach (var setting in SimulationSettings.All)
            setting.Check(options);

        CheckPlan(options);
        CheckSize(options);
        CheckBandwidth(options);
        CheckRegions(options);
        CheckFaults(options);
        CheckDuration(options);
        CheckClaims(options);
        CheckChannels(options);
    }

    private static void CheckChannels(SimulationOptions options)
    {
        if (options is { JoinApart: true } and not { Channels: not null, Partition: not null })
            throw new SimulationOptionsException("joinApart", "needs channels and a partition", "both of them with it");
        if (options.Channels is not { } channels)
            return;

        if (Math.Max(channels.Members, channels.LargeMembers ?? 0) is var members && members > options.Peers)
            throw new SimulationOptionsException("channels", $"has a channel of {members} members", $"at most the {options.Peers} peers");

        if (channels.Memberships * Math.Max(1, options.Broadcasts) is var deliveries and > MaxChannelDeliveries)
        {
            throw new SimulationOptionsException(
                "channels", $"makes {deliveries} deliveries to record", $"members and broadcasts that make at most {MaxChannelDeliveries}");
        }

        if (options is not { Publishers: null, Light: null, Junk: null, Validators: 0 })
            throw new SimulationOptionsException("channels", "cannot be combined with publishers, light, junk or validators", "either");
    }

    private static void CheckClaims(SimulationOptions options)
    {
        if (options.SecondClaims > options.Claims)
        {
            throw new SimulationOptionsException(
                "secondClaims",
                $"is '{options.SecondClaims}', but there are only {options.Claims} claims to contradict",
                "0 to the number of claims");
        }

        if ((long)options.Claims * options.HostileKeepers > options.Peers / 2)
        {
            throw new SimulationOptionsException(
                "hostileKeepers",
                $"is '{options.HostileKeepers}' for each of {options.Claims} claims, more than half of the peers",
                "a number that leaves half of the peers honest");
        }

        if ((long)options.SecondClaims * options.Peers > Array.MaxLength)
        {
            throw new SimulationOptionsException(
                "secondClaims",
                $"is '{options.SecondClaims}' among {options.Peers} peers, too many notification times to record",
                $"0 to {Array.MaxLength / options.Peers} with this many peers");
        }
    }

    private static void CheckPlan(SimulationOptions options)
    {
        if (!Topologies.HasRoles(options.Topology) && options.EffectivePlan == BroadcastPlan.Supernode)
        {
            throw new SimulationOptionsException(
                "plan",
                $"supernode needs leaves and supernodes, which topology {EnumText.Write(options.Topology)} does not have",
                $"{EnumText.Write(new SimulationOptions { Topology = options.Topology }.EffectivePlan)} with this topology");
        }

        if (options.Topology == Topology.Naive && options.EffectivePlan != BroadcastPlan.Naive)
        {
            throw new SimulationOptionsException(
                "plan",
                $"{EnumText.Write(options.EffectivePlan)} chooses among table entries, which topology naive does not use",
                "naive with this topology");
        }

        if (options is { Topology: Topology.Auto, EffectivePlan: not BroadcastPlan.Tree })
            throw new SimulationOptionsException("plan", "is chosen by the peers with topology auto", "no plan with this topology");

        if (options.Topology is Topology.Supernode or Topology.Hybrid && options.EffectivePlan != BroadcastPlan.Supernode)
        {
            throw new SimulationOptionsException(
                "plan",
                $"{EnumText.Write(options.EffectivePlan)} does not support leaves, which topology {EnumText.Write(options.Topology)} has",
                "supernode with this topology");
        }

        if (Topologies.HasRoles(options.Topology) && options.EffectiveBuild == NetworkBuild.Warm)
        {
            throw new SimulationOptionsException(
                "build",
                $"warm tables have no roles, which topology {EnumText.Write(options.Topology)} has",
                "protocol with this topology");
        }

        if (options is { Nat: > 0, EffectiveBuild: NetworkBuild.Warm })
            throw new SimulationOptionsException("build", "warm tables have no leaves, which peers behind NAT become", "protocol with nat");

        if (options.Topology == Topology.Kademlia && options.EffectivePlan == BroadcastPlan.Naive)
        {
            throw new SimulationOptionsException(
                "plan",
                "naive needs the links of a full mesh, which topology kademlia does not have",
                "tree or epidemic with this topology");
        }
    }

    private static void CheckSize(SimulationOptions options)
    {
        if (options.Topology == Topology.Naive && options.Peers > MaxPeersInFullMesh)
        {
            throw new SimulationOptionsException(
                "peers",
                $"is '{options.Peers}' with topology naive, a full mesh of {(long)options.Peers * (options.Peers - 1) / 2} links",
                $"1 to {MaxPeersInFullMesh} with this topology");
        }

        if (options.LightBroadcasts > MaxLightBroadcasts)
        {
            throw new SimulationOptionsException(
                "light",
                $"makes {options.LightBroadcasts} broadcasts while the others are published",
                $"a number of peers and a rate that make at most {MaxLightBroadcasts}");
        }

        if (options.Junk?.Count >= options.Peers || options.JunkBroadcasts > MaxJunkBroadcasts)
        {
            throw new SimulationOptionsException(
                "junk",
                $"makes {options.Junk!.Count} peers publish {options.JunkBroadcasts} broadcasts",
                $"fewer than all peers, and a rate that makes at most {MaxJunkBroadcasts}");
        }

        var deliveries = (long)options.Peers * options.AllBroadcasts;
        if (deliveries > Array.MaxLength)
        {
            throw new SimulationOptionsException(
                "broadcasts",
                $"is '{options.Broadcasts}' among {options.Peers} peers, {deliveries} deliveries to record",
                $"0 to {Array.MaxLength / options.Peers} with this many peers");
        }
    }

    /// <summary>Checks the range of bandwidths. The comparison is negated so that it also rejects a null lower bound.</summary>
    private static void CheckBandwidth(SimulationOptions options)
    {
        if (options.MaxBandwidth is { } most && !(options.Bandwidth <= most))
            throw new SimulationOptionsException(
                "maxBandwidth", $"is '{most}', but bandwidth is unset or higher", "at least the bandwidth, which must be set");
    }

    private static void CheckRegions(SimulationOptions options)
    {
        var places = (options.Latency as RegionLatency)?.Regions.Count ?? (options.Latency as MeasuredLatency)?.Micros.GetLength(0);
        if (options.Regions > places)
            throw new SimulationOptionsException("regions", $"is '{options.Regions}', but latency has fewer places", $"at most {places}");

        if (options is { CrashRegion: true, Regions: null })
            throw new SimulationOptionsException("crashRegion", "needs regions, and none are set", "regions of 2 or more with it");

        if (options is { CrashRegion: true } and ({ Crash: > 0 } or { CrashSupernodes: > 0 }))
            throw new SimulationOptionsException("crashRegion", "cannot be combined with crash or crashSupernodes", "one of the three");
    }

    private static void CheckDuration(SimulationOptions options)
    {
        if (options is { EffectiveCrashShare: > 0, CrashBefore: false, Duration: { } duration } && duration < options.CrashWindow.To)
        {
            throw new SimulationOptionsException(
                "duration",
                FormattableString.Invariant($"is '{duration.TotalSeconds}', and peers crash until {options.CrashWindow.To.TotalSeconds} s")
                + " after the first broadcast",
                "as long as crashWindow, or longer");
        }
    }

    private static void CheckFaults(SimulationOptions options)
    {
        if (options.CrashBefore && options.CrashWindow != new TimeWindow(TimeSpan.Zero, TimeSpan.Zero))
        {
            throw new SimulationOptionsException(
                "crashWindow", "is after the first broadcast, and crashBefore before it", "one of the two");
        }

        if (options is { Hostile: { } hostile, EffectiveBuild: NetworkBuild.Warm } && hostile.Conduct.HasFlag(HostileConduct.Crowd))
            throw new SimulationOptionsException(
                "hostile", "contains crowd, which has an effect only while peers join", "build protocol with crowd");

        if (options is { Churn: not null, ChurnTrace: not null })
            throw new SimulationOptionsException("churnTrace", "cannot be combined with churn", "one of the two");

        if (options.ChurnTrace?.HighestPeer is { } highest && highest >= options.Peers)
            throw new SimulationOptionsException(
                "churnTrace", $"names peer {highest}, and there are only {options.Peers}", $"peers from 0 to {options.Peers - 1}");

        if (options is { Crash: > 0, CrashSupernodes: > 0 })
            throw new SimulationOptionsException("crashSupernodes", "cannot be combined with crash", "one of the two");

        if (options.CrashSupernodes > 0 && !Topologies.HasRoles(options.Topology))
        {
            throw new SimulationOptionsException(
                "crashSupernodes",
                $"needs supernodes, which topology {EnumText.Write(options.Topology)} does not have",
                "0 with this topology");
        }
    }
}

/// <summary>An option of a simulation is invalid or contradicts another one.</summary>
public sealed class SimulationOptionsException : Exception
{
    /// <summary>Creates the exception for an invalid option.</summary>
    /// <param name="field">The option's name in scenario files, such as <c>crashWindow</c>.</param>
    /// <param name="problem">A description of the problem, such as <c>is '-1'</c>.</param>
    /// <param name="allowed">The allowed values.</param>
    public SimulationOptionsException(string field, string problem, string allowed)
        : base($"{field} {problem}; allowed: {allowed}")
    {
        Field = field;
        Problem = problem;
        Allowed = allowed;
    }

    /// <summary>The option's name in scenario files, such as <c>crashWindow</c>.</summary>
    public string Field { get; }

    /// <summary>A description of the problem.</summary>
    public string Problem { get; }

    /// <summary>The allowed values.</summary>
    public string Allowed { get; }
}
