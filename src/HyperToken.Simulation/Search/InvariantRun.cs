using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Identity;
using HyperToken.Simulation.Measures;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Peers;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Search;

/// <summary>
/// Runs one scenario until the network is idle, then checks the invariants. After the faults end, the network gets half a
/// minute and two maintenance rounds to fetch missed messages. Random lookups and searches for the claims follow.
/// </summary>
internal sealed class InvariantRun
{
    private const int Lookups = 200;

    /// <summary>The lookups start at once. More would fill a limited line for longer than any lookup waits.</summary>
    private const int MaxLookupsPerLine = 5;
    private const double DefaultK = 20;
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(2);
    private readonly SimulationOptions _scenario;
    private readonly CancellationToken _stop;
    private readonly SimulationRun _run;

    public InvariantRun(SimulationOptions scenario, CancellationToken stop)
    {
        _scenario = scenario;
        _stop = stop;
        _run = new SimulationRun(scenario, progress: null, stop);
        Ledger = new PayloadLedger(_run.World);
        _run.World.Observer = Ledger;
    }

    /// <summary>The broadcast frames of the run.</summary>
    public PayloadLedger Ledger { get; }

    /// <summary>A hash of all events.</summary>
    public ulong TraceHash => ResultBuilder.TraceHashOf(_run.World.Peers);

    /// <summary>Runs the scenario and returns the violated invariants.</summary>
    public IReadOnlyList<FaultFinding> Run()
    {
        _run.Run();
        if (_stop.IsCancellationRequested)
            return [];

        var world = _run.World;
        var faultsEnd = EndOfFaults();
        var drainDeadline = world.Loop.Now + DrainTimeout;
        RunUntil(() => world.Loop.Now >= drainDeadline || (world.Loop.Now >= faultsEnd && FramesInFlight == 0));
        var findings = new Findings(_scenario);
        DeliveryInvariants.Check(world, Ledger, findings);

        world.Links.EndFaults();
        WaitForPublishers();
        var recovered = world.Loop.Now + RecoveryTime;
        RunUntil(() => world.Loop.Now >= recovered);
        _run.Maintain();
        _run.Maintain();
        var lookups = _scenario.Bandwidth is null ? Lookups : Math.Min(Lookups, LookupsThatFitLines);
        _run.LookUp(lookups, TableInvariants.JoinedPeers(world, Ledger));
        _run.FindClaims();
        WaitUntilIdle(findings);
        RunUntil(() => _scenario.Partition is null || world.Loop.Now >= HealedAt() + RepairInvariants.TimeToReconcile);
        if (_scenario.Sleep is not null)
            WaitUntilTold();
        if (_stop.IsCancellationRequested)
            return [];

        DeliveryInvariants.CheckDelivered(world, Ledger, findings);
        RepairInvariants.Check(world, HealedAt(), findings);
        AbsenceInvariants.Check(world, Ledger, findings);
        TableInvariants.Check(world, Ledger, findings);
        CapacityInvariants.Check(world, Ledger, findings);
        ClaimInvariants.Check(world, findings);
        return findings.All;
    }

    private long FramesInFlight => _run.World.FramesInFlight;

    /// <summary>A lookup gets k responses of 2k contacts, so its bytes grow with the square of k.</summary>
    private int LookupsThatFitLines =>
        (int)Math.Ceiling(MaxLookupsPerLine * _run.World.Alive.Count() / Math.Pow(Math.Max(1, _scenario.K / DefaultK), 2));

    private Instant EndOfFaults()
    {
        var end = _run.FirstBroadcastAt + _scenario.CrashWindow.To;
        if (_scenario.Churn is not null && end < _run.LatestEnd)
            end = _run.LatestEnd;

        return Instant.Max(end, Instant.Max(HealedAt(), WokeAt()));
    }

    /// <summary>A publisher on a slow line that lost many frames may still have minutes of large messages to send.</summary>
    private void WaitForPublishers()
    {
        var world = _run.World;
        var deadline = world.Loop.Now + DrainTimeout;
        var busy = world.Alive.ToList();
        RunUntil(() =>
        {
            busy.RemoveAll(peer => !peer.IsUp || peer.Local!.Peer.Outbox.Unconfirmed.Count == 0);
            return busy.Count == 0 || world.Loop.Now >= deadline;
        });
    }

