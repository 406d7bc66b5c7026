using HyperToken.Overlay;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Peers;
using HyperToken.Simulation.Runs;
using HyperToken.Simulation.Validation;

namespace HyperToken.Simulation.Search;

/// <summary>
/// Runs a small random network with junk, in which validators disagree, drop, throw and hang, some peers have none, and some ban others.
/// Some broadcasts share a content id. Nobody may be cut off or blamed for what another peer does.
/// </summary>
internal sealed class ValidationRun(ulong seed, CancellationToken stop)
{
    private const int Seconds = 6;

    public SimulationOptions Scenario { get; } = LiveDefaults.ApplyTo(Draw(seed));

    /// <summary>The deliveries that were due, and how many of them are missing with an excuse.</summary>
    public (int Due, int Excused) Deliveries { get; private set; }

    public IReadOnlyList<FaultFinding> Run()
    {
        var run = new SimulationRun(Scenario, progress: null, stop);
        var result = run.Run();
        if (stop.IsCancellationRequested)
            return [];

        var findings = new Findings(Scenario);
        findings.Require(result.DeliveredTwice == 0, "no validated broadcast is delivered twice", $"{result.DeliveredTwice} were");
        foreach (var peer in run.World.Alive)
        {
            CheckDeliveries(run.World, peer, findings);
            CheckBlame(run.World, peer, findings);
        }

        return findings.All;
    }

    private void CheckDeliveries(SimulationWorld world, SimulatedPeer peer, Findings findings)
    {
        var log = world.Deliveries!;
        var validators = world.Validators!;
        var conduct = validators.ConductOf(peer.Index);
        var junk = world.Validation!.JunkDeliveredAt(peer.Index);
        findings.Require(junk == 0 || conduct == ValidatorConduct.None, "no junk passes a validator", $"peer {peer.Index} got {junk}");

        foreach (var number in Enumerable.Range(0, log.Broadcasts).Where(each => log.IsPublished(each) && log.OriginOf(each) != peer.Index))
        {
            var isDelivered = log.LatencyMicros(peer.Index, number) > 0;
            FormattableString what = $"broadcast {number} of peer {log.OriginOf(number)} at peer {peer.Index} ({conduct})";
            if (!validators.Accepts(peer.Index, number, log.OriginOf(number)))
            {
                findings.Require(!isDelivered, "a peer delivers only what it accepts", what);
                continue;
            }

            if (validators.ContentIdAt(peer.Index, number) is not null)
                isDelivered = CheckRepeats(world, number, peer.Index, findings);

            var isExcused = !isDelivered && !validators.IsInternal(number) && IsStoppedOnItsWay(world, number, peer);
            Deliveries = (Deliveries.Due + 1, Deliveries.Excused + (isExcused ? 1 : 0));
            findings.Require(isDelivered || isExcused, "every peer that would accept a broadcast gets it", $"{what} is missing");
        }
    }

    /// <summary>Checks that a peer has delivered a broadcast's content at most once, and returns whether it has that content.</summary>
    private static bool CheckRepeats(SimulationWorld world, int number, int peer, Findings findings)
    {
        var log = world.Deliveries!;
        var validators = world.Validators!;
        var same = Enumerable.Range(0, log.Broadcasts)
            .Where(each => log.IsPublished(each) && validators.ContentOf(each) == validators.ContentOf(number))
            .ToArray();
        var delivered = same.Count(each => log.OriginOf(each) != peer && log.LatencyMicros(peer, each) > 0);
        findings.Require(delivered <= 1, "a content is delivered once", $"that of broadcast {number} came {delivered} times at {peer}");
        return delivered > 0 || same.Any(each => log.OriginOf(each) == peer && validators.ContentIdAt(peer, each) is not null);
    }

    /// <summary>
    /// Whether a delegate on the way to a receiver has rejected a broadcast, or its origin is a leaf and none of its supernodes accepts it.
    /// The way to a leaf leads through its primary supernode, which may have changed during the run.
    /// </summary>
    private static bool IsStoppedOnItsWay(SimulationWorld world, int number, SimulatedPeer receiver)
    {
        var origin = world.Peers[world.Deliveries!.OriginOf(number)];
        var supernodes = origin.Local!.Peer.Neighbours.Role?.Supernodes.Select(supernode => world.Directory.IndexOf(supernode.Id)) ?? [];
        if (origin.IsLeaf && supernodes.All(each => !world.Validators!.Accepts(each, number, origin.Index)))
            return true;

        return (receiver.IsLeaf ? world.Validation!.PrimariesOf(receiver.Index) : [receiver.Index]).Any(server =>
            world.Deliveries.LatencyMicros(server, number) == 0
            && world.Validation!.RejectedIn(number).Any(subtree => subtree.Contains(world.Contacts[server].Id)));
    }

    private static void CheckBlame(SimulationWorld world, SimulatedPeer peer, Findings findings)
    {
        var isStrict = world.Validators!.ConductOf(peer.Index) == ValidatorConduct.Strict;
        foreach (var muted in world.Validation!.MutedBy(peer.Index).Select(id => world.Directory.IndexOf(id)))
        {
            findings.Require(
                isStrict || world.Validation.HasPublishedJunk(muted), "only origins of junk are muted", $"peer {peer.Index} mutes {muted}");
        }

        var core = peer.Local!.Peer;
        var distrusted = world.Contacts.Count(contact => core.Features.Broadcasts.Scores.IsDistrusted(contact.Id, world.Loop.Now));
        findings.Require(distrusted == 0, "a refusal is no dishonesty", $"peer {peer.Index} distrusts {distrusted} others");
    }

    private static SimulationOptions Draw(ulong seed)
    {
        var random = new RandomSource(seed ^ StatelessRandom.Salt("validation"));

        Topology[] topologies = [Topology.Kademlia, Topology.Kademlia, Topology.Supernode, Topology.Hybrid];
        var peers = random.Between(0, 9) == 0 ? random.Between(60, 150) : random.Between(3, 40);
        var rate = random.Between(2, 15);
        return new SimulationOptions
        {
            Seed = seed,
            Threads = 1,
            Topology = topologies[random.Next(topologies.Length)],
            Peers = peers,
            DialCost = true,
            MaxLinks = SimulationOptions.LiveMaxLinks,
            Validators = random.Between(0, 2) == 0 ? 1 : random.Between(10, 90) / 100.0,
            OddValidators = random.Between(10, 60) / 100.0,
            Junk = new JunkOptions(random.Between(1, Math.Min(4, peers - 1)), random.Between(2, 40)),
            Rate = rate,
            Broadcasts = rate * Seconds,
            Large = random.Between(0, 3) == 0 ? new LargeBroadcastOptions(Size: 50_000, Every: 7) : null,
            Duration = TimeSpan.FromSeconds(100),
        };
    }
}
