using HyperToken.Simulation.Options;

namespace HyperToken.Simulation.Tests.Runs;

public sealed class StaleLookupsTests
{
    private static readonly SimulationOptions Stale = new() { Peers = 300, Broadcasts = 0, Lookups = 200, Stale = 0.5, Threads = 1 };

    [Fact]
    public void Few_dead_contacts_should_be_asked_twice() =>
        Assert.InRange(new GossipSimulator(Stale).Run().Lookups!.QueriesAvg, 20, 50);

    [Fact]
    public void Lost_queries_should_be_repeated_among_dead_contacts_too() =>
        Assert.InRange(new GossipSimulator(Stale with { Loss = 0.05 }).Run().Lookups!.Recall, 0.97, 1);

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public void Peers_that_have_seen_failures_should_look_up_faster_unless_k_and_alpha_are_set()
    {
        var many = Stale with { Peers = 1_000, Build = NetworkBuild.Warm, Lookups = 6_000 };
        var (adapted, set) = (new GossipSimulator(many).Run(), new GossipSimulator(many with { K = 20, Alpha = 3 }).Run());
        Assert.InRange(adapted.LookupLatencyMs!.P50 / set.LookupLatencyMs!.P50, 0, 0.9);
    }
}
