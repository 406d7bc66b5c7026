using HyperToken.Simulation.Batches;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Results;
using HyperToken.Simulation.Search;

namespace HyperToken.Simulation.Tests.Batches;

public sealed class BatchRunTests
{
    private static readonly SimulationOptions Small = new() { Peers = 30, Broadcasts = 2, Threads = 2 };

    public static TheoryData<ulong> Seeds => [.. Enumerable.Range(1, 12).Select(seed => (ulong)seed)];

    [Theory]
    [MemberData(nameof(Seeds))]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public void Runs_of_random_options_that_share_a_network_should_give_what_each_gives_alone(ulong seed)
    {
        var drawn = RandomScenario.WithLightLoad(seed);
        var first = drawn with { Peers = Math.Min(drawn.Peers, 40), Threads = 2 };
        SimulationOptions[] runs = [first, first with { Size = 2_000, Lookups = 5, Rate = 3, FanOut = 3, TimeToLive = 4, Stale = 0.1 }];
        var batch = new BatchRun(runs, long.MaxValue, progress: null);

        var results = batch.Run(CancellationToken.None);

        Assert.Equal(1, batch.NetworksBuilt);
        Assert.Equal(FiguresOf(runs.Select(run => new GossipSimulator(run with { Threads = 1 }).Run())), FiguresOf(results));
    }

    [Fact]
    public void Runs_that_differ_in_the_joining_should_each_build_their_network()
    {
        var batch = new BatchRun(
            [Small, Small with { Loss = 0.1 }, Small with { Seed = 9 }, Small with { Size = 9 }], long.MaxValue, progress: null);

        batch.Run(CancellationToken.None);

        Assert.Equal((3, 2), (batch.NetworksBuilt, batch.PeakConcurrency));
    }

    [Fact]
    public void Without_memory_for_two_networks_runs_should_take_turns_and_give_the_same()
    {
        SimulationOptions[] runs = [Small, Small with { Crash = 0.3 }, Small with { Size = 9 }];
        var tight = new BatchRun(runs, memoryBytes: 1, progress: null);

        var results = tight.Run(CancellationToken.None);

        Assert.Equal((3, 1), (tight.NetworksBuilt, tight.PeakConcurrency));
        Assert.Equal(FiguresOf(SimulationBatch.RunSimulationBatch(runs)), FiguresOf(results));
    }

    private static string FiguresOf(IEnumerable<SimulationResult> results) => string.Join(
        '\n',
        results.Select(result =>
            $"{result.TraceHash} {result.Events} {result.DeliveryRate} {result.BytesPerPeer} {result.LatencyMs} {result.Lookups}"));
}
