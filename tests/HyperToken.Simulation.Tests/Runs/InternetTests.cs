using HyperToken.Overlay.Identity;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Peers;
using HyperToken.Simulation.Reports;
using HyperToken.Simulation.Results;
using HyperToken.Simulation.Runs;
using HyperToken.Simulation.Search;

namespace HyperToken.Simulation.Tests.Runs;

public sealed class InternetTests
{
    private static readonly SimulationOptions Live = new() { Peers = 150, MaxLinks = 128, DialCost = true, Threads = 1 };

    [Fact]
    public void Peers_behind_NAT_should_become_leaves_that_spread_and_are_reached()
    {
        var result = Run(Live with { Nat = 0.8, Sends = 200, Claims = 5 });

        Assert.InRange(result.Roles!.Supernodes, 20, 45);
        Assert.InRange(result.Roles.MaxLeavesOverMean!.Value, 1, 2);
        Assert.Equal((200, 0), (result.Sends!.Count, result.Sends.Failed));
        Assert.InRange(result.Claims!.KeepersAvg, 20, 45);
        Assert.Equal(1, result.DeliveryRate);
        Assert.InRange(result.CopiesPerPeer!.Value, 1, 1.05);
    }

    /// <summary>The few supernodes cannot dial all newcomers back, so most leaves do not know yet that they are behind NAT.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public void A_rush_of_peers_behind_NAT_should_get_supernodes_that_it_can_dial()
    {
        var options = Live with { Peers = 2_500, Nat = 0.8, Topology = Topology.Supernode, StandardSupernodes = true };
        var world = new SimulationRun(options, progress: null, default).World;
        ProtocolBuild.Schedule(world);

        var end = world.Loop.Now + TimeSpan.FromSeconds(180);
        world.Loop.RunUntil(() => world.Loop.Now >= end);

        Assert.DoesNotContain(world.Peers, peer => peer.PendingOperations > 0);
    }

    [Fact]
    public void A_count_should_be_true_before_and_while_peers_behind_NAT_become_leaves()
    {
        var run = new SimulationRun(Live with { Peers = 30, Nat = 0.8 }, progress: null, default);
        var world = run.World;
        ProtocolBuild.Schedule(world);
        world.Loop.RunUntil(() => world.Peers.All(peer => peer.IsUp && peer.Local!.Peer.Neighbours.Table.Count > 0));
        Assert.DoesNotContain(world.Peers, peer => peer.IsLeaf);

        var end = world.Loop.Now + TimeSpan.FromSeconds(30);
        while (world.Loop.Now < end)
            AssertTrueCounts(run);

        Assert.Contains(world.Peers, peer => peer.IsLeaf);
    }

    /// <summary>With crashes, about one count in twelve has the right number but cannot be sure of it, and so says "at least".</summary>
    [Theory]
    [InlineData(0.1, 0, 1UL)]
    [InlineData(0.05, 0.2, 2UL)]
    public void A_count_should_be_true_although_pairs_cannot_connect_and_peers_have_just_crashed(double blocked, double crash, ulong seed)
    {
        var options = Live with { BlockedPairs = blocked, Crash = crash, CrashBefore = crash > 0, Broadcasts = 0, Seed = seed };
        var run = new SimulationRun(options, progress: null, default);
        run.Run();

        AssertTrueCounts(run);
    }

    [Fact]
    public void Sends_should_arrive_although_a_tenth_of_the_pairs_cannot_connect()
    {
        var result = Run(Live with { Peers = 60, BlockedPairs = 0.1, Sends = 300 });

        Assert.Equal((300, 0), (result.Sends!.Count, result.Sends.Failed));
        Assert.Equal(1, result.DeliveryRate);
    }

    [Theory]
    [InlineData(45)] // The peer closest to a leaf cannot dial any of the leaf's supernodes.
    [InlineData(139)] // Two leaves take the place of crashed keepers.
    [InlineData(245)] // Most keepers of a claim become leaves.
    [InlineData(208230009)] // A sending leaf's supernode cannot dial any supernode of the target.
    public void A_random_seed_that_once_failed_should_keep_every_invariant(ulong seed) =>
        Assert.Empty(new InternetRun(seed, default).Run());

    [Fact]
    public void Broadcasts_should_not_wait_for_links_to_open()
    {
        var warm = Live with { Peers = 1_000, Build = NetworkBuild.Warm };

        var withLimits = Run(warm).LatencyMs!.P99;
        var free = Run(warm with { MaxLinks = null, DialCost = false }).LatencyMs!.P99;

        Assert.InRange(withLimits / free, 0.5, 1.3);
    }

    [Fact]
    public void Chunks_should_not_wait_for_links_to_open()
    {
        var large = Live with { Peers = 500, Build = NetworkBuild.Warm, Size = 100_000, Broadcasts = 4 };

        var withLimits = Run(large).LatencyMs!.P99;
        var free = Run(large with { MaxLinks = null, DialCost = false }).LatencyMs!.P99;

        Assert.InRange(withLimits / free, 0.5, 1.3);
    }

    [Fact]
    public void No_link_should_open_to_a_crashed_peer()
    {
        var options = Live with { Build = NetworkBuild.Warm, Crash = 0.5, CrashBefore = true, Settle = 1 };
        var run = new SimulationRun(options, progress: null, default);
        run.Build();
        var before = run.World.Peers.ToDictionary(peer => peer, LinksOf);

        run.Measure();

        var opened = run.World.Alive.SelectMany(peer => LinksOf(peer).Except(before[peer])).ToHashSet();
        Assert.NotEmpty(opened);
        Assert.Subset(run.World.Alive.Select(peer => peer.Contact.Id).ToHashSet(), opened);

        static PeerId[] LinksOf(SimulatedPeer peer) => [.. peer.Local!.Peer.Neighbours.Linked.Select(contact => contact.Id)];
    }

    [Fact]
    public void A_report_should_say_if_links_were_free()
    {
        const string Notice = "add --max-links 128 --dial-cost";

        Assert.Contains(Notice, SimulationReport.Format([new SimulationOptions()], [Support.Sample.Result()]));
        Assert.DoesNotContain(Notice, SimulationReport.Format([Live], [Support.Sample.Result()]));
    }

    private static void AssertTrueCounts(SimulationRun run)
    {
        run.Probe(sends: 0, counts: 3);
        var expected = (run.World.Alive.LongCount() - 1, true);
        Assert.Equal([expected, expected, expected], run.World.Probes!.Counts.Select(count => (count.Reached, count.IsComplete)));
    }

    private static SimulationResult Run(SimulationOptions options) => new SimulationRun(options, progress: null, default).Run();
}
