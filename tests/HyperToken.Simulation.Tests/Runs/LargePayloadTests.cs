using HyperToken.Simulation.Options;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Tests.Runs;

public sealed class LargePayloadTests
{
    private static readonly SimulationOptions Options =
        new() { Peers = 8, Broadcasts = 1, Size = SimulationOptions.MaxSize, Build = NetworkBuild.Warm };

    [Fact]
    public void Payloads_of_any_allowed_size_should_reach_everybody()
    {
        var result = new GossipSimulator(Options).Run();

        Assert.Equal((1, 0), (result.DeliveryRate, result.DeliveredTwice));
    }

    [Fact]
    public void Payloads_should_be_cut_into_chunks_only_above_the_limit()
    {
        var limited = Options with { MaxWholeBytes = 65_536 };

        Assert.Equal(7, PayloadFramesOf(limited with { Size = 65_536 }));

        // Five chunks, each of which may also come back to its origin.
        Assert.InRange(PayloadFramesOf(limited with { Size = 65_537 }), 5 * 7, 5 * 8);
    }

    [Fact]
    public void Every_nth_broadcast_should_be_large()
    {
        var mixed = Options with { Broadcasts = 6, Size = 100, Large = new LargeBroadcastOptions(2_000_000, 3), Bandwidth = 10_000_000 };

        var result = new GossipSimulator(mixed).Run();

        Assert.Equal(1, result.DeliveryRate);
        Assert.InRange(result.PayloadBytesPerPeer!.Value, 2_000_000 / 3, 2_500_000 / 3);
        Assert.InRange(result.LargeLatencyMs!.P50, 200, 2_000);
        Assert.InRange(result.LatencyMs!.P50, 10, 200);
    }

    private static long PayloadFramesOf(SimulationOptions options)
    {
        var run = new SimulationRun(options, null, default);
        run.Run();
        return run.World.TotalTraffic().PayloadFramesSent;
    }
}
