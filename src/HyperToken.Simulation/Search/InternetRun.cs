using HyperToken.Overlay;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Results;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Search;

/// <summary>
/// Runs a random network of any topology in which peers are behind NAT, or pairs of them cannot connect. Some peers may crash. Once the
/// network is at rest, every live peer has to be reachable: by broadcasts, by direct messages, and as a keeper of claims.
/// </summary>
internal sealed class InternetRun(ulong seed, CancellationToken stop)
{
    private const int Sends = 60;
    private const int Counts = 4;

    /// <summary>Long enough for the keep-alives to find crashed peers, and for repair to end.</summary>
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(90);

    public SimulationOptions Scenario { get; } = Draw(seed);

    public IReadOnlyList<FaultFinding> Run()
    {
        var run = new SimulationRun(Scenario, progress: null, stop);
        var world = run.World;
        var claims = run.Run().Claims;
        var recovered = world.Loop.Now + RecoveryTime;
        world.Loop.RunUntil(() => world.Loop.Now >= recovered || stop.IsCancellationRequested);
        run.Probe(Sends, Counts);
        if (stop.IsCancellationRequested)
            return [];

        var findings = new Findings(Scenario);
        var twice = world.TotalTraffic().DeliveredTwice;
        findings.Require(twice == 0, "nothing is delivered twice", $"{twice} deliveries");
        RepairInvariants.Check(world, healedAt: Instant.Zero, findings);
        CheckProbes(world, findings);
        CheckClaims(world, claims!, findings);
        return findings.All;
    }

    private static SimulationOptions Draw(ulong seed)
    {
        var random = new RandomSource(seed ^ StatelessRandom.Salt("internet"));
        bool Chance(int percent) => random.Next(100) < percent;
        int Between(int min, int max) => min + random.Next(max - min + 1);

        Topology[] topologies = [Topology.Kademlia, Topology.Kademlia, Topology.Auto, Topology.Naive, Topology.Supernode, Topology.Hybrid];
        var topology = topologies[random.Next(topologies.Length)];
        var hasNat = Chance(80);
        var hasLiveLimits = Chance(50);
        return new SimulationOptions
        {
            Seed = seed,
            Threads = 1,
            Topology = topology,
            Peers = Between(20, topology == Topology.Naive ? 40 : 120),
            Nat = hasNat ? Between(10, 85) / 100.0 : 0,
            BlockedPairs = !hasNat || Chance(30) ? Between(1, 10) / 100.0 : 0,
            DialCost = hasLiveLimits,
            MaxLinks = hasLiveLimits ? SimulationOptions.LiveMaxLinks : null,
            Crash = Chance(30) ? Between(5, 20) / 100.0 : 0,
            Broadcasts = Between(1, 10),
            Claims = Between(1, 3),
        };
    }

    private static void CheckProbes(SimulationWorld world, Findings findings)
    {
        var sends = world.Probes!.Figures();
        findings.Require(sends is { Failed: 0 }, "every send to a live peer arrives", $"{sends?.Failed} of {Sends} did not");

        var others = world.Alive.Count() - 1;
        long[] wrong = [.. world.Probes.Counts.Where(count => count.IsComplete && count.Reached != others).Select(count => count.Reached)];
        findings.Require(wrong is [], "a complete count is true", $"{string.Join(", ", wrong)} instead of {others}");

        // Where pairs cannot connect, a peer may know of a neighbour that it cannot count.
        var incomplete = Counts - world.Probes.Counts.Count(count => count.IsComplete);
        findings.Require(
            incomplete == 0 || world.Options.BlockedPairs > 0, "a count is complete", $"{incomplete} of {Counts} were not");
    }

    private static void CheckClaims(SimulationWorld world, ClaimFigures claims, Findings findings)
    {
        findings.Require(claims.Lost == 0, "every claim is found in the end", $"{claims.Lost} of {claims.Made} were not");

        // Only a peer that others can dial is of use as a keeper.
        var keepers = world.Alive.Where(peer => !peer.IsLeaf && !world.Firewalls!.IsBehindNat(peer.Index)).ToArray();
        var kept = keepers.Sum(peer => peer.Local!.Peer.ClaimKeysKept);
        var wanted = world.Options.Claims * Math.Min(keepers.Length, world.Options.K);
        findings.Require(kept >= wanted, "claims have all their keepers", $"{kept} copies instead of {wanted}");
    }
}
