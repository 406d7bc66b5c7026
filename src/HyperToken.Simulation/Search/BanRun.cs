using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Peers;
using HyperToken.Simulation.Runs;
using HyperToken.Simulation.Validation;

namespace HyperToken.Simulation.Search;

/// <summary>
/// Runs a random network with leaves, churn and partitions, in which peers ban each other during the broadcasts. A ban must keep the banned
/// peer out, and cost the peers that nobody bans nothing.
/// </summary>
internal sealed class BanRun(ulong seed, CancellationToken stop)
{
    private const int Sends = 60;

    private static readonly TimeSpan Span = TimeSpan.FromSeconds(10);

    /// <summary>Long enough for the keep-alives to find crashed peers, for a partition to heal, and for repair to end.</summary>
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(120);

    private readonly RandomSource _random = new(seed ^ StatelessRandom.Salt("bans"));

    public SimulationOptions Scenario { get; } = LiveDefaults.ApplyTo(Draw(seed));

    /// <summary>The bans of the run, and how many messages they have refused.</summary>
    public (int Bans, long Refused) Figures { get; private set; }

    public IReadOnlyList<FaultFinding> Run()
    {
        var run = new SimulationRun(Scenario, progress: null, stop);
        var world = run.World;
        run.Build();
        if (stop.IsCancellationRequested)
            return [];

        var bans = Begin(world);
        run.Measure();
        RunUntil(world, Instant.Max(world.Loop.Now, run.LatestEnd) + RecoveryTime);
        var failed = SendAtRest(world, bans);
        if (stop.IsCancellationRequested)
            return [];

        var findings = new Findings(Scenario);
        findings.Require(bans.Broken.IsEmpty, "nothing of a banned peer is delivered", $"{Describe(bans.Broken)}");
        var tied = bans.All.Where(ban => ban.HoldsAt(world.Loop.Now) && AreTied(world, ban)).ToArray();
        findings.Require(tied is [], "a banned peer has no link, no place in the table and no role", $"{Describe(tied)}");
        findings.Require(failed == 0, "a ban stops no direct message of others", $"{failed} of {Sends} failed, with {Describe(bans.All)}");
        var twice = world.TotalTraffic().DeliveredTwice;
        findings.Require(twice == 0, "nothing is delivered twice", $"{twice} deliveries");
        var healedAt = Scenario.Partition is { } partition ? run.FirstBroadcastAt + partition.Start + partition.Length : Instant.Zero;
        RepairInvariants.Check(world, healedAt, findings, (peer, number) => IsBannedSince(world, bans, peer, number));
        Figures = (bans.All.Count, world.Alive.Sum(peer => peer.Local!.Peer.Counters.ValidationsWith(ValidationOutcome.Banned)));
        return findings.All;
    }

    private static string Describe(IEnumerable<SimulatedBan> bans) =>
        string.Join(", ", bans.Distinct().Take(8).Select(ban => FormattableString.Invariant($"{ban.By} bans {ban.Banned}")));

    private static bool AreTied(SimulationWorld world, SimulatedBan ban)
    {
        if (world.Peers[ban.By].Local?.Peer.Neighbours is not { } neighbours)
            return false;

        var id = world.Contacts[ban.Banned].Id;
        return neighbours.Find(id) is not null || (neighbours.Role is { } role
            && role.Supernodes.Concat(role.PrimaryLeaves).Concat(role.StandbyLeaves).Any(contact => contact.Id == id));
    }

    /// <summary>Every way to such a leaf leads through a peer that the sender has banned.</summary>
    private static bool BansAllSupernodes(SimulationWorld world, SimulatedBans bans, SimulatedPeer sender, SimulatedPeer target) =>
        target.Local!.Peer.Neighbours.Role is { IsLeaf: true, Supernodes.Count: > 0 } role
        && role.Supernodes.All(supernode => bans.All.Any(ban =>
            ban.By == sender.Index && world.Contacts[ban.Banned].Id == supernode.Id && ban.HoldsAt(world.Loop.Now)));

