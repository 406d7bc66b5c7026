using HyperToken.Overlay.Strategy;
using HyperToken.Simulation.Options;

namespace HyperToken.Simulation.Tests.Runs;

public sealed class OverloadTests
{
    // A message or a pack costs each peer about two frames: the payload, and an acknowledgement of what it sends on.
    private static readonly SimulationOptions Options = new()
    {
        Peers = 20,
        Threads = 1,
        Plan = BroadcastPlan.Tree,
        Latency = new UniformLatency(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(10)),
        Processing = 1_000,
        Broadcasts = 4_000,
        Duration = TimeSpan.FromSeconds(10),
    };

    [Theory]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    [InlineData(1_000)]
    [InlineData(100_000)]
    public void Publishers_wait_and_nothing_gets_lost_when_more_is_published_than_can_be_processed(int perSecond)
    {
        // These messages are too long to share a pack.
        var result = new GossipSimulator(Options with { Rate = perSecond, Size = 8_200 }).Run();

        Assert.Equal(1, result.DeliveryRate);
        Assert.InRange(result.LatencyMs!.Max, 0, 5_000);
        Assert.InRange(result.MessagesPerPeer!.Value, 1.9, 2.4);
    }

    [Fact]
    public void Short_messages_that_wait_share_their_frames()
    {
        var result = new GossipSimulator(Options with { Rate = 100_000 }).Run();

        Assert.Equal(1, result.DeliveryRate);
        Assert.InRange(result.LatencyMs!.Max, 0, 5_000);
        Assert.InRange(result.MessagesPerPeer!.Value, 0, 0.2);
    }

    [Fact]
    public void Peers_that_were_cut_off_get_everything_later_however_much_was_said()
    {
        var options = new SimulationOptions
        {
            Peers = 5,
            Threads = 1,
            Plan = BroadcastPlan.Tree,
            Broadcasts = 15_000,
            Rate = 600,
            Partition = new PartitionOptions(0.4, TimeSpan.Zero, TimeSpan.FromSeconds(25)),
            Duration = TimeSpan.FromSeconds(60),
        };

        var result = new GossipSimulator(options).Run();

        Assert.Equal((1, 0), (result.DeliveryRate, result.DeliveredTwice));
    }

    [Fact]
    public void Frames_are_processed_one_after_the_other()
    {
        var result = new GossipSimulator(Options with { Processing = 10, Broadcasts = 11, Rate = 100_000 }).Run();

        Assert.Equal(1, result.DeliveryRate);
        Assert.InRange(result.LatencyMs!.Max, 1_000, 10_000);
    }
}
