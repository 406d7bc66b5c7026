using System.Globalization;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Runs;
using HyperToken.Simulation.Search;

namespace HyperToken.Simulation.Tests.Search;

public sealed class ValidationSearchTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public void No_validator_and_no_ban_should_cut_off_another_peer()
    {
        var count = int.Parse(Environment.GetEnvironmentVariable("HYPERTOKEN_VALIDATION_SEEDS") ?? "20", CultureInfo.InvariantCulture);
        ValidationRun[] runs = [.. Enumerable.Range(101, count).Select(seed => new ValidationRun((ulong)seed, default))];

        var findings = runs.AsParallel().SelectMany(run => run.Run()).ToArray();

        Assert.True(findings is [], string.Join('\n', findings.Select(finding => finding.ToString())));
        Assert.InRange(runs.Sum(run => run.Deliveries.Excused), 0, runs.Sum(run => run.Deliveries.Due) / 20);
    }

    [Fact]
    public void A_leaf_that_changes_its_primary_during_a_hanging_validation_should_get_the_message() =>
        Assert.Empty(new ValidationRun(seed: 480, default).Run());

    [Fact]
    public void The_longest_message_should_not_overflow_the_links_of_leaves_when_their_supernodes_accept_it()
    {
        var options = new SimulationOptions
        {
            Topology = Topology.Supernode,
            Peers = 30,
            Threads = 1,
            Broadcasts = 1,
            Size = 16 << 20,
            Bandwidth = 12_500_000,
            Validators = 1,
            Duration = TimeSpan.FromMinutes(1),
        };

        var run = new SimulationRun(options, progress: null, default);
        var result = run.Run();

        // A publisher's own chunks wait for no verdict, and are not paced for its leaves.
        var origin = run.World.Deliveries!.OriginOf(0);
        var leaves = run.World.Alive.Where(peer => peer.IsLeaf && !run.World.Validation!.PrimariesOf(peer.Index).Contains(origin));
        Assert.Equal(1, result.DeliveryRate);
        Assert.All(leaves, leaf => Assert.InRange(leaf.Local!.Peer.Counters.Repaired, 0, 32));
        Assert.NotEmpty(leaves);
    }

    [Theory]
    [InlineData(Topology.Kademlia)]
    [InlineData(Topology.Supernode)]
    public void Junk_should_reach_everybody_without_validators_and_nobody_with_them(Topology topology)
    {
        var options = new SimulationOptions { Topology = topology, Peers = 60, Threads = 1, Broadcasts = 10, Junk = new(2, 20) };

        var without = new SimulationRun(options, progress: null, default).Run();
        var with = new SimulationRun(options with { Validators = 1 }, progress: null, default).Run();

        Assert.Equal(without.Junk!.Published * (options.Peers - 1), without.Junk.Delivered);
        Assert.InRange(without.Junk.Forwarded, 1, long.MaxValue);
        Assert.Equal((without.Junk.Published, 0, 0), (with.Junk!.Published, with.Junk.Delivered, with.Junk.Forwarded));
        Assert.Equal(1, with.DeliveryRate);
    }
}
