using System.Globalization;
using HyperToken.Overlay;
using HyperToken.Overlay.Strategy;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Options.Settings.Forms;

namespace HyperToken.Simulation.Search;

/// <summary>Generates random scenarios: small networks with many faults.</summary>
internal static class RandomScenario
{
    private const int Smallest = 20;
    private const int Largest = 400;
    private const int LargestLightSize = 4_096;

    /// <summary>
    /// The most peers in a full mesh. A mesh is costly, because the frames of each broadcast grow with the square of the peers.
    /// </summary>
    private const int LargestMesh = 120;

    /// <summary>Returns the scenario for a random seed.</summary>
    public static SimulationOptions Of(ulong seed) =>
        LiveDefaults.ApplyTo(RandomSleep.AddTo(new RandomLoad(seed).AddTo(WithLightLoad(seed))));

    /// <summary>Returns the network and the faults for a random seed, with a few small broadcasts.</summary>
    public static SimulationOptions WithLightLoad(ulong seed)
    {
        var random = new RandomSource(seed ^ StatelessRandom.Salt("scenario"));
        TimeSpan Milliseconds(int min, int max) => TimeSpan.FromMilliseconds(random.Between(min, max));

        var isMesh = random.Chance(25);
        var isWarm = !isMesh && random.Chance(30);
        var lookups = random.Chance(25) ? random.Between(10, 60) : 0;
        var isCrashing = random.Chance(40);
        var crashFrom = random.Chance(50) ? TimeSpan.Zero : Milliseconds(0, 5_000);
        var crashTo = random.Chance(50) ? crashFrom : crashFrom + Milliseconds(1, 10_000);
        LatencyOptions latency = random.Between(0, 9) switch
        {
            < 5 => Uniform(random.Between(1, 50), random.Between(0, 150)),
            < 8 => new LogNormalLatency(Milliseconds(10, 60), random.Between(10, 80) / 100.0),
            _ => RegionLatency.World,
        };

        // Slow peers must still answer queries in time, or they are as good as dead. So slow links are never combined with the
        // cost of opening links, and long-tailed latencies are stretched less.
        var dialCost = random.Chance(20);
        var hasSlow = !dialCost && random.Chance(25);
        var slowFactor = latency is LogNormalLatency ? 2 : random.Between(2, 4);
        var scenario = new SimulationOptions
        {
            Seed = seed,
            Threads = 1,
            Build = isWarm ? NetworkBuild.Warm : NetworkBuild.Protocol,
            Holes = isWarm && random.Chance(30) ? random.Between(1, 50) / 100.0 : 0,
            Topology = isMesh ? Topology.Naive : Topology.Kademlia,
            Plan = !isMesh && random.Chance(35) ? BroadcastPlan.Epidemic : null,
            Peers = random.Between(Smallest, isMesh ? LargestMesh : Largest),
            ExplicitK = random.Chance(75) ? null : random.Between(8, 40),
            ExplicitAlpha = random.Chance(75) ? null : random.Between(1, 8),
            Broadcasts = random.Between(1, 20),
            Rate = random.Chance(50) ? random.Between(1, 10) : random.Between(100, 5_000),
            Size = random.Chance(75) ? 256 : random.Between(0, LargestLightSize),
            Latency = latency,
            LatencyScope = random.Chance(70) ? LatencyScope.Link : LatencyScope.Frame,
            Loss = random.Chance(50) ? 0 : random.Between(1, 20) / 100.0,
            Bandwidth = random.Chance(10) ? random.Between(100, 1_000) * 1_000L : null,
            DialCost = dialCost,
            MaxLinks = random.Chance(20) ? random.Between(8, 64) : null,
            Crash = isCrashing ? random.Between(5, 50) / 100.0 : 0,
            CrashBefore = isCrashing && random.Chance(25),
            CrashWindow = new TimeWindow(crashFrom, crashTo),
            Partition = random.Chance(25)
                ? new PartitionOptions(
                    random.Between(10, 60) / 100.0,
                    Milliseconds(0, 3_000),
                    random.Chance(70) ? Milliseconds(500, 40_000) : Milliseconds(120_000, 600_000))
                { IsOneWay = random.Chance(40) }
                : null,
            Churn = random.Chance(25)
                ? new ChurnOptions(Milliseconds(5_000, 120_000), Milliseconds(0, 20_000)) { Shape = random.Between(4, 20) / 10.0 }
                : null,
            SlowPeers = hasSlow ? new SlowPeerOptions(random.Between(5, 30) / 100.0, slowFactor) : null,
            Settle = random.Between(0, 2),
            Lookups = lookups,
            Stale = lookups > 0 && random.Chance(50) ? random.Between(5, 50) / 100.0 : 0,
            Regions = !isMesh && random.Chance(35) ? random.Between(2, latency is RegionLatency ? 5 : 12) : null,
        };

        // The crash window applies only to crashes after the first broadcast. The validator would reject it together with CrashBefore.
        return scenario is { Crash: > 0, CrashBefore: false }
            ? scenario
            : scenario with { CrashWindow = new SimulationOptions().CrashWindow };
    }

