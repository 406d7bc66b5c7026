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

    public SimulationOptions Scenario { get; } = LiveDefaults.ApplyTo(Draw(seed));

    public IReadOnlyList<FaultFinding> Run()
    {
        var run = new SimulationRun(Scenario, progress: null, stop);
        var world = run.World;
        var claims = run.Run().Claims;
        RunFor(world, RecoveryTime);
        var findings = new Findings(Scenario);
        CheckSends(run, findings);
        CheckCounts(run, findings);
        if (stop.IsCancellationRequested)
            return [];

        var twice = world.TotalTraffic().DeliveredTwice;
        findings.Require(twice == 0, "nothing is delivered twice", $"{twice} deliveries");
        RepairInvariants.Check(world, healedAt: Instant.Zero, findings);
        CheckClaims(world, claims!, findings);
        return findings.All;
    }

    private static SimulationOptions Draw(ulong seed)
    {
        var random = new RandomSource(seed ^ StatelessRandom.Salt("internet"));

        Topology[] topologies = [Topology.Kademlia, Topology.Kademlia, Topology.Auto, Topology.Naive, Topology.Supernode, Topology.Hybrid];
        var topology = topologies[random.Next(topologies.Length)];
        var hasNat = random.Chance(80);
        var hasLiveLimits = random.Chance(50);
        return new SimulationOptions
        {
            Seed = seed,
            Threads = 1,
            Topology = topology,
            Peers = random.Between(20, topology == Topology.Naive ? 40 : 120),
            Nat = hasNat ? random.Between(10, 85) / 100.0 : 0,
            BlockedPairs = !hasNat || random.Chance(30) ? random.Between(1, 10) / 100.0 : 0,
            DialCost = hasLiveLimits,
            MaxLinks = hasLiveLimits ? SimulationOptions.LiveMaxLinks : null,
            Crash = random.Chance(30) ? random.Between(5, 20) / 100.0 : 0,
            Broadcasts = random.Between(1, 10),
            Claims = random.Between(1, 3),
            Silence = random.Chance(25) ? TimeSpan.FromSeconds(random.Between(300, 900)) : null,
        };
    }

    private static void CheckSends(SimulationRun run, Findings findings)
    {
        run.Probe(Sends, counts: 0);
        var sends = run.World.Probes!.Figures();
        findings.Require(sends is { Failed: 0 }, "every send to a live peer arrives", $"{sends?.Failed} of {Sends} did not");
    }

    private static void CheckCounts(SimulationRun run, Findings findings)
    {
        run.Probe(sends: 0, Counts);
        var others = run.World.Alive.Count() - 1;
        var counts = run.World.Probes!.Counts;
        var isTrue = counts.All(count => count.IsComplete && count.Reached == others);
        var figures = string.Join(", ", counts.Select(count => $"{count.Reached}{(count.IsComplete ? "" : " (incomplete)")}"));
        findings.Require(isTrue, "a count is complete and true", $"{figures} instead of {others}");
    }

    private void RunFor(SimulationWorld world, TimeSpan time)
    {
        var end = world.Loop.Now + time;
        world.Loop.RunUntil(() => world.Loop.Now >= end || stop.IsCancellationRequested);
    }

    private static void CheckClaims(SimulationWorld world, ClaimFigures claims, Findings findings)
    {
        findings.Require(claims.Lost == 0, "every claim is found in the end", $"{claims.Lost} of {claims.Made} were not");

        // Only a peer that others can dial is of use as a keeper.
        var keepers = world.Alive.Where(peer => !peer.IsLeaf && !world.Firewalls!.IsBehindNat(peer.Index)).ToArray();
        var kept = keepers.Sum(peer => peer.Local!.Peer.Features.ClaimKeysKept);
        var wanted = world.Options.Claims * Math.Min(keepers.Length, world.Options.K);

        // Keepers that the author could not reach, or that take the place of others, get the claim in rounds of a minute each.
        var isStable = world.Options is { Crash: 0, BlockedPairs: 0, Topology: Topology.Kademlia or Topology.Naive };
        var least = isStable ? wanted : wanted * 3 / 4;
        findings.Require(kept >= least, "claims have all their keepers", $"{kept} copies instead of {wanted}");
    }
}
