using HyperToken.Overlay;
using HyperToken.Simulation.Channels;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Measures;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Search;

/// <summary>
/// Lets random peers join channels, broadcast there and leave, among NAT, crashes, churn, partitions and hostile peers. At rest, the
/// members have all messages and find each other. Once all have left, no peer takes part in any channel.
/// </summary>
internal sealed class ChannelRun(ulong seed, CancellationToken stop)
{
    private const int LargeBytes = 100_000;
    private static readonly TimeSpan FaultTime = TimeSpan.FromSeconds(30);

    /// <summary>Long enough for the keep-alives to find crashed peers, and for leaves to find new supernodes.</summary>
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(120);

    private static readonly TimeSpan ListingTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LeavingTime = TimeSpan.FromSeconds(90);

    private readonly RandomSource _random = new(seed ^ StatelessRandom.Salt("comings and goings"));

    public SimulationOptions Scenario { get; } = LiveDefaults.ApplyTo(Draw(seed));

    /// <summary>The figures at rest, after <see cref="Run"/>.</summary>
    public Results.ChannelFigures? Figures { get; private set; }

    public IReadOnlyList<FaultFinding> Run()
    {
        var run = new SimulationRun(Scenario, progress: null, stop);
        var world = run.World;
        var findings = new Findings(Scenario);
        run.Build();
        run.JoinChannels();
        var channels = world.Channels!;
        ScheduleAbsences(channels, world.Loop.Now);
        run.Measure();
        run.Idle(Instant.Max(run.LatestEnd, world.Loop.Now) - world.Loop.Now);
        Rejoining.Restart(world, Rejoining.IsStranded);
        run.Idle(RecoveryTime);
        Figures = ChannelStatistics.Of(world, isLarge: false);
        CheckMessages(world, findings);

        foreach (var member in channels.Members)
            channels.ScheduleListing(member, world.Loop.Now);

        run.Idle(ListingTime);
        CheckMembers(world, findings);

        foreach (var member in channels.Members)
            channels.ScheduleLeave(member, world.Loop.Now + (ListingTime * _random.Next(1_000) / 1_000));

        run.Idle(LeavingTime);
        CheckNothingIsLeft(world, findings);
        return stop.IsCancellationRequested ? [] : findings.All;
    }

    private static void CheckMessages(SimulationWorld world, Findings findings)
    {
        var misses = ChannelStatistics.UnexplainedMisses(world, world.Channels!.All)
            .Where(miss => HasHonestWay(miss.Member.Stay!) && miss.Member.Channel.IsHeld(miss.Broadcast, HasHonestWay))
            .ToArray();
        var peers = Findings.DescribePeers(misses.Select(miss => world.Peers[miss.Member.Peer]).Distinct());
        findings.Require(misses is [], "a channel's members have every message in the end", $"{misses.Length} missed, by peers {peers}");
        foreach (var traffic in (ChannelTraffic[])[world.Channels.TrafficOf(isLarge: false), world.Channels.TrafficOf(isLarge: true)])
        {
            findings.Require(traffic.DeliveredTwice == 0, "a channel delivers nothing twice", $"{traffic.DeliveredTwice} deliveries");
            findings.Require(
                traffic.DeliveredWrongly == 0,
                "a channel delivers only its own messages, and only to members",
                $"{traffic.DeliveredWrongly} deliveries");
        }

        // A leaf has one carrier at a time, and has to trust it.
        bool HasHonestWay(Stay stay) => !stay.HadHostileCarrier && !world.Peers[stay.Peer].IsHostile;
    }

    private static void CheckMembers(SimulationWorld world, Findings findings)
    {
        foreach (var channel in world.Channels!.All)
        {
            var present = Array.FindAll(channel.Members, member => member.Stay is not null);
            var honest = Array.FindAll(present, member => !world.Peers[member.Peer].IsHostile);
            var ids = present.Select(member => world.Contacts[member.Peer].Id).ToHashSet();
            foreach (var member in honest)
            {
                findings.Require(member.Stay!.JoinedAt != Instant.Never, "every join completes", $"peer {member.Peer}");
                findings.Require(
                    member.Listed is { } listed && listed.All(ids.Contains) && (listed.Count > 0 || honest.Length == 1),
                    "at rest, a member sees other members, and only those",
                    $"peer {member.Peer} sees {member.Listed?.Count} of {present.Length - 1}");
            }
        }
    }

    private static void CheckNothingIsLeft(SimulationWorld world, Findings findings)
    {
        foreach (var member in world.Channels!.Members)
            findings.Require(!member.IsLeaving, "every leave completes", $"peer {member.Peer}");

        foreach (var peer in world.Alive)
        {
            var left = peer.Local!.Peer.Features.ChannelsIfStarted is { } channels ? channels.All.Count() + channels.CarriedCount : 0;
            findings.Require(left == 0, "a channel without members leaves nothing behind", $"peer {peer.Index} has {left}");
        }
    }

    private static SimulationOptions Draw(ulong seed)
    {
        var random = new RandomSource(seed ^ StatelessRandom.Salt("channel run"));
        Topology[] topologies = [Topology.Kademlia, Topology.Kademlia, Topology.Auto, Topology.Naive, Topology.Supernode, Topology.Hybrid];
        var topology = topologies[random.Next(topologies.Length)];
        var peers = random.Chance(80) || topology == Topology.Naive ? random.Between(8, 40) : random.Between(41, 120);
        var partition = random.Chance(50)
            ? new PartitionOptions(random.Between(10, 60) / 100.0, random.Seconds(0, 15), random.Seconds(1, 40))
            {
                IsOneWay = random.Chance(30),
            }
            : null;
        var hasCrashes = random.Chance(40);
        var broadcasts = random.Between(4, 20);
        return new SimulationOptions
        {
            Seed = seed,
            Threads = 1,
            Topology = topology,
            Peers = peers,
            Channels = new ChannelOptions(random.Between(1, 6), random.Between(2, 6))
            {
                LargeMembers = random.Chance(50) ? random.Between(peers / 2, peers) : null,
            },
            Nat = random.Chance(70) ? random.Between(10, 80) / 100.0 : 0,
            BlockedPairs = topology == Topology.Kademlia && random.Chance(30) ? random.Between(2, 15) / 100.0 : 0,
            Crash = hasCrashes ? random.Between(5, 33) / 100.0 : 0,
            CrashWindow = new TimeWindow(TimeSpan.Zero, hasCrashes ? FaultTime * random.Next(100) / 100 : TimeSpan.Zero),
            Churn = random.Chance(40) ? new ChurnOptions(random.Seconds(40, 240), random.Seconds(0, 15)) : null,
            Partition = partition,
            JoinApart = partition is not null && random.Chance(40),
            Hostile = random.Chance(30) ? new HostileOptions(random.Between(5, 20) / 100.0) : null,
            Large = random.Chance(20) ? new LargeBroadcastOptions(LargeBytes, Every: 4) : null,
            Broadcasts = broadcasts,
            Rate = broadcasts / FaultTime.TotalSeconds,
            Duration = 2 * FaultTime,
        };
    }

    /// <summary>Lets a third of the members leave, and most of those come back.</summary>
    private void ScheduleAbsences(SimulatedChannels channels, Instant start)
    {
        foreach (var member in channels.Members.Where(_ => _random.Chance(33)))
        {
            var leavesAt = start + (FaultTime * _random.Next(1_000) / 1_000);
            channels.ScheduleLeave(member, leavesAt);
            if (_random.Chance(70))
                channels.ScheduleJoin(member, leavesAt + TimeSpan.FromMilliseconds(1 << _random.Next(15)));
        }
    }
}