    /// <summary>Describes a scenario in one line: its size, its load and its faults.</summary>
    public static string Describe(SimulationOptions scenario)
    {
        var parts = new List<string>
        {
            Text($"{scenario.Peers} peers {EnumText.Write(scenario.Topology)}"),
            EnumText.Write(scenario.EffectivePlan),
            Text($"{scenario.Broadcasts} broadcasts at {scenario.Rate} per second"),
        };
        void Add(bool applies, string part)
        {
            if (applies)
                parts.Add(part);
        }

        Add(scenario.Size > LargestLightSize, Text($"size {scenario.Size}"));
        Add(scenario.ExtraCopies > 0, Text($"{scenario.ExtraCopies} extra copies"));
        Add(scenario.Publishers is not null, Text($"publishers {scenario.Publishers}"));
        if (scenario.Large is { } large)
            parts.Add($"large {LargeBroadcastsText.Write(large)}");
        if (scenario.Light is { } light)
            parts.Add($"light publishers {PublishersText.Write(light.Count, light.Rate)}");
        Add(scenario.Claims > 0, Text($"{scenario.Claims} claims, {scenario.SecondClaims} contradicted"));
        Add(scenario.Build == NetworkBuild.Warm, "warm");
        Add(scenario.Regions is not null, Text($"{scenario.Regions} regions"));
        Add(scenario.Silence is not null, Text($"{scenario.Silence?.TotalSeconds} s of silence"));
        Add(scenario.Holes > 0, Text($"holes {scenario.Holes}"));
        Add(scenario.K != 20, Text($"k {scenario.K}"));
        Add(scenario.Loss > 0, Text($"loss {scenario.Loss}"));
        Add(scenario.Stale > 0, Text($"stale {scenario.Stale}"));
        var crashWindow = Text($"at {scenario.CrashWindow.From.TotalSeconds}..{scenario.CrashWindow.To.TotalSeconds} s");
        Add(scenario.Crash > 0, Text($"crash {scenario.Crash} {(scenario.CrashBefore ? "before" : crashWindow)}"));
        if (scenario.Partition is { } partition)
        {
            var kind = partition.IsOneWay ? "one-way partition" : "partition";
            parts.Add(Text($"{kind} {partition.Share} at {partition.Start.TotalSeconds} s for {partition.Length.TotalSeconds} s"));
        }

        if (scenario.Sleep is { } sleep)
            parts.Add($"sleep {SleepText.Write(sleep)}");
        if (scenario.Churn is { } churn)
            parts.Add(Text($"churn {churn.MeanSession.TotalSeconds} s up, {churn.MeanDowntime.TotalSeconds} s down, shape {churn.Shape}"));
        Add(scenario.MaxLinks is not null, Text($"at most {scenario.MaxLinks} links"));
        Add(scenario.DialCost, "dial cost");
        Add(scenario.Validators > 0, Text($"validators {scenario.Validators}, {scenario.OddValidators} of them odd"));
        Add(scenario.Junk is not null, Text($"junk {scenario.Junk?.Count}@{scenario.Junk?.Rate}"));
        Add(scenario.Nat > 0, Text($"NAT {scenario.Nat}"));
        Add(scenario.BlockedPairs > 0, Text($"blocked pairs {scenario.BlockedPairs}"));
        Add(scenario.Bandwidth is not null, Text($"{scenario.Bandwidth} bytes per second"));
        if (scenario.SlowPeers is { } slow)
            parts.Add(Text($"{slow.Share} slow by {slow.Factor}"));
        parts.Add(Text($"{scenario.Latency.GetType().Name} per {scenario.LatencyScope.ToString().ToLowerInvariant()}"));
        return string.Join(", ", parts);
    }

    private static UniformLatency Uniform(int min, int width) =>
        new(TimeSpan.FromMilliseconds(min), TimeSpan.FromMilliseconds(min + width));

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
