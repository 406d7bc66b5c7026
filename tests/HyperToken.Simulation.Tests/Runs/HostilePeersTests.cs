using HyperToken.Simulation.Options;
using HyperToken.Simulation.Results;

namespace HyperToken.Simulation.Tests.Runs;

/// <summary>Each attack does harm, and the defence against it helps.</summary>
public sealed class HostilePeersTests
{
    private static readonly SimulationOptions Quiet =
        new() { Peers = 300, Broadcasts = 30, Rate = 5, Seed = 3, Threads = 1, Build = NetworkBuild.Warm };

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(HostileConduct.Claim)]
    [InlineData(HostileConduct.Delay)]
    public void Checks_should_make_broadcasts_faster_that_delegates_do_not_forward(HostileConduct conduct)
    {
        var (defended, undefended) = Run(Quiet with { Hostile = new HostileOptions(0.2, conduct) });

        Assert.InRange(defended.DeliveryRate!.Value, 0.999, 1);
        Assert.Equal(0, defended.DeliveredTwice);
        Assert.InRange(undefended.DeliveredWithin!["1s"], 0, 0.95);
        Assert.True(
            defended.DeliveredWithin!["1s"] > undefended.DeliveredWithin["1s"],
            $"{defended.DeliveredWithin["1s"]}, without checks {undefended.DeliveredWithin["1s"]}");
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public void Several_paths_should_find_those_whom_liars_hide()
    {
        var (defended, undefended) = Run(
            Quiet with
            {
                Peers = 600,
                Build = NetworkBuild.Protocol,
                Broadcasts = 0,
                Lookups = 1_000,
                Hostile = new HostileOptions(0.2, HostileConduct.Lie),
            });

        Assert.InRange(undefended.Lookups!.Recall, 0.5, 0.97);
        Assert.InRange(defended.Lookups!.Recall, 0.98, 1);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void One_network_should_not_fill_the_tables_of_others()
    {
        var (defended, undefended) = Run(
            Quiet with { Build = NetworkBuild.Protocol, Broadcasts = 5, Hostile = new HostileOptions(0.4, HostileConduct.Crowd) });

        Assert.Equal(1, defended.DeliveryRate);
        Assert.InRange(undefended.HostileContactsRate!.Value, 0.3, 0.5);
        Assert.InRange(defended.HostileContactsRate!.Value, 0, 0.2);
    }

    [Fact]
    public void Hostile_peers_should_publish_nothing_and_not_count_as_reached()
    {
        // A single message takes at most a few payloads for each honest peer, but there are nine hostile ones for each of them.
        var result = new GossipSimulator(Quiet with { Hostile = new HostileOptions(0.9, HostileConduct.Lie), Broadcasts = 5 }).Run();

        Assert.Equal((5, 1.0), (result.Broadcasts, result.DeliveryRate));
        Assert.InRange(result.CopiesPerPeer!.Value, 7, 15);
    }

    private static (SimulationResult Defended, SimulationResult Undefended) Run(SimulationOptions options) =>
        (new GossipSimulator(options).Run(), new GossipSimulator(options with { Undefended = true }).Run());
}
