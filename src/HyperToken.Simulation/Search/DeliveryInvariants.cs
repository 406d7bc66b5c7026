using HyperToken.Overlay;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;
using HyperToken.Simulation.Measures;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Search;

/// <summary>
/// Checks broadcasts once none of their frames is in flight and before repair has had time to work. A peer may miss a broadcast
/// only if no copy was sent to it or all copies were lost. Without faults, no delivery is missing in a full mesh or a tree, and
/// at most one in a thousand in an epidemic.
/// </summary>
internal static class DeliveryInvariants
{
    private const double MinEpidemicReach = 0.999;

    /// <summary>With a lower fan-out, an epidemic misses some peers by chance.</summary>
    private const int FanOutThatReachesAll = 16;

    public static void Check(SimulationWorld world, PayloadLedger ledger, Findings findings)
    {
        var pending = world.Workers.SelectMany(worker => worker.Pending()).ToArray();
        var frames = pending.Count(item => item.Content is Frame frame && FramePurposes.BelongsToBroadcast(frame.Kind));
        var inFlight = world.FramesInFlight;
        findings.Require(
            frames == 0 && inFlight == 0, "no broadcast frame stays under way", $"{frames} in the calendar, {inFlight} counted");
        var late = pending.Count(item => item.Time < world.Loop.Now);
        findings.Require(late == 0, "no event is left behind", $"{late} events are older than {world.Loop.Now.Micros} µs");
        findings.Require(
            ledger.Undelivered == 0, "a payload that reaches a live peer is delivered", $"{ledger.Undelivered} frames were not");
        CheckMisses(world, ledger, findings);
    }

    /// <summary>Checks that no message was delivered twice or corrupted, repaired ones included.</summary>
    public static void CheckDelivered(SimulationWorld world, PayloadLedger ledger, Findings findings)
    {
        var twice = world.TotalTraffic().DeliveredTwice;
        findings.Require(twice == 0, "nothing is delivered twice", $"{twice} deliveries");
        findings.Require(
            ledger.CorruptDeliveries == 0, "a payload is delivered as it was published", $"{ledger.CorruptDeliveries} deliveries were not");
    }

    private static void CheckMisses(SimulationWorld world, PayloadLedger ledger, Findings findings)
    {
        var log = world.Deliveries!;
        long expected = 0, missed = 0, unaccounted = 0;
        foreach (var peer in world.Alive)
        {
            for (var number = 0; number < world.Options.AllBroadcasts; number++)
            {
                if (ledger.Sent(peer.Index, number) != ledger.Lost(peer.Index, number) + ledger.Arrived(peer.Index, number))
                    unaccounted++;
                if (!log.IsPublished(number) || log.OriginOf(number) == peer.Index || peer.UpSince > log.PublishedAt(number))
                    continue;

                expected++;
                var isMissing = log.LatencyMicros(peer.Index, number) == 0;
                if (isMissing)
                    missed++;
            }
        }

        // Another check ensures that every payload that reaches a live peer is delivered. This one ensures that every copy either arrived
        // or was lost.
        findings.Require(unaccounted == 0, "every copy sent arrives or is lost", $"{unaccounted} pairs of peer and broadcast");
        if (!IsFaultFree(world.Options))
            return;

        switch (world.Options.EffectivePlan)
        {
            case BroadcastPlan.Naive:
                findings.Require(missed == 0, "a full mesh without faults reaches everybody", $"{missed} of {expected} missed");
                break;
            case BroadcastPlan.Tree:
                findings.Require(missed == 0, "a tree without faults reaches everybody", $"{missed} of {expected} missed");
                break;
            default:
                findings.Require(
                    world.Options.EffectiveFanOut < FanOutThatReachesAll || missed <= (1 - MinEpidemicReach) * expected,
                    "an epidemic without faults reaches 99.9 %",
                    $"{missed} of {expected} missed");
                break;
        }
    }

    /// <summary>
    /// Whether the scenario has no faults that could affect the plan. A full mesh needs all of its links, and in a tree some
    /// peers depend on a single table entry.
    /// </summary>
    private static bool IsFaultFree(SimulationOptions scenario) =>
        scenario is { Loss: 0, Crash: 0, Stale: 0, Partition: null, Churn: null, Sleep: null }
        && (scenario.EffectivePlan != BroadcastPlan.Naive || scenario.MaxLinks is null)
        && (scenario.EffectivePlan != BroadcastPlan.Tree || scenario.Holes == 0);
}

/// <summary>
/// Checks broadcasts after repair has had time to work. Every peer that was up since a broadcast was published must have it. The
/// exceptions are that no live peer has the message any more, that a partition healed too late to repair it before it expired, or that
/// the peer or the origin woke too late. <see cref="AbsenceInvariants"/> checks that the peer is told of the last.
/// </summary>
internal static class RepairInvariants
{
    /// <summary>
    /// The time that the two halves of a healed partition need to find each other and compare their messages, before these
    /// expire.
    /// </summary>
    public static readonly TimeSpan TimeToReconcile = TimeSpan.FromMinutes(1);

    /// <param name="world">The network, at rest.</param>
    /// <param name="healedAt">The time at which the partition healed, or time zero if there was none.</param>
    /// <param name="findings">Receives violations.</param>
    /// <param name="mayMiss">Further pairs of a peer and a broadcast's number to which nothing is promised.</param>
    public static void Check(SimulationWorld world, Instant healedAt, Findings findings, Func<int, int, bool>? mayMiss = null)
    {
        var log = world.Deliveries!;
        var alive = world.Alive.ToArray();
        long expected = 0, missed = 0;
        var peersWithMisses = new HashSet<Peers.SimulatedPeer>();
        for (var number = 0; number < world.Options.AllBroadcasts; number++)
        {
            if (!log.IsPublished(number))
                continue;

            var holders = Array.FindAll(alive, peer => Holds(world, peer, number));
            foreach (var peer in alive)
            {
                var origin = log.OriginOf(number);
                var publishedAt = log.PublishedAt(number);
                if (origin == peer.Index || peer.UpSince > publishedAt
                    || mayMiss?.Invoke(peer.Index, number) == true
                    || AbsenceInvariants.MayMiss(world, peer.Index, number)
                    || WasCutOffTooLong(world, origin, peer.Index, publishedAt, healedAt)
                    || holders.All(holder => WasCutOffTooLong(world, holder.Index, peer.Index, publishedAt, healedAt)))
                    continue;

                expected++;
                var isMissing = log.LatencyMicros(peer.Index, number) == 0;
                if (isMissing)
                {
                    missed++;
                    peersWithMisses.Add(peer);
                }
            }
        }

        findings.Require(
            missed == 0,
            "everybody has every message in the end",
            $"{missed} of {expected} missed, by peers {Findings.DescribePeers(peersWithMisses)}");
    }

    /// <summary>Whether a live peer has received the message, or has published it and not restarted since.</summary>
    private static bool Holds(SimulationWorld world, Peers.SimulatedPeer peer, int number)
    {
        var log = world.Deliveries!;
        return log.LatencyMicros(peer.Index, number) != 0
            || (log.OriginOf(number) == peer.Index && peer.UpSince <= log.PublishedAt(number));
    }

    private static bool WasCutOffTooLong(SimulationWorld world, int origin, int peer, Instant publishedAt, Instant healedAt) =>
        publishedAt < healedAt
        && healedAt > publishedAt + world.Settings.Broadcast.Repair.Window - TimeToReconcile
        && world.Links.Partition?.AreOnOppositeSides(origin, peer) == true;
}
