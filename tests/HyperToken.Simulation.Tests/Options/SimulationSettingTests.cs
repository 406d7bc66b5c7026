using System.Reflection;
using HyperToken.Overlay.Strategy;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Options.Settings;

namespace HyperToken.Simulation.Tests.Options;

public sealed class SimulationSettingTests
{
    public static TheoryData<string, string, SimulationOptions> Values => new()
    {
        { "peers", "12", new() { Peers = 12 } },
        { "topology", "naive", new() { Topology = Topology.Naive } },
        { "plan", "epidemic", new() { Plan = BroadcastPlan.Epidemic } },
        { "plan", "tree", new() { Plan = BroadcastPlan.Tree } },
        { "plan", "default", new() },
        { "build", "warm", new() { Build = NetworkBuild.Warm } },
        { "broadcasts", "0", new() { Broadcasts = 0 } },
        { "publishers", "3", new() { Publishers = 3 } },
        { "rate", "0.5", new() { Rate = 0.5 } },
        { "size", "1024", new() { Size = 1024 } },
        { "large", "1000000@10", new() { Large = new LargeBroadcastOptions(1_000_000, 10) } },
        { "large", "none", new() },
        { "junk", "50@100", new() { Junk = new JunkOptions(50, 100) } },
        { "channels", "20x5", new() { Channels = new ChannelOptions(20, 5) } },
        { "channels", "20x5+500", new() { Channels = new ChannelOptions(20, 5) { LargeMembers = 500 } } },
        { "joinApart", "true", new() { JoinApart = true } },
        { "validators", "0.5", new() { Validators = 0.5 } },
        { "light", "50@0.2", new() { Light = new LightPublisherOptions(50, 0.2) } },
        { "maxWhole", "16777216", new() { MaxWholeBytes = 16_777_216 } },
        { "latency", "1.5..20", new() { Latency = new UniformLatency(TimeSpan.FromMilliseconds(1.5), TimeSpan.FromMilliseconds(20)) } },
        { "latency", "lognormal:40,0.5", new() { Latency = new LogNormalLatency(TimeSpan.FromMilliseconds(40), 0.5) } },
        { "latency", "regions", new() { Latency = RegionLatency.World } },
        { "latencyModel", "frame", new() { LatencyScope = LatencyScope.Frame } },
        { "loss", "0.01", new() { Loss = 0.01 } },
        { "bandwidth", "125000", new() { Bandwidth = 125_000 } },
        { "maxBandwidth", "250000", new() { MaxBandwidth = 250_000 } },
        { "bandwidth", "none", new() },
        { "processing", "2000", new() { Processing = 2_000 } },
        { "processing", "none", new() },
        { "dialCost", "true", new() { DialCost = true } },
        { "maxLinks", "128", new() { MaxLinks = 128 } },
        { "nat", "0.8", new() { Nat = 0.8 } },
        { "blockedPairs", "0.05", new() { BlockedPairs = 0.05 } },
        { "crash", "0.5", new() { Crash = 0.5 } },
        { "crashSupernodes", "0.3", new() { CrashSupernodes = 0.3 } },
        { "crashWindow", "100..2500", new() { CrashWindow = new TimeWindow(TimeSpan.FromSeconds(0.1), TimeSpan.FromSeconds(2.5)) } },
        { "crashBefore", "true", new() { CrashBefore = true } },
        { "holes", "0.3", new() { Holes = 0.3 } },
        {
            "partition",
            "0.5@1000+60000", new() { Partition = new PartitionOptions(0.5, TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1)) }
        },
        { "sleep", "0.25@0+1,vm", new()
        {
            Sleep = new SleepOptions(0.25, TimeSpan.Zero, TimeSpan.FromMilliseconds(1)) { IsPausedVm = true },
        } },
        { "partition", "0.25@0+1,oneway", new()
        {
            Partition = new PartitionOptions(0.25, TimeSpan.Zero, TimeSpan.FromMilliseconds(1)) { IsOneWay = true },
        } },
        { "churn", "600,30,0.6", new() { Churn = new ChurnOptions(TimeSpan.FromMinutes(10), TimeSpan.FromSeconds(30)) { Shape = 0.6 } } },
        { "slowLines", "0.2@50000", new() { SlowLines = new SlowLineOptions(0.2, 50_000) } },
        { "regions", "3", new() { Regions = 3 } },
        { "ignoreRegions", "true", new() { IgnoreRegions = true } },
        { "crashRegion", "true", new() { CrashRegion = true } },
        { "slow", "0.1@5", new() { SlowPeers = new SlowPeerOptions(0.1, 5) } },
        { "hostile", "0.2", new() { Hostile = new HostileOptions(0.2) } },
        { "hostile", "0.2@drop+crowd", new() { Hostile = new HostileOptions(0.2, HostileConduct.Drop | HostileConduct.Crowd) } },
        { "extraCopies", "4", new() { ExtraCopies = 4 } },
        { "supernodesPerLeaf", "5", new() { SupernodesPerLeaf = 5 } },
        { "undefended", "true", new() { Undefended = true } },
        { "settle", "2", new() { Settle = 2 } },
        { "silence", "600", new() { Silence = TimeSpan.FromMinutes(10) } },
        { "standardSupernodes", "true", new() { StandardSupernodes = true } },
        { "liveTimeouts", "true", new() { LiveTimeouts = true } },
        { "maintenancePause", "4", new() { MaintenancePause = 4 } },
        { "lookups", "1000", new() { Lookups = 1000 } },
        { "sends", "1000", new() { Sends = 1000 } },
        { "stale", "0.5", new() { Stale = 0.5 } },
        { "claims", "100000", new() { Claims = 100_000 } },
        { "claimTime", "86400", new() { ClaimTime = TimeSpan.FromDays(1) } },
        { "secondClaims", "100", new() { SecondClaims = 100 } },
        { "hostileKeepers", "45", new() { HostileKeepers = 45 } },
        { "churnTrace", "none", new() },
        { "k", "16", new() { K = 16 } },
        { "alpha", "5", new() { Alpha = 5 } },
        { "fanOut", "8", new() { FanOut = 8 } },
        { "fanOut", "none", new() },
        { "ttl", "6", new() { TimeToLive = 6 } },
        { "seed", "18446744073709551615", new() { Seed = ulong.MaxValue } },
        { "threads", "1", new() { Threads = 1 } },
        { "duration", "5.5", new() { Duration = TimeSpan.FromSeconds(5.5) } },
    };

    [Theory]
    [MemberData(nameof(Values))]
    public void A_setting_round_trips_through_its_text(string name, string text, SimulationOptions expected)
    {
        var setting = SimulationSettings.Find(name)!;

        var set = setting.Set(new SimulationOptions(), text);

        Assert.Equal(expected, set);
        Assert.Equal(text, setting.Get(set));
    }

    [Fact]
    public void Every_option_of_a_simulation_can_be_set_by_text()
    {
        var tried = Values.Select(row => (string)((object?[])row)[0]!).ToHashSet();

        Assert.Equal(tried.Order(), SimulationSettings.All.Select(setting => setting.Name).Order());

        // The first four only write their Explicit twins, which are counted. Only the search can tell which misses OddValidators
        // excuses, so a report would mislead.
        string[] withoutText =
        [
            nameof(SimulationOptions.K), nameof(SimulationOptions.Alpha), nameof(SimulationOptions.ExtraCopies),
            nameof(SimulationOptions.SupernodesPerLeaf), nameof(SimulationOptions.OddValidators),
        ];
        var options = typeof(SimulationOptions).GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .Where(property => property.CanWrite && !withoutText.Contains(property.Name));
        Assert.Equal(options.Count(), SimulationSettings.All.Count);
    }

    [Theory]
    [InlineData("600", 600, 60, 1)]
    [InlineData("600,30", 600, 30, 1)]
    public void Churn_has_defaults_for_what_is_left_out(string text, double session, double downtime, double shape)
    {
        var set = SimulationSettings.Find("churn")!.Set(new SimulationOptions(), text);

        Assert.Equal(new ChurnOptions(TimeSpan.FromSeconds(session), TimeSpan.FromSeconds(downtime)) { Shape = shape }, set.Churn);
    }

    [Theory]
    [InlineData("peers", "many")]
    [InlineData("peers", "1e3")]
    [InlineData("peers", "1,000")]
    [InlineData("peers", "99999999999999999999")]
    [InlineData("peers", "5000000000")]
    [InlineData("topology", "1")]
    [InlineData("topology", "ring")]
    [InlineData("rate", "1,5")]
    [InlineData("rate", "Infinity")]
    [InlineData("latency", "0")]
    [InlineData("latency", "10x")]
    [InlineData("latency", "10..x")]
    [InlineData("latency", "1..1e300")]
    [InlineData("latency", "lognormal:40")]
    [InlineData("latency", "Regions of the world")]
    [InlineData("dialCost", "yes")]
    [InlineData("crashWindow", "5")]
    [InlineData("crashWindow", "0..1e300")]
    [InlineData("sleep", "0.5@1000+1,oneway")]
    [InlineData("partition", "0.5")]
    [InlineData("partition", "0.5@1000")]
    [InlineData("partition", "0.5@1000+1,twoway")]
    [InlineData("churn", "1,2,3,4")]
    [InlineData("churn", "1e300")]
    [InlineData("slow", "0.1")]
    [InlineData("hostile", "0.1@")]
    [InlineData("hostile", "0.1@drop+nonsense")]
    [InlineData("large", "1000000")]
    [InlineData("large", "1e6@10")]
    [InlineData("large", "5000000000@10")]
    [InlineData("large", "1000000@1")]
    [InlineData("light", "50")]
    [InlineData("light", "0@1")]
    [InlineData("light", "50@0")]
    [InlineData("seed", "-1")]
    [InlineData("duration", "soon")]
    public void An_invalid_text_is_refused_with_the_allowed_values(string name, string text)
    {
        var setting = SimulationSettings.Find(name)!;

        var refused = Assert.Throws<SimulationOptionsException>(() => setting.Set(new SimulationOptions(), text));

        Assert.Equal($"{name} is '{text}'; allowed: {setting.Allowed}", refused.Message);
    }

    [Fact]
    public void Arguments_name_what_differs_from_the_defaults_only()
    {
        var options = new SimulationOptions
        {
            Peers = 50,
            DialCost = true,
            CrashWindow = new TimeWindow(TimeSpan.Zero, TimeSpan.FromSeconds(1)),
            Threads = 3,
        };

        Assert.Equal(["--peers", "50", "--dial-cost", "--crash-window", "0..1000"], SimulationSettings.ToArguments(options));
    }
}