    private Instant WokeAt() => _run.World.Links.Sleep?.EndsAt ?? Instant.Zero;

    /// <summary>A peer keeps the parts of a large message for one window, and then waits for the whole for another.</summary>
    private void WaitUntilTold()
    {
        var world = _run.World;
        var latest = WokeAt() + RepairInvariants.TimeToReconcile + (3 * world.Settings.Broadcast.Repair.Window);
        var next = WokeAt() + RepairInvariants.TimeToReconcile;
        do
        {
            RunUntil(() => world.Loop.Now >= next);
            next += RecoveryTime;
        }
        while (next <= latest && AbsenceInvariants.Untold(world, Ledger).Any());
    }

    private Instant HealedAt() =>
        _scenario.Partition is { } partition ? _run.FirstBroadcastAt + partition.Start + partition.Length : Instant.Zero;

    /// <summary>
    /// Waits until each peer has had no pending operations at least once. Periodic maintenance never ends, so they need not be
    /// idle at the same time.
    /// </summary>
    private void WaitUntilIdle(Findings findings)
    {
        var world = _run.World;
        var busy = world.Alive.ToHashSet();
        var end = world.Loop.Now + IdleTimeout;
        RunUntil(() =>
        {
            busy.RemoveWhere(peer =>
                !peer.IsUp
                || (peer.Local!.RunningLookups == 0
                    && peer.Local.Peer.Features is { DirectRouter.Count: 0, Broadcasts.OpenRegions: 0, Repair.PendingCount: 0 }
                    && peer is { PendingOperations: 0, PendingBroadcasts: 0 }));
            return busy.Count == 0 || world.Loop.Now >= end;
        });
        var tasks = TasksOf(busy.MinBy(peer => peer.Index));
        findings.Require(
            busy.Count == 0,
            "every lookup, broadcast, fetch and task ends",
            $"{busy.Count} peers were never at rest for two minutes: {Findings.DescribePeers(busy)}. The first has {tasks}");
    }

    private static string TasksOf(SimulatedPeer? peer) => peer?.Local is not { } local
        ? "none"
        : $"{local.RunningLookups} lookups, {local.Peer.Features.DirectRouter.Count} routes, "
            + $"{local.Peer.Features.Broadcasts.OpenRegions} subtrees, {local.Peer.Features.Repair.PendingCount} fetches, "
            + $"{peer.PendingBroadcasts} own broadcasts and {peer.PendingOperations} tasks of "
            + $"the simulation";

    private void RunUntil(Func<bool> isOver) => _run.World.Loop.RunUntil(() => isOver() || _stop.IsCancellationRequested);
}

/// <summary>Collects the violated invariants of one run.</summary>
internal sealed class Findings
{
    private readonly SimulationOptions _scenario;
    private readonly List<FaultFinding> _findings = [];

    public Findings(SimulationOptions scenario) => _scenario = scenario;

    public IReadOnlyList<FaultFinding> All => _findings;

    /// <summary>Lists a few of many peers for a message.</summary>
    public static string DescribePeers(IEnumerable<SimulatedPeer> peers) =>
        string.Join(' ', peers.Select(peer => peer.Index).Order().Take(5));

    /// <summary>Records a violation if the invariant does not hold.</summary>
    public void Require(bool holds, string invariant, FormattableString figures)
    {
        if (!holds)
            _findings.Add(new FaultFinding(_scenario.Seed, invariant, FormattableString.Invariant(figures), _scenario));
    }
}

