using HyperToken.Overlay;
using HyperToken.Overlay.Strategy;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Options;

namespace HyperToken.Simulation.Search;

/// <summary>
/// Adds bursts, large messages, claims, extra copies or full lines to some scenarios. It has its own random source, so a change here does
/// not alter the network or the faults of any random seed.
/// </summary>
internal sealed class RandomLoad(ulong seed)
{
    /// <summary>The bytes that the slowest links of a scenario can spread before messages expire.</summary>
    private const int BytesForSlowLinks = 80 << 10;

    /// <summary>Larger networks take too long to simulate under load.</summary>
    private const int MaxPeersOnFullLines = 120;

    private readonly RandomSource _random = new(seed ^ StatelessRandom.Salt("load"));

    public SimulationOptions AddTo(SimulationOptions scenario)
    {
        var loaded = WithShortLoad(scenario);
        if (scenario.EffectivePlan != BroadcastPlan.Tree)
            return loaded;

        loaded = Chance(50) || scenario.Peers > MaxPeersOnFullLines ? loaded : WithFullLines(scenario);
        return Chance(10) ? loaded with { ExtraCopies = Between(1, 4) } : loaded;
    }

    /// <summary>Offers limited lines 30 to 300 % of what they can carry, for long enough to fill all queues.</summary>
    private SimulationOptions WithFullLines(SimulationOptions scenario)
    {
        var bandwidth = Between(50, 150) * 1_000;
        var size = Between(8_000, 60_000);
        var rate = Math.Round(Between(30, 300) / 100.0 * bandwidth / size, 2);
        return scenario with
        {
            Bandwidth = bandwidth,
            Size = size,
            Rate = rate,
            Broadcasts = (int)(rate * Between(20, 40)),
            Publishers = Chance(30) ? 1 : null,
            Duration = TimeSpan.FromMinutes(3),
        };
    }

    /// <summary>Adds only loads that the lines carry within seconds.</summary>
    public SimulationOptions WithShortLoad(SimulationOptions scenario)
    {
        // Packs form only while earlier messages await their acknowledgements, which the naive and epidemic plans do not use.
        if (Chance(65) && scenario.EffectivePlan == BroadcastPlan.Tree)
            scenario = WithBurst(scenario);
        if (Chance(20) && scenario.Broadcasts > 1)
            scenario = WithLarge(scenario);
        if (Chance(20))
            scenario = scenario with { Claims = Between(2, 4), SecondClaims = Between(1, 2) };

        return WithEnoughBandwidth(scenario);
    }

    private static SimulationOptions WithEnoughBandwidth(SimulationOptions scenario)
    {
        var bytes = (scenario.Broadcasts * scenario.Size)
            + (scenario.Large is { } large ? scenario.Broadcasts / large.Every * large.Size : 0);
        return bytes <= BytesForSlowLinks ? scenario : scenario with { Bandwidth = scenario.Bandwidth * bytes / BytesForSlowLinks };
    }

    /// <summary>Makes a few peers publish so fast that their messages travel in packs.</summary>
    private SimulationOptions WithBurst(SimulationOptions scenario)
    {
        var broadcasts = Between(20, 200);
        var publishers = Between(1, 3);
        var burstMilliseconds = Between(2, 30);
        var burst = scenario with { Publishers = publishers, Broadcasts = broadcasts, Rate = broadcasts * 1_000 / burstMilliseconds };

        // A burst is over within milliseconds, so most faults have to begin earlier to overlap it.
        return Chance(30) ? burst : burst with
        {
            CrashWindow = new TimeWindow(Earlier(burst.CrashWindow.From), Earlier(burst.CrashWindow.To)),
            Partition = burst.Partition is { } partition ? partition with { Start = Earlier(partition.Start) } : null,
        };

        static TimeSpan Earlier(TimeSpan time) => TimeSpan.FromMilliseconds((long)time.TotalMilliseconds / 30);
    }

    /// <summary>Makes one or two messages large. Most of these are cut into chunks.</summary>
    private SimulationOptions WithLarge(SimulationOptions scenario)
    {
        // Parity chunks are added from 50 chunks on. Messages of that size are cheap to simulate only in the trees of a small network.
        var hasParity = scenario is { EffectivePlan: BroadcastPlan.Tree, Peers: <= 120 } && Chance(60);
        var size = hasParity ? Between(820_000, 900_000) : Between(10_000, 100_000);

        // Every n-th broadcast is large. With n above a third of the broadcasts, that makes at most two.
        var every = Between(Math.Max(2, (scenario.Broadcasts / 3) + 1), scenario.Broadcasts);
        return scenario with { Large = new LargeBroadcastOptions(size, every) };
    }

    private bool Chance(int percent) => _random.Chance(percent);

    private int Between(int min, int max) => _random.Between(min, max);
}
