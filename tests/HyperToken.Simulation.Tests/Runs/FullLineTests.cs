using HyperToken.Simulation.Options;

namespace HyperToken.Simulation.Tests.Runs;

public sealed class FullLineTests
{
    // The lines carry 6.25 broadcasts a second.
    private static readonly SimulationOptions Options = new()
    {
        Peers = 40,
        Threads = 1,
        Bandwidth = 100_000,
        Size = 16_000,
        Duration = TimeSpan.FromSeconds(400),
    };

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(1)]
    [InlineData(40)]
    public void Busy_lines_carry_one_copy_and_nothing_is_refused(int publishers)
    {
        var result = new GossipSimulator(Options with { Publishers = publishers, Rate = 4, Broadcasts = 160 }).Run();

        Assert.Equal((1, 0), (result.DeliveryRate, result.Load!.Refused));
        Assert.InRange(result.CopiesPerPeer!.Value, 1, 1.15);
        Assert.InRange(result.Load.FromCallMs!.P99, 0, 20_000);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    [InlineData(Topology.Kademlia, 100_000)]
    [InlineData(Topology.Hybrid, 500_000)]
    public void Overloaded_lines_stay_useful_and_all_that_was_accepted_arrives_once(Topology topology, long bandwidth)
    {
        var result = new GossipSimulator(Options with { Topology = topology, Bandwidth = bandwidth, Rate = 18, Broadcasts = 1080 }).Run();

        Assert.Equal((1, 0), (result.DeliveryRate, result.DeliveredTwice));
        Assert.InRange(result.CopiesPerPeer!.Value, 1, 1.3);
        Assert.InRange(result.Load!.Refused, 400, 800);
        Assert.InRange(result.Load.Goodput!.Value, 0.7, 1);
        Assert.InRange(result.Load.Fairness, 0.8, 1);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public void Large_messages_are_admitted_only_as_fast_as_they_arrive()
    {
        var result = new GossipSimulator(Options with { Size = 1_000_000, Rate = 0.3, Broadcasts = 60 }).Run();

        Assert.Equal(1, result.DeliveryRate);
        Assert.InRange(result.Load!.Goodput!.Value, 0.7, 1);
    }

    [Fact]
    public void A_few_slow_peers_do_not_hold_the_publishers()
    {
        var options = Options with { Bandwidth = 1_000_000, SlowLines = new(0.1, 50_000), Rate = 5, Broadcasts = 200 };
        var result = new GossipSimulator(options).Run();

        Assert.Equal((1, 0, 0), (result.DeliveryRate, result.DeliveredTwice, result.Load!.Refused));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public void Digests_cost_little_even_if_everybody_publishes()
    {
        var result = new GossipSimulator(new SimulationOptions { Peers = 200, Threads = 1, Rate = 20, Broadcasts = 600 }).Run();

        Assert.InRange(result.DigestBytesPerPeer!.Value, 1, 100);
    }

    [Fact]
    public void Frames_that_get_lost_on_busy_lines_are_still_repaired()
    {
        var result = new GossipSimulator(Options with { Rate = 4, Broadcasts = 160, Loss = 0.03, Crash = 0.1 }).Run();

        Assert.Equal((1, 0), (result.DeliveryRate, result.DeliveredTwice));
        Assert.InRange(result.CopiesPerPeer!.Value, 1, 1.3);
    }

    [Fact]
    public void A_large_message_arrives_although_it_takes_longer_than_gaps_are_remembered()
    {
        var result = new GossipSimulator(Options with { Peers = 2, Bandwidth = 40_000, Size = 12_000_000, Broadcasts = 1 }).Run();

        Assert.Equal(1, result.DeliveryRate);
    }

    [Fact]
    public void A_small_network_floods_only_if_that_is_asked_for_by_name()
    {
        static double CopiesWith(Topology topology) =>
            new GossipSimulator(new SimulationOptions { Peers = 30, Threads = 1, Topology = topology }).Run().CopiesPerPeer!.Value;

        Assert.InRange(CopiesWith(Topology.Auto), 1, 1.05);
        Assert.InRange(CopiesWith(Topology.Naive), 20, 29);
    }
}
