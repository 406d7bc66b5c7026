using HyperToken.Simulation.Options;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Upkeep;

/// <summary>Measures what it costs to be part of a network, with the default settings of live peers.</summary>
internal static class UpkeepRun
{
    private const int IdlePeers = 40, QuietPeers = 51;

    private static readonly TimeSpan SettlingTime = TimeSpan.FromMinutes(6);

    /// <summary>Long enough for the rarest regular work, which renews a leaf's record.</summary>
    private static readonly TimeSpan IdleTime = TimeSpan.FromHours(1);

    private static readonly SimulationOptions Live = new()
    {
        MaxLinks = SimulationOptions.LiveMaxLinks,
        DialCost = true,
        StandardSupernodes = true,
    };

    public static UpkeepCosts IdleServer() => Idle("an idle server", Live, countsLeaves: false);

    public static UpkeepCosts IdleLeaf() => Idle("an idle leaf", Live with { Topology = Topology.Supernode }, countsLeaves: true);

    public static UpkeepCosts IdleLeafBehindNat() => Idle("an idle leaf behind NAT", Live with { Nat = 0.1 }, countsLeaves: true);

    public static UpkeepCosts QuietNetwork() => Quiet("a quiet network", SettlingTime, messages: 300);

    /// <summary>Covers the first refresh of the routing tables, and ends before the peers have slowed their upkeep down.</summary>
    public static UpkeepCosts YoungQuietNetwork() => Quiet("a young quiet network", TimeSpan.FromSeconds(20), messages: 30);

    /// <summary>The costs include the upkeep of the peers that have joined earlier, while the network grows.</summary>
    public static UpkeepCosts Join(int peers)
    {
        var run = new SimulationRun(Live with { Peers = peers }, progress: null, CancellationToken.None);
        var wire = run.World.Wire = new WireTally(run.World, static (_, _) => 1);
        run.Build();
        return new UpkeepCosts($"a join of {peers:N0} peers", "a peer", wire.End(run.World.Loop.Now, per: peers))
        {
            Events = (double)run.World.Events / peers,
        };
    }

    private static UpkeepCosts Idle(string name, SimulationOptions options, bool countsLeaves)
    {
        var run = Start(options with { Peers = IdlePeers }, SettlingTime);
        var world = run.World;
        var weights = Array.ConvertAll(world.Peers, peer => peer.IsLeaf == countsLeaves ? 1 : 0);
        var wire = world.Wire = new WireTally(world, (one, other) => weights[one] + weights[other]);
        run.Idle(IdleTime);
        return new UpkeepCosts(name, "a second", wire.End(world.Loop.Now, per: weights.Sum() * IdleTime.TotalSeconds));
    }

    private static UpkeepCosts Quiet(string name, TimeSpan age, int messages)
    {
        var run = Start(Live with { Peers = QuietPeers, Broadcasts = messages, Rate = 1, Size = 256 }, age);
        var wire = run.World.Wire = new WireTally(run.World, static (_, _) => 1);
        run.Measure();
        return new UpkeepCosts(name, "a delivery", wire.End(run.World.Loop.Now, per: messages * (QuietPeers - 1)));
    }

    /// <summary>Builds a network, and leaves it idle until it has the given age.</summary>
    private static SimulationRun Start(SimulationOptions options, TimeSpan age)
    {
        var run = new SimulationRun(options with { Threads = 1 }, progress: null, CancellationToken.None);
        run.Build();
        run.Idle(age);
        return run;
    }
}

/// <param name="Name">The case that was measured.</param>
/// <param name="Unit">The unit to which the costs refer, such as "a second".</param>
/// <param name="ByKind">The costs of each kind of frame. Those of an idle peer include both directions.</param>
internal sealed record UpkeepCosts(string Name, string Unit, IReadOnlyDictionary<string, WireCost> ByKind)
{
    /// <summary>The simulator's events, if they were counted.</summary>
    public double? Events { get; init; }

    public WireCost Total => ByKind.Values.Aggregate(default(WireCost), (sum, cost) => sum + cost);
}
