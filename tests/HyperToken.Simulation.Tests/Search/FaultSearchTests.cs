using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Runs;
using HyperToken.Simulation.Search;

namespace HyperToken.Simulation.Tests.Search;

public sealed class FaultSearchTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public void Twenty_seeds_keep_every_invariant()
    {
        var done = new List<FaultSearchProgress>();
        var findings = new FaultSearch(new FaultSearchOptions { Parallelism = 2 }).Run(20, firstSeed: 1, new Recorder(done));
        Assert.Empty(findings);
        Assert.Equal(Enumerable.Range(1, 20), done.Select(progress => progress.Done));
    }

    /// <summary>
    /// Here the simulator itself was wrong: links to dead peers stayed open, and all peers in a full mesh went on naming them.
    /// </summary>
    [Fact]
    [Trait("Category", "Slow")]
    public void A_random_seed_that_once_failed_keeps_every_invariant() =>
        Assert.Empty(new InvariantRun(RandomScenario.WithLightLoad(20113), default).Run());

    [Theory]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    [InlineData(576)] // Peers that wake deliver a message that has expired elsewhere.
    [InlineData(610)] // The publisher still has large messages to send when the faults end.
    public void A_late_delivery_is_no_finding(ulong seed) => Assert.Empty(new InvariantRun(RandomScenario.Of(seed), default).Run());

    /// <summary>In this network, frames are lost during a burst that raises the time-outs to several seconds.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public void A_lost_frame_to_a_busy_delegate_does_not_keep_its_subtree_open_for_minutes() =>
        Assert.Empty(new InvariantRun(FaultSearch.ScenarioOf(425) with { Sleep = null }, default).Run());

    /// <summary>Peers with generated tables open their links as they start, which the simulator once dated at time zero.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public void Frames_of_a_warm_start_have_the_time_of_the_start() =>
        Assert.Empty(new InvariantRun(FaultSearch.ScenarioOf(34), default).Run());

    /// <summary>The publisher falls asleep in the middle of the message, seconds after most peers have started.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public void New_peers_are_told_of_a_large_message_that_breaks_off() =>
        Assert.Empty(new InvariantRun(FaultSearch.ScenarioOf(208210196), default).Run());

    /// <summary>Few of the peers that have a message survive here, so the last repair takes almost a minute.</summary>
    [Fact]
    public void Repair_gets_a_full_minute_after_a_partition() =>
        Assert.Empty(new InvariantRun(new RandomLoad(84).WithShortLoad(RandomScenario.WithLightLoad(84)), default).Run());

    [Fact]
    [Trait("Category", "Slow")]
    public void Lookups_that_fill_the_lines_do_not_take_late_contacts_for_dead() =>
        Assert.Empty(new InvariantRun(RandomScenario.WithLightLoad(90) with { Bandwidth = 100_000 }, default).Run());

    [Fact]
    public void A_seed_really_sends_packs_chunks_and_contradictions()
    {
        var scenario = Enumerable.Range(1, 1_000).Select(seed => FaultSearch.ScenarioOf((ulong)seed))
            .Where(drawn => drawn is { Publishers: not null, Claims: > 0 } && drawn.Large?.Size > drawn.MaxWholeBytes)
            .MinBy(drawn => drawn.Peers)!;
        var examination = new InvariantRun(scenario, default);

        Assert.Empty(examination.Run());
        Assert.InRange(examination.Ledger.Packs, 1, scenario.Broadcasts / 2);
        Assert.NotEqual(0, examination.Ledger.Chunks);
        Assert.NotEqual(0, examination.Ledger.Contradictions);
    }

    [Fact]
    public void The_search_runs_with_the_time_outs_and_supernodes_that_users_get()
    {
        var defaults = new PeerSettings();
        var scenarios = Enumerable.Range(1, 100).SelectMany(IEnumerable<SimulationOptions> (seed) =>
        [
            FaultSearch.ScenarioOf((ulong)seed),
            new InternetRun((ulong)seed, default).Scenario,
            new FairShareRun((ulong)seed, default).Scenario,
            new ValidationRun((ulong)seed, default).Scenario,
        ]);

        Assert.All(scenarios, scenario =>
        {
            var settings = PeerSettingsOfRun.Of(scenario);
            Assert.Equal(defaults.Broadcast.Repair, settings.Broadcast.Repair);
            Assert.Equal(defaults.Broadcast.Tree.MinTimeout, settings.Broadcast.Tree.MinTimeout);
            Assert.True(!scenario.HasLeaves || settings.Supernode == defaults.Supernode);
        });
    }

    [Fact]
    public void A_seed_gives_one_scenario()
    {
        for (var seed = 1UL; seed < 50; seed++)
            Assert.Equal(FaultSearch.ScenarioOf(seed), FaultSearch.ScenarioOf(seed));

        Assert.Distinct(Enumerable.Range(1, 50).Select(seed => FaultSearch.ScenarioOf((ulong)seed) with { Seed = 0 }));
    }

    [Fact]
    public void Scenarios_are_small_and_everything_occurs_in_them()
    {
        SimulationOptions[] scenarios = [.. Enumerable.Range(1, 400).Select(seed => FaultSearch.ScenarioOf((ulong)seed))];
        Assert.All(scenarios, scenario =>
        {
            Assert.InRange(scenario.Peers, 20, 400);
            Assert.InRange(scenario.Loss, 0, 0.2);
            Assert.InRange(scenario.Crash, 0, 0.5);
            Assert.Equal(1, scenario.Threads);
            SimulationOptionsValidator.Check(scenario);
        });
        Predicate<SimulationOptions>[] kinds =
        [
            scenario => scenario.Topology == Topology.Naive,
            scenario => scenario.Topology == Topology.Kademlia,
            scenario => scenario.EffectivePlan == BroadcastPlan.Naive,
            scenario => scenario.EffectivePlan == BroadcastPlan.Epidemic,
            scenario => scenario.EffectivePlan == BroadcastPlan.Tree,
            scenario => scenario is { EffectivePlan: BroadcastPlan.Tree, Loss: > 0, Partition: not null },
            scenario => scenario is { EffectivePlan: BroadcastPlan.Tree, Loss: > 0, Churn: not null },
            scenario => scenario is { EffectivePlan: BroadcastPlan.Tree, MaxLinks: not null },
            scenario => scenario.Build == NetworkBuild.Warm,
            scenario => scenario.Loss > 0,
            scenario => scenario is { Crash: > 0, CrashBefore: true },
            scenario => scenario is { Crash: > 0, CrashBefore: false } && scenario.CrashWindow.To > scenario.CrashWindow.From,
            scenario => scenario.Churn is not null,
            scenario => scenario.Sleep is { IsPausedVm: true },
            scenario => scenario is { Sleep.IsPausedVm: false, Churn: not null },
            scenario => scenario.Partition is { IsOneWay: true },
            scenario => scenario.Partition is { IsOneWay: false },
            scenario => scenario.MaxLinks is not null,
            scenario => scenario.DialCost,
            scenario => scenario.Bandwidth is not null,
            scenario => scenario.Rate * scenario.Size > scenario.Bandwidth && scenario.Broadcasts / scenario.Rate > 15,
            scenario => scenario.ExtraCopies > 0,
            scenario => scenario.SlowPeers is not null,
            scenario => scenario.Latency is UniformLatency,
            scenario => scenario.Latency is LogNormalLatency,
            scenario => scenario.Latency is RegionLatency,
            scenario => scenario.LatencyScope == LatencyScope.Frame,
            scenario => scenario.Rate >= 100,
            scenario => scenario is { Publishers: not null, EffectivePlan: BroadcastPlan.Tree, Loss: > 0 },
            scenario => scenario.Large?.Size > scenario.MaxWholeBytes,
            scenario => scenario is { SecondClaims: > 0, Partition: not null },
            scenario => scenario.Lookups > 0,
            scenario => scenario.Stale > 0,
            scenario => scenario.Settle > 0,
        ];
        Assert.All(kinds, kind => Assert.InRange(scenarios.Count(scenario => kind(scenario)), 8, 392));
    }

    [Fact]
    public void A_finding_names_the_command_that_replays_it_alone()
    {
        var finding = new FaultFinding(4711, "nothing is delivered twice", "3 deliveries", FaultSearch.ScenarioOf(4711));
        Assert.Equal("hypertoken simulate --search 1 --seed 4711", finding.Command);
        Assert.StartsWith("seed 4711: nothing is delivered twice: 3 deliveries (", finding.ToString(), StringComparison.Ordinal);
        Assert.EndsWith(finding.Command, finding.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_search_that_is_stopped_ends()
    {
        using var stop = new CancellationTokenSource();
        stop.Cancel();
        Assert.Empty(new FaultSearch().Run(1_000_000, stop: stop.Token));
    }

    [Fact]
    public void A_seed_that_is_given_up_finds_nothing_whatever_its_scenario()
    {
        using var stop = new CancellationTokenSource();
        stop.Cancel();
        for (var seed = 1UL; seed <= 60; seed++)
            Assert.Empty(new InvariantRun(FaultSearch.ScenarioOf(seed), stop.Token).Run());
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(65, 1)]
    [InlineData(1, 0)]
    public void A_wrong_option_is_refused(int parallelism, int compareThreadsEvery) =>
        Assert.Throws<ArgumentOutOfRangeException>(() =>
            new FaultSearch(new FaultSearchOptions { Parallelism = parallelism, CompareThreadsEvery = compareThreadsEvery }));

    [Fact]
    public void A_count_below_one_is_refused() =>
        Assert.Throws<ArgumentOutOfRangeException>(() => new FaultSearch().Run(0));

    private sealed class Recorder(List<FaultSearchProgress> done) : IProgress<FaultSearchProgress>
    {
        public void Report(FaultSearchProgress value) => done.Add(value);
    }
}
