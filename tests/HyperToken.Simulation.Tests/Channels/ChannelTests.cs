using HyperToken.Simulation.Options;
using HyperToken.Simulation.Results;

namespace HyperToken.Simulation.Tests.Channels;

/// <summary>The goals of channels, in a small network with the limits of live peers.</summary>
public sealed class ChannelTests
{
    private static readonly SimulationOptions Games = new()
    {
        Peers = 120,
        Nat = 0.7,
        MaxLinks = 128,
        DialCost = true,
        LiveTimeouts = true,
        StandardSupernodes = true,
        Channels = new ChannelOptions(24, 5) { LargeMembers = 60 },
        Rate = 1,
        Broadcasts = 10,
        Threads = 1,
    };

    [Theory]
    [InlineData(Topology.Kademlia)]
    [InlineData(Topology.Hybrid)]
    public void A_move_should_reach_each_member_once_and_stay_among_members_and_carriers(Topology topology) =>
        Assert.All(Run(Games with { Topology = topology }), channels =>
        {
            Assert.InRange(channels.CopiesAtMember!.Value, 1, 1.1);
            Assert.InRange(channels.AllCopies!.Value, 1, 2.5);
            Assert.Equal(0, channels.CopiesAtOtherLeaves);
            Assert.InRange(channels.OtherServersRate!.Value, 0, 0.1);
            Assert.InRange(channels.LatencyMs!.P99, 10, 300);
            Assert.InRange(channels.FirstMessageMs!.Max, 10, 2_000);
        });

    [Fact]
    public void Members_should_miss_nothing_when_a_third_of_all_peers_crashes() =>
        Assert.All(
            Run(Games with { Crash = 0.33, CrashWindow = new TimeWindow(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(6)) }),
            channels => Assert.True(channels.LatencyMs!.Max > 1_000, "The crashes have delayed nothing."));

    [Fact]
    public void Members_that_began_apart_should_become_one_channel_at_their_first_broadcast()
    {
        var partition = new PartitionOptions(0.5, TimeSpan.Zero, TimeSpan.FromMinutes(1));

        var figures = Run(Games with { Partition = partition, JoinApart = true, Silence = TimeSpan.FromMinutes(2), Broadcasts = 1 });

        Assert.All(figures, channels => Assert.InRange(channels.LatencyMs!.Max, 10, 30_000));
    }

    [Fact]
    public void Servers_that_cannot_dial_each_other_should_share_a_channel_through_others()
    {
        var figures = Run(Games with { Peers = 60, Nat = 0, BlockedPairs = 0.2, Channels = new(40, 2) { LargeMembers = 30 } });

        Assert.True(figures[0].OtherServersRate > 0, "No pair was blocked.");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_silent_channel_should_cost_a_member_at_most_ten_bytes_a_second() =>
        Assert.InRange(Run(Games with { Silence = TimeSpan.FromHours(1), Broadcasts = 1 })[0].UpkeepBytes!.Value, 0.1, 10);

    [Fact]
    public void The_number_of_threads_should_not_change_the_figures()
    {
        var small = Games with { Peers = 60, Crash = 0.2 };

        Assert.Equal(Run(small), Run(small with { Threads = 2 }));
    }

    /// <summary>Returns the figures of the small channels and of the large one, in neither of which a member may miss anything.</summary>
    private static ChannelFigures[] Run(SimulationOptions options)
    {
        var result = new GossipSimulator(options).Run();
        ChannelFigures[] figures = [result.Channels!, result.LargeChannel!];
        Assert.All(figures, channels => Assert.True(channels.Expected > 0));
        Assert.All(figures, channels => Assert.Equal((0, 0), (channels.UnexplainedMisses, channels.DeliveredTwice)));
        return figures;
    }
}
