using HyperToken.Overlay.LifeCycle;

namespace HyperToken.Overlay.Tests.LifeCycle;

public sealed class NodeLifeCycleTests
{
    private static readonly Holding Rooms = new(KeptKind.Rooms) { Successors = Successors.Some };
    private static readonly Holding DrainingRooms = Rooms with { IsDraining = true };

    private readonly NodeLifeCycle _node = new();
    private Instant _now;

    public NodeLifeCycleTests() => _node.SetJoined(true, _now);

    [Fact]
    public void A_node_should_not_be_ready_for_as_long_as_copying_makes_progress()
    {
        for (var missing = 100; missing > 0; missing--)
        {
            Report(Rooms with { Missing = missing }, secondsLater: 9);
            Assert.Contains($"{missing} room", _node.Probe(_now).Obstacle?.Text, StringComparison.Ordinal);
        }

        Report(Rooms);

        Assert.Null(_node.Probe(_now).Obstacle?.Text);
    }

    [Fact]
    public void A_node_should_become_ready_with_a_warning_when_copying_stands_still()
    {
        Report(Rooms with { Missing = 5 });
        Report(Rooms with { Missing = 6 }, secondsLater: 9);
        Assert.Equal(LifeStage.CatchingUp, _node.Report(_now).Stage);

        Report(Rooms with { Missing = 6 }, secondsLater: 1);

        Assert.Null(_node.Probe(_now).Obstacle?.Text);
        Assert.Contains("copying 6 rooms has made no progress for 10 s", Assert.Single(_node.Doubts), StringComparison.Ordinal);
        Report(Rooms);
        Assert.Empty(_node.Doubts);
    }

    [Fact]
    public void A_node_should_wait_for_a_silent_node_until_the_partition_timeout_and_then_warn()
    {
        var waiting = Rooms with { SilentNode = "relay 7" };
        Report(waiting);
        Report(waiting, secondsLater: 299);
        Assert.Equal("It is catching up: relay 7 does not respond.", _node.Probe(_now).Obstacle?.Text);

        Report(waiting, secondsLater: 1);

        Assert.Null(_node.Probe(_now).Obstacle?.Text);
        Assert.Contains("for 300 s, because relay 7 does not respond", Assert.Single(_node.Doubts), StringComparison.Ordinal);
    }

    [Fact]
    public void The_return_of_a_silent_node_should_give_the_copying_its_whole_time()
    {
        Report(Rooms with { SilentNode = "relay 7" });

        Report(Rooms with { Missing = 600 }, secondsLater: 30);

        Assert.Equal(LifeStage.CatchingUp, _node.Report(_now).Stage);
    }

    [Fact]
    public void A_node_that_has_been_ready_should_stay_so_even_while_it_drains()
    {
        Assert.Null(_node.Probe(_now).Obstacle?.Text);

        Report(Rooms with { Missing = 5 });
        _node.SetDraining(true, _now);

        Assert.Null(_node.Probe(_now).Obstacle?.Text);
    }

    [Fact]
    public void A_probe_should_name_the_first_condition_that_blocks_and_the_report_should_list_all()
    {
        Condition alone = new(ConditionSource.Bootstrap, "Its bootstrap peer is down.", BlocksReadiness: true);
        Condition expelled = new(ConditionSource.Expulsion, "It was expelled.", BlocksReadiness: true);
        Condition stuck = new(ConditionSource.Subscriber, "Its handler fails.", BlocksReadiness: false);
        foreach (var condition in (Condition[])[stuck, alone, expelled])
            _node.Set(condition.Source, condition, _now);

        Assert.Equal([expelled, alone, stuck], _node.Report(_now).Conditions);
        Assert.Equal(expelled, _node.Probe(_now).Obstacle);

        _node.Set(ConditionSource.Expulsion, condition: null, _now);
        Assert.Equal("The relay is alone. Its bootstrap peer is down.", _node.Probe(_now).Obstacle?.Describe("relay"));

        _node.Set(ConditionSource.Bootstrap, alone with { BlocksReadiness = false }, _now);
        Assert.Equal(new Readiness(Obstacle: null, Warning: null), _node.Probe(_now));
    }

    [Fact]
    public void A_stop_should_wait_for_the_drain_until_its_limit_and_only_briefly_after_an_expulsion()
    {
        var wait = new DrainWait(_now, TimeSpan.FromSeconds(8)) { LimitIfExpelled = TimeSpan.FromSeconds(3) };
        _node.SetDraining(true, _now);
        _node.Update(new Holding(KeptKind.Rooms) { IsDraining = true, Missing = 2, Successors = Successors.Some }, _now);

        Assert.Equal("2 rooms still to copy", wait.Remaining(_node, _now + TimeSpan.FromSeconds(7)));
        Assert.Null(wait.Remaining(_node, _now + TimeSpan.FromSeconds(8)));

        _node.Set(ConditionSource.Expulsion, new Condition(ConditionSource.Expulsion, "It was expelled.", BlocksReadiness: true), _now);
        Assert.NotNull(wait.Remaining(_node, _now + TimeSpan.FromSeconds(2)));
        Assert.Null(wait.Remaining(_node, _now + TimeSpan.FromSeconds(3)));
    }

    [Fact]
    public void The_time_before_the_join_should_not_count_as_catching_up()
    {
        _node.SetJoined(false, _now);
        Report(Rooms with { IsCounting = true });
        Report(Rooms with { IsCounting = true }, secondsLater: 60);
        Assert.Equal(ConditionSource.Membership, _node.Probe(_now).Obstacle?.Source);

        _node.SetJoined(true, _now);

        Assert.NotNull(_node.Probe(_now).Obstacle?.Text);
    }

