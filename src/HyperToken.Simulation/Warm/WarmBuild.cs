using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Peers;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Warm;

/// <summary>Starts every peer with a generated routing table that looks as if the protocol had filled it. All caches are empty.</summary>
internal static class WarmBuild
{
    private static readonly Instant Begin = Instant.Zero + TimeSpan.FromMinutes(1);

    public static void Run(SimulationWorld world, ProgressMeter progress, CancellationToken stop)
    {
        world.Loop.StartAt(Begin);
        var now = world.Loop.Now;
        var total = world.Peers.Length;
        var tables = new WarmTableGenerator(world, now)
            .Generate(done => progress.Report(SimulationPhase.Building, (double)done / total), stop);
        for (var i = 0; i < total; i++)
        {
            if (tables[i] is not { } table)
                continue;

            world.Peers[i].StartWarm(
                RandomStartTime(world, i, now), now, NeighbourSnapshot.From(world.Contacts[i].Id, world.Options.K, table));
        }
    }

    /// <summary>
    /// Returns a plausible start time for a running peer. Peers that started at the same moment would ping in lockstep forever.
    /// </summary>
    public static Instant RandomStartTime(SimulationWorld world, int peer, Instant now)
    {
        var interval = (int)(world.Settings.Kademlia.ProbeInterval.Ticks / TimeSpan.TicksPerMicrosecond);
        return now
            + TimeSpan.FromMicroseconds(
                -StatelessRandom.Below(StatelessRandom.Bits(world.Options.Seed ^ StatelessRandom.Salt("age"), (ulong)peer, 0), interval));
    }
}

/// <summary>
/// Removes entries from the lowest used buckets of routing tables. These hold a peer's nearest neighbours, which broadcasts reach through
/// only a few entries.
/// </summary>
internal static class RoutingTableHoles
{
    /// <summary>The number of buckets that get holes, lowest first.</summary>
    private const int LowBuckets = 10;

    /// <summary>Removes entries from one routing table.</summary>
    /// <param name="buckets">The table's buckets, farthest first.</param>
    /// <param name="share">The share of entries to remove, 0 to 1.</param>
    /// <param name="random">Selects the entries.</param>
    public static void Punch<TEntry>(List<TEntry[]> buckets, double share, RandomSource random)
    {
        var removalThreshold = StatelessRandom.Threshold(share);
        if (removalThreshold == 0)
            return;

        for (var depth = Math.Max(0, buckets.Count - LowBuckets); depth < buckets.Count; depth++)
            buckets[depth] = Array.FindAll(buckets[depth], _ => random.NextBits() >= removalThreshold);
    }

    /// <summary>Makes all live peers continue with holes in their routing tables and with empty caches.</summary>
    public static void Schedule(SimulationWorld world)
    {
        var now = world.Loop.Now;
        foreach (var peer in world.Alive.ToArray())
        {
            var random = new RandomSource(StatelessRandom.Bits(world.Options.Seed ^ StatelessRandom.Salt("holes"), (ulong)peer.Index, 0));
            var table = peer.Local!.Peer.Neighbours.Table;
            var buckets = new List<TableEntry[]>();
            for (var index = PeerId.Bits - 1; index >= table.LowestBucket; index--)
                buckets.Add(table.Bucket(index).ToArray());

            Punch(buckets, world.Options.Holes, random);
            var punched = NeighbourSnapshot.Of(peer.Contact.Id, world.Options.K, [.. buckets]);
            world.Commands.Add(
                peer.Index, now, new PeerCommand.ReplaceRoutingTable(punched, WarmBuild.RandomStartTime(world, peer.Index, now)));
        }
    }
}