    /// <summary>Whether anybody has banned a broadcast's origin or its receiver, during or after the broadcast.</summary>
    private static bool IsBannedSince(SimulationWorld world, SimulatedBans bans, int peer, int number) => bans.All.Any(ban =>
        (ban.Banned == peer || ban.Banned == world.Deliveries!.OriginOf(number)) && ban.Until > world.Deliveries!.PublishedAt(number));

    private static SimulationOptions Draw(ulong seed)
    {
        var random = new RandomSource(seed ^ StatelessRandom.Salt("network with bans"));
        Topology[] topologies = [Topology.Kademlia, Topology.Kademlia, Topology.Auto, Topology.Naive, Topology.Supernode, Topology.Hybrid];
        var rate = random.Between(2, 6);
        return new SimulationOptions
        {
            Seed = seed,
            Threads = 1,
            Topology = topologies[random.Next(topologies.Length)],
            Peers = random.Chance(40) ? random.Between(3, 10) : random.Between(11, 50),
            Nat = random.Chance(50) ? random.Between(10, 70) / 100.0 : 0,
            Settle = 0,
            Rate = rate,
            Broadcasts = 2 * rate * (int)Span.TotalSeconds,
            Large = random.Chance(25) ? new LargeBroadcastOptions(Size: 50_000, Every: 7) : null,
            Duration = 4 * Span,
            Churn = random.Chance(25) ? new ChurnOptions(random.Seconds(30, 120), random.Seconds(0, 10)) : null,
            Partition = random.Chance(25)
                ? new PartitionOptions(random.Between(10, 50) / 100.0, random.Seconds(0, 10), random.Seconds(1, 20))
                : null,
        };
    }

    /// <summary>Schedules the bans, and for each a direct message of the banned peer as it begins, and another later.</summary>
    private SimulatedBans Begin(SimulationWorld world)
    {
        var bans = new RandomBans(world, _random, Span).Draw();
        world.Bans = bans;
        world.Probes = new Probes(world);
        foreach (var ban in bans.All)
        {
            var send = new PeerCommand.Send(world.Contacts[ban.By].Id);
            world.Commands.Add(ban.By, ban.From, new PeerCommand.ChangeBans());
            world.Commands.Add(ban.Banned, ban.From, send);
            world.Commands.Add(ban.Banned, ban.From + (Span * _random.Next(100) / 100), send);
            if (ban.IsUndone)
                world.Commands.Add(ban.By, ban.Until, new PeerCommand.ChangeBans());
        }

        return bans;
    }

    /// <summary>Sends direct messages between peers that nobody bans any more. Returns how many have not arrived.</summary>
    private int SendAtRest(SimulationWorld world, SimulatedBans bans)
    {
        var probes = new Probes(world);
        world.Probes = probes;
        var peers = world.Alive.Where(peer => !bans.All.Any(ban => ban.Banned == peer.Index && ban.HoldsAt(world.Loop.Now))).ToArray();
        if (peers.Length < 2)
            return 0;

        var sent = 0;
        for (var number = 0; number < Sends; number++)
        {
            _random.Shuffle(peers.AsSpan());
            if (BansAllSupernodes(world, bans, peers[0], peers[1]))
                continue;

            world.Commands.Add(peers[0].Index, world.Loop.Now + (Span * number / Sends), new PeerCommand.Send(peers[1].Contact.Id));
            sent++;
        }

        var end = world.Loop.Now + RecoveryTime;
        world.Loop.RunUntil(() => probes.Ended == sent || world.Loop.Now >= end || stop.IsCancellationRequested);
        return sent - probes.Ended + (probes.Figures()?.Failed ?? 0);
    }

    private void RunUntil(SimulationWorld world, Instant end) =>
        world.Loop.RunUntil(() => world.Loop.Now >= end || stop.IsCancellationRequested);
}