    [Fact]
    public void A_drain_should_not_trust_figures_from_before_it_began()
    {
        Report(Rooms);
        _node.SetDraining(true, _now);
        Assert.Equal(LifeStage.Draining, _node.Report(_now).Stage);

        Report(DrainingRooms);

        Assert.Equal(LifeStage.Drained, _node.Report(_now).Stage);
    }

    [Fact]
    public void A_drain_should_fail_at_once_if_no_node_stays_unless_the_host_is_dialling_one()
    {
        _node.SetDraining(true, _now);
        Report(DrainingRooms with { Missing = 1200, Successors = Successors.None });
        Assert.Equal("no other node stays that could take 1,200 rooms", _node.Report(_now).Failure);

        _node.ExpectSuccessors(TimeSpan.FromSeconds(4), _now);

        Assert.Equal(DrainOutcome.Running, _node.DrainStateOf(_now).Outcome);
    }

    [Fact]
    public void A_long_search_for_a_successor_should_not_count_as_a_stall()
    {
        var alone = DrainingRooms with { Missing = 1200, Successors = Successors.None };
        _node.SetDraining(true, _now);
        _node.ExpectSuccessors(3 * NodeLifeCycle.Patience, _now);
        Report(alone);
        _now += 2 * NodeLifeCycle.Patience;
        Assert.Equal(DrainOutcome.Running, _node.DrainStateOf(_now).Outcome);

        Report(alone with { Successors = Successors.Some });

        Assert.Equal(DrainOutcome.Running, _node.DrainStateOf(_now).Outcome);
    }

    [Fact]
    public void A_drain_should_wait_for_history_and_a_stop_should_not()
    {
        var history = DrainingRooms with { Missing = 5, History = 5 };
        _node.SetDraining(true, _now);

        Report(history);

        Assert.Equal(LifeStage.Draining, _node.Report(_now).Stage);
        Assert.Equal(DrainOutcome.Done, _node.DrainStateOf(_now).Outcome);
        Assert.Null(_node.End(history));
    }

    [Fact]
    public void A_drain_should_not_give_up_a_disk_for_memory()
    {
        _node.SetDraining(true, _now);

        Report(DrainingRooms with { Path = "rooms", Successors = Successors.InMemory });

        Assert.Equal("the nodes that stay would keep its rooms only in memory", _node.Report(_now).Failure);
    }

    [Fact]
    public void A_drain_that_stands_still_should_say_why_and_get_a_new_try()
    {
        var stuck = DrainingRooms with { Missing = 3, Obstacle = "the disks are full" };
        _node.SetDraining(true, _now);
        Report(stuck);
        Report(stuck, secondsLater: 10);
        Assert.Equal("copying 3 rooms has made no progress for 10 s, because the disks are full", _node.Report(_now).Failure);

        _node.SetDraining(true, _now);

        Assert.Null(_node.Report(_now).Failure);
    }

    [Fact]
    public void Every_wait_should_end_and_a_drain_should_succeed_only_if_nothing_is_missing()
    {
        var random = new RandomSource(1);
        for (var run = 0; run < 500; run++)
        {
            var node = new NodeLifeCycle();
            var isDraining = random.Next(2) == 0;
            var holdings = Enum.GetValues<KeptKind>().Where(_ => random.Next(2) == 0).Select(kind => new Holding(kind)
            {
                IsDraining = isDraining && random.Next(8) > 0,
                IsCounting = random.Next(4) == 0,
                Missing = random.Next(2),
                Successors = (Successors)random.Next(3),
            }).ToList();
            node.SetJoined(true, Instant.Zero);
            node.SetDraining(isDraining, Instant.Zero);
            holdings.ForEach(holding => node.Update(holding, Instant.Zero));

            var later = Instant.Zero + NodeLifeCycle.Patience;
            Assert.Null(node.Probe(later).Obstacle?.Text);
            Assert.NotEqual(DrainOutcome.Running, node.DrainStateOf(later).Outcome);
            Assert.Equal(
                holdings.TrueForAll(each => each is { IsDraining: true, IsSettled: true }),
                node.DrainStateOf(later).Outcome == DrainOutcome.Done);
        }
    }

    [Theory]
    [InlineData(null, 0, 7, true, "Error: This node stops with the last copies of 7 rooms, which are only in its memory.")]
    [InlineData("/data", 9, 7, true, "Error: This node stops before it has handed over 9 rooms. /data has the last copies of 7 rooms.")]
    [InlineData(null, 9, 0, true, "Error: This node stops before it has handed over 9 rooms. Other nodes have copies, but too few.")]
    [InlineData("/data", 7, 7, false, "Warning: This node stops with the last copies of 7 rooms, because no other node stays.")]
    public void A_node_that_ends_should_say_what_is_left_and_where(string? path, int missing, int last, bool othersStay, string expected)
    {
        Report(Rooms);
        var successors = othersStay ? Successors.Some : Successors.None;

        var notice = _node.End(DrainingRooms with { Path = path, Missing = missing, LastCopies = last, Successors = successors });

        Assert.StartsWith(expected, $"{notice?.Severity}: {notice?.Message}", StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_has_always_been_alone_should_raise_no_alarm_about_its_files()
    {
        var notice = _node.End(DrainingRooms with { Path = "/data", Missing = 7, LastCopies = 7, Successors = Successors.None });

        Assert.Equal(StopNoticeSeverity.Info, notice?.Severity);
    }

    private void Report(Holding holding, int secondsLater = 0) => _node.Update(holding, _now += TimeSpan.FromSeconds(secondsLater));
}