/// <summary>Checks the limits on what a peer stores.</summary>
internal static class CapacityInvariants
{
    public static void Check(SimulationWorld world, PayloadLedger ledger, Findings findings)
    {
        // These four are the maxima over all live peers.
        int links = 0, bucket = 0, dormant = 0, kept = 0;
        var disagree = 0;
        foreach (var peer in world.Alive)
        {
            var neighbours = peer.Local!.Peer.Neighbours;
            links = Math.Max(links, neighbours.Linked.Count);
            dormant = Math.Max(dormant, peer.Local.DormantCount);
            kept = Math.Max(kept, peer.Local.Peer.Features.Repair.KeptMessageCount);

            // The simulated machine tracks its open links independently of the protocol.
            if (peer.OpenLinkCount(world.Loop.Now) is { } counted && counted != neighbours.Linked.Count)
                disagree++;

            for (var index = neighbours.Table.LowestBucket; index < PeerId.Bits; index++)
                bucket = Math.Max(bucket, neighbours.Table.Bucket(index).Length);
        }

        // Keepers announce conflicting claims in additional broadcasts.
        var published = ledger.Contradictions + Enumerable.Range(0, world.Options.AllBroadcasts).Sum(number => PartsOf(world, number));
        var maxLinks = world.Options.MaxLinks ?? world.Options.Peers - 1;
        findings.Require(links <= maxLinks, "links stay within their cap", $"{links} links, at most {maxLinks} allowed");
        findings.Require(disagree == 0, "machine and protocol know the same links", $"{disagree} peers differ");
        findings.Require(bucket <= world.Settings.Kademlia.K, "buckets have at most k contacts", $"{bucket} in one");
        findings.Require(kept <= published, "a message is kept once", $"{kept} at one peer, of {published} messages and chunks");
        findings.Require(
            dormant <= world.Settings.Kademlia.DormantSize,
            "the list of dormant contacts stays within its limit",
            $"{dormant} at one peer");
    }

    /// <summary>Returns how many items a peer stores for a broadcast: one, or all chunks of a large message.</summary>
    private static int PartsOf(SimulationWorld world, int number)
    {
        var length = world.PayloadOf(number).Length;
        var chunks = (length + Chunk.MaxBytes - 1) / Chunk.MaxBytes;
        return length <= world.Options.MaxWholeBytes ? 1 : chunks + ParityChunks.CountFor(chunks);
    }
}

/// <summary>Checks the routing tables after the faults have ended and two maintenance rounds have run.</summary>
internal static class TableInvariants
{
    private const double MinClosestFoundRate = 0.99;

    public static void Check(SimulationWorld world, PayloadLedger ledger, Findings findings)
    {
        var alive = world.Alive.ToArray();
        var isolated =
            alive.Where(peer => alive.Length > 1 && peer.Local!.Peer.Neighbours.Table.Count == 0 && CouldJoin(world, ledger, peer))
                .ToArray();
        findings.Require(
            isolated.Length == 0,
            "nobody is left alone",
            $"{isolated.Length} of {alive.Length} peers have an empty table: {Findings.DescribePeers(isolated)}");

        var figures = world.Lookups?.Figures();
        findings.Require(
            figures is not null && figures.ClosestFoundRate >= MinClosestFoundRate,
            "lookups find the nearest live peer in 99 % of cases",
            $"{figures?.ClosestFoundRate:0.###} of {figures?.Count ?? 0}, recall {figures?.Recall:0.###}");
    }

    /// <summary>
    /// Returns the live peers, except those that could not join: they have no contacts, and no lookup can find them. If no peer could join,
    /// returns all live peers.
    /// </summary>
    public static IEnumerable<SimulatedPeer> JoinedPeers(SimulationWorld world, PayloadLedger ledger)
    {
        var joined = world.Alive.Where(peer => peer.Local!.Peer.Neighbours.Table.Count > 0 || CouldJoin(world, ledger, peer)).ToArray();
        return joined.Length > 0 ? joined : world.Alive;
    }

    /// <summary>Whether the peer could join at all. If all of its bootstrap peers are down permanently, no protocol can help it.</summary>
    private static bool CouldJoin(SimulationWorld world, PayloadLedger ledger, SimulatedPeer peer) =>
        ledger.BootstrapPeersOf(peer.Index) is { Count: 0 }
        || ledger.BootstrapPeersOf(peer.Index).Any(seed => world.Peers[world.Directory.IndexOf(seed.Id)].IsUp);
}
