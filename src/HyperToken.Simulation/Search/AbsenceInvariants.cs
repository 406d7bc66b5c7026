using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Peer;
using HyperToken.Simulation.Peers;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Search;

/// <summary>Checks that a peer whose sleep has cost it a message is told, and that no peer is alarmed without a cause.</summary>
internal static class AbsenceInvariants
{
    private static readonly TimeSpan TimeToJoin = TimeSpan.FromSeconds(5);

    /// <summary>Whether a sleep may keep a broadcast from a peer.</summary>
    public static bool MayMiss(SimulationWorld world, int peer, int number) =>
        WokeTooLate(world, peer, number) || WokeTooLate(world, world.Deliveries!.OriginOf(number), number)
        || SeemsToPredate(world, peer, number);

    /// <summary>Returns the peers that a sleep has cost a broadcast, and that have not said so yet.</summary>
    public static IEnumerable<SimulatedPeer> Untold(SimulationWorld world, PayloadLedger ledger) =>
        world.Alive.Where(peer => !IsToldOfAll(world, ledger, peer));

    public static void Check(SimulationWorld world, PayloadLedger ledger, Findings findings)
    {
        var untold = Untold(world, ledger).ToArray();
        findings.Require(
            untold.Length == 0, "a peer that misses a message is told", $"{untold.Length} were not: {Findings.DescribePeers(untold)}");

        var alarmed = world.Alive
            .Where(peer => ledger.NoticesOf(peer.Index).Any(notice => notice is AbsenceNoticed) && !HasCauseForAlarm(world, ledger, peer))
            .ToArray();
        findings.Require(
            alarmed.Length == 0, "nobody is alarmed without a cause", $"{alarmed.Length} were: {Findings.DescribePeers(alarmed)}");
    }

    /// <summary>Whether a peer slept for so long that a broadcast may have expired before the others had found that peer again.</summary>
    private static bool WokeTooLate(SimulationWorld world, int peer, int number) =>
        world.Links.Sleep is { } sleep
        && sleep.Includes(peer)
        && sleep.EndsAt - world.Deliveries!.PublishedAt(number) > world.Settings.Broadcast.Repair.Window - RepairInvariants.TimeToReconcile;

    /// <summary>Whether the clock of a paused virtual machine says that a broadcast is older than the peer.</summary>
    private static bool SeemsToPredate(SimulationWorld world, int peer, int number) =>
        world.Options.Sleep is { IsPausedVm: true } pause
        && world.Links.Sleep!.Includes(peer)
        && world.Deliveries!.PublishedAt(number) is var publishedAt
        && publishedAt < world.Links.Sleep.EndsAt
        && publishedAt < world.Peers[peer].UpSince + pause.Length + TimeToJoin;

    private static bool IsToldOfAll(SimulationWorld world, PayloadLedger ledger, SimulatedPeer peer)
    {
        var log = world.Deliveries!;
        return MissedBy(world, peer)
            .Where(number => MayMiss(world, peer.Index, number) && !SeemsToPredate(world, peer.Index, number))
            .Where(number => world.Alive.Any(other => log.LatencyMicros(other.Index, number) != 0))
            .All(number => ledger.NoticesOf(peer.Index).Any(notice => Covers(world, notice, number)));
    }

    /// <summary>A message that was still on its way when the peer fell asleep counts as one of the sleep.</summary>
    private static bool Covers(SimulationWorld world, PeerSignal notice, int number)
    {
        var log = world.Deliveries!;
        var missedAt = Instant.Max(log.PublishedAt(number), world.Links.Sleep!.StartsAt);
        return notice switch
        {
            AbsenceNoticed absence => !(absence.Since > missedAt) && missedAt <= absence.Until,
            BroadcastsLost lost => lost.Origin is not { } origin || origin == world.Contacts[log.OriginOf(number)].Id,
            _ => false,
        };
    }

    private static bool HasCauseForAlarm(SimulationWorld world, PayloadLedger ledger, SimulatedPeer peer) =>
        (world.Options.Sleep?.Length > AbsenceDetector.LongestHarmlessSleep(world.Settings.Broadcast.Repair.Window)
            && world.Links.Sleep!.Includes(peer.Index))
        || MissedBy(world, peer).Any()
        || HasGap(world, peer)
        || LackedBy(world, peer).Any(number => SpreadLate(world, peer, number))
        || ledger.NoticesOf(peer.Index).OfType<AbsenceNoticed>().All(notice => LackedExpired(world, peer, notice.Until))
        || ledger.LacksAnnouncement(peer.Index)
        || world.Claims?.AwaitsNotification(peer.Index) == true;

    /// <summary>
    /// Whether a peer lacked a broadcast at a time when it had expired, and got it later from a peer that had slept while sending it.
    /// </summary>
    private static bool LackedExpired(SimulationWorld world, SimulatedPeer peer, Instant at)
    {
        var log = world.Deliveries!;
        return Enumerable.Range(0, log.Broadcasts).Where(log.IsPublished).Any(number =>
            at - log.PublishedAt(number) is var age
            && age > world.Settings.Broadcast.Repair.Window
            && age < TimeSpan.FromMicroseconds(log.LatencyMicros(peer.Index, number)));
    }

    /// <summary>
    /// Whether a broadcast reached others after its window, while a peer was running. A sleep has then held up a copy in flight. Its age
    /// omits that time, so nobody can tell that it is older than the peer.
    /// </summary>
    private static bool SpreadLate(SimulationWorld world, SimulatedPeer peer, int number)
    {
        var log = world.Deliveries!;
        return world.Peers.Any(other =>
            TimeSpan.FromMicroseconds(log.LatencyMicros(other.Index, number)) is var latency
            && latency > world.Settings.Broadcast.Repair.Window
            && log.PublishedAt(number) + latency >= peer.UpSince);
    }

    private static IEnumerable<int> MissedBy(SimulationWorld world, SimulatedPeer peer)
    {
        var log = world.Deliveries!;
        return LackedBy(world, peer).Where(number => peer.UpSince <= log.PublishedAt(number));
    }

    /// <summary>Whether a peer lacks a broadcast although it has an earlier one of the same origin, even from before its start.</summary>
    private static bool HasGap(SimulationWorld world, SimulatedPeer peer)
    {
        var log = world.Deliveries!;
        return LackedBy(world, peer).Any(number => Enumerable.Range(0, number)
            .Any(earlier => log.OriginOf(earlier) == log.OriginOf(number) && log.LatencyMicros(peer.Index, earlier) != 0));
    }

    private static IEnumerable<int> LackedBy(SimulationWorld world, SimulatedPeer peer)
    {
        var log = world.Deliveries!;
        return Enumerable.Range(0, log.Broadcasts)
            .Where(number => log.IsPublished(number) && log.OriginOf(number) != peer.Index && log.LatencyMicros(peer.Index, number) == 0);
    }
}
