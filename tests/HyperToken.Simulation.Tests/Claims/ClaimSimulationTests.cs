using HyperToken.Simulation.Options;
using HyperToken.Simulation.Reports;
using HyperToken.Simulation.Results;

namespace HyperToken.Simulation.Tests.Claims;

public sealed class ClaimSimulationTests
{
    private static readonly SimulationOptions Quiet =
        new() { Peers = 200, Build = NetworkBuild.Warm, Broadcasts = 0, Claims = 20, Threads = 1 };

    [Fact]
    public void Claims_are_found_and_everybody_is_told_of_second_ones()
    {
        var claims = Run(Quiet with { SecondClaims = 5 });
        Assert.Equal((20, 0, 1.0, 1.0), (claims.Made, claims.Lost, claims.FoundRate, claims.ToldRate));
        Assert.InRange(claims.KeepersAvg, 20, 30);
        Assert.InRange(claims.FindMs!.P99, 20, 1000);
        Assert.InRange(claims.ToldMs!.P99, 20, 1000);
    }

    [Fact]
    public void Claims_are_found_although_hostile_peers_sit_next_to_their_keys()
    {
        var claims = Run(Quiet with { Peers = 500, Claims = 5, HostileKeepers = 45 });
        Assert.Equal((5, 0), (claims.Made, claims.Lost));
        Assert.InRange(claims.ContactsMax, 45, 100);
    }

    [Fact]
    public void Contradictions_across_a_partition_are_told_when_it_has_healed()
    {
        var claims = Run(
            Quiet with { SecondClaims = 20, Partition = new PartitionOptions(0.5, TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(2)) });
        Assert.Equal(1, claims.ToldRate);
        Assert.InRange(claims.ToldMs!.Max, 0, 60_000);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public void The_partition_of_later_broadcasts_does_not_change_when_contradictions_were_told()
    {
        var options =
            Quiet with { SecondClaims = 20, Partition = new PartitionOptions(0.5, TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(2)) };
        Assert.Equal(Run(options).ToldMs, Run(options with { Broadcasts = 1 }).ToldMs);
    }

    [Fact]
    public void A_run_ends_although_nobody_is_on_the_other_side_of_the_partition()
    {
        var claims = Run(
            Quiet with
            {
                Peers = 5,
                SecondClaims = 1,
                Partition = new PartitionOptions(0.001, TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1)),
            });
        Assert.Equal((20, 0), (claims.Made, claims.Lost));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public void Claims_outlive_the_departure_of_all_their_first_keepers()
    {
        var claims = Run(Quiet with
        {
            ClaimTime = TimeSpan.FromMinutes(30),
            Churn = new ChurnOptions(TimeSpan.FromMinutes(10), TimeSpan.FromMinutes(1)),
        });
        Assert.Equal(0, claims.Lost);
        Assert.InRange(claims.Made, 15, 20);
    }

    [Fact]
    public void Peers_do_less_while_time_passes_if_their_maintenance_pauses_are_longer()
    {
        var usual = Quiet with { Claims = 1, ClaimTime = TimeSpan.FromMinutes(10) };
        Assert.InRange(
            new GossipSimulator(usual with { MaintenancePause = 10 }).Run().Events, 1, new GossipSimulator(usual).Run().Events / 2);
    }

    [Fact]
    public void Claims_that_nobody_has_looked_for_are_not_lost_if_a_run_is_stopped()
    {
        using var stop = new CancellationTokenSource();
        var result = new GossipSimulator(Quiet with { ClaimTime = TimeSpan.FromDays(30) }).Run(new StopWhileClaiming(stop), stop.Token);
        Assert.True(result.IsPartial);
        Assert.Equal(0, result.Claims!.Lost);
    }

    [Fact]
    public void The_same_options_give_the_same_run_whatever_keys_the_authors_have()
    {
        var options = Quiet with { SecondClaims = 5 };
        Assert.Equal(new GossipSimulator(options).Run().TraceHash, new GossipSimulator(options with { Threads = 2 }).Run().TraceHash);
    }

    [Fact]
    public void Options_that_contradict_each_other_are_refused()
    {
        Assert.Equal("secondClaims", Refused(Quiet with { SecondClaims = 21 }));
        Assert.Equal("hostileKeepers", Refused(Quiet with { HostileKeepers = 45 }));
        Assert.Equal("claims", Refused(Quiet with { Claims = -1 }));
    }

    [Fact]
    public void Reports_have_a_table_for_claims_only_if_there_are_any()
    {
        var with = new GossipSimulator(Quiet with { Claims = 1 }).Run();
        Assert.Contains("contacts, most", SimulationReport.Format([Quiet], [with]), StringComparison.Ordinal);
        Assert.DoesNotContain("contacts, most", SimulationReport.Format([Quiet], [with with { Claims = null }]), StringComparison.Ordinal);
    }

    private static ClaimFigures Run(SimulationOptions options) => new GossipSimulator(options).Run().Claims!;

    private static string Refused(SimulationOptions options) =>
        Assert.Throws<SimulationOptionsException>(() => SimulationOptionsValidator.Check(options)).Field;

    private sealed class StopWhileClaiming(CancellationTokenSource stop) : IProgress<SimulationProgress>
    {
        public void Report(SimulationProgress value)
        {
            if (value.Phase == SimulationPhase.Claiming)
                stop.Cancel();
        }
    }
}
