using HyperToken.Messaging.Status;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>A relay takes the silence of another for no answer, and raises no alarm about one whose rooms it knows to be safe.</summary>
public sealed class MissingRelayTests
{
    private const int Rooms = 12;
    private const string OldAddress = "ws://old.example";

    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly VirtualNetwork _network = VirtualNetwork.ForRelays();
    private ulong _started;

    public MissingRelayTests() => _network.TimerResolution = TimeSpan.FromMilliseconds(20);

    [Fact]
    public void A_new_relay_should_wait_for_a_stalled_one_and_its_defaults_should_yield()
    {
        var (old, next) = StallDuringHandOver(TimeSpan.FromSeconds(30));
        var pages = Visit(next);
        Run(15);
        Assert.All(pages, page => Assert.Equal("", page.FirstState));
        Assert.Equal($"It is catching up: relay {old.Id.ShortId} ({OldAddress}) does not respond.", next.LifeCycle.WhyNotReady);

        Run(25);

        Assert.All(pages, page => Assert.Equal(("score=41", 0), (page.State, page.View.NewKeyStamp)));
        Assert.True(next.LifeCycle.IsReady);
        Assert.Empty(next.LifeCycle.Report.Doubts);
    }

    [Fact]
    public void A_new_relay_should_become_ready_with_a_warning_at_the_partition_timeout()
    {
        var (old, next) = StallDuringHandOver(Hour);
        _network.RunFor(NodeLifeCycle.PartitionTimeout);
        Assert.False(next.LifeCycle.IsReady);

        Run(10);

        Assert.True(next.LifeCycle.IsReady);
        Assert.Contains($"relay {old.Id.ShortId} ({OldAddress}) does not respond", Assert.Single(next.LifeCycle.Report.Doubts));
    }

    [Fact]
    public void A_relay_that_joins_later_should_learn_of_the_stalled_one()
    {
        var (old, _) = StallDuringHandOver(TimeSpan.FromSeconds(60));
        Run(10);
        var late = Start();
        var pages = Visit(late);
        Run(20);
        Assert.Contains($"relay {old.Id.ShortId} ({OldAddress}) does not respond", late.LifeCycle.WhyNotReady);

        Run(40);

        Assert.All(pages, page => Assert.Equal("score=41", page.State));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Defaults_should_yield_to_a_relay_that_has_stalled_before_its_first_heartbeat(bool hasPlainPeer)
    {
        _network.HasPlainPeer = hasPlainPeer;
        StartWithRooms(1)[0].Stall(TimeSpan.FromSeconds(30));
        var next = Start();
        var pages = Visit(next);
        Run(15);
        Assert.All(pages, page => Assert.Equal("", page.FirstState));
        Assert.Equal(hasPlainPeer, next.LifeCycle.IsReady);
        Assert.NotEmpty(next.LifeCycle.Report.Doubts);

        Run(25);

        Assert.All(pages, page => Assert.Equal("score=41", page.State));
    }

    [Fact]
    public void A_relay_that_restarts_should_not_take_a_new_relay_for_the_stalled_one()
    {
        var (_, next) = StallDuringHandOver(TimeSpan.FromSeconds(40));
        Run(3);
        _network.Kill(next);
        var restarted = _network.Start(next.Index, incarnation: 2, next.Folder);
        restarted.Start();
        Start();
        var pages = Visit(restarted);
        Run(15);
        Assert.All(pages, page => Assert.Equal("", page.FirstState));

        Run(35);

        Assert.All(pages, page => Assert.Equal("score=41", page.State));
    }

    [Fact]
    public void A_relay_that_returns_with_its_folder_and_a_new_id_should_not_be_awaited_any_longer()
    {
        var (old, next) = StallDuringHandOver(Hour);
        _network.Kill(old);
        Run(10);

        var returned = _network.Start(_started++, folder: old.Folder);
        returned.Component.Reload(new RelaySettings { Address = OldAddress });
        returned.Start();
        Run(10);

        AssertNoDoubt(next);
        AssertNoDoubt(returned);
    }

    [Fact]
    public void A_relay_that_never_answers_status_requests_should_not_count_as_silent()
    {
        var relays = StartWithRooms(2);
        relays[1].Component.AnswersStatus = false;
        Run(2);

        var status = new NodeStatus("asked", Version: "", Role: "") { LifeCycle = relays[0].LifeCycle.Report };

        Assert.True(StopAdvice.Of(new Dictionary<PeerId, NodeStatus> { [relays[0].Id] = status }, isSample: false).IsSafe);
    }

    [Fact]
    public void Relays_that_meet_only_each_other_should_found_a_network_after_a_while()
    {
        RelayMachine[] relays = [Create(), Create()];
        Array.ForEach(relays, relay => relay.Start());
        Run(5);
        var pages = Visit(relays[0]);
        Run(5);
        Assert.All(pages, page => Assert.True(page.View.NewKeyStamp > 0));
        Assert.All(relays, relay => Assert.True(relay.LifeCycle.IsReady));

        _network.RunFor(UnmetRelays.FoundingTime);

        Assert.All(pages, page => Assert.Equal(0, page.View.NewKeyStamp));
        Assert.All(relays, relay => Assert.Empty(relay.LifeCycle.Report.Doubts));
    }

    [Theory]
    [InlineData(2, false)]
    [InlineData(3, true)]
    public void New_relays_should_be_in_doubt_only_if_their_cluster_has_further_members(int clusterSize, bool isInDoubt)
    {
        RelayMachine[] relays = [Create(), Create()];
        foreach (var relay in relays)
        {
            relay.Start();
            relay.Component.Homes.Unmet.ClusterSize = clusterSize;
        }

        Run(5);

        Assert.All(relays, relay => Assert.Equal(isInDoubt, relay.LifeCycle.Report.Doubts.Any()));
    }

    [Fact]
    public void The_crash_of_an_old_relay_should_not_hold_up_a_new_one_if_another_has_its_rooms()
    {
        var old = StartWithRooms(2);
        var next = Start();
        _network.RunUntil(() => next.Component.Homes.Missing.HeardCount == 3);

        _network.Kill(old[0]);
        Run(10);

        AssertNoDoubt(next);
    }

    [Fact]
    public void The_crash_of_a_new_relay_should_not_hold_up_the_next()
    {
        var old = StartWithRooms(2);
        var crashing = Start();
        _network.RunUntil(() => old.All(relay => relay.Component.Homes.Missing.HeardCount == 3));
        _network.Kill(crashing);
        Run(10);

        var next = Start();
        Run(10);

        AssertNoDoubt(next);
    }

    [Fact]
    public void Half_of_the_relays_should_not_take_a_room_of_the_other_half_for_new()
    {
        var relays = StartWithRooms(2);
        relays[1].Side = 1;
        Run(10);
        var creator = Enter("NEW", relays[0]);
        Run(2);
        creator.Write("score", "41");
        var latecomer = Enter("NEW", relays[1]);
        Run(2);
        latecomer.FillIn("score", "0");

        relays[1].Side = 0;
        Run(10);

        Assert.Equal(("score=41", "score=41"), (creator.State, latecomer.State));
    }

    [Fact]
    public void A_relay_that_stops_should_wait_for_its_stalled_successor()
    {
        var old = StartWithRooms(1)[0];
        var next = Start();
        _network.RunUntil(() => old.Component.Homes.Missing.HeardCount == 2);
        next.Stall(TimeSpan.FromSeconds(30));
        Run(10);

        old.LifeCycle.Stop(Hour);
        Run(30);

        Assert.Equal([next], _network.Relays);
        Assert.Empty(old.LifeCycle.StopNotices);
        Assert.Equal(Rooms, next.Folder!.Files.Count);
    }

    [Fact]
    public void An_erasure_and_a_census_should_say_that_a_relay_is_silent()
    {
        var (old, next) = StallDuringHandOver(Hour);
        Run(10);
        List<Erasure> erasures = [];
        List<RoomCount> counts = [];

        next.Component.Homes.Eraser.Erase("ROOM-0", erasures.Add, _network.Now);
        next.Component.Homes.Census.Take(counts.Add, _network.Now);
        Run(5);

        Assert.Null(Assert.Single(erasures).WasFound);
        Assert.Contains($"relay {old.Id.ShortId} ({OldAddress}) does not respond", erasures[0].Warning);
        Assert.True(Assert.Single(counts).IsPartial);
    }

    private void AssertNoDoubt(RelayMachine relay)
    {
        Assert.True(relay.LifeCycle.IsReady);
        Assert.Empty(relay.LifeCycle.Report.Doubts);
        var pages = Visit(relay);
        Run(2);
        Assert.All(pages, page => Assert.Equal(("score=41", 0), (page.FirstState, page.View.NewKeyStamp)));
    }

    private (RelayMachine Old, RelayMachine Next) StallDuringHandOver(TimeSpan length)
    {
        var old = StartWithRooms(1)[0];
        old.Component.Reload(new RelaySettings { Address = OldAddress });
        old.ReceiveDelay = TimeSpan.FromSeconds(2);
        var next = Start();
        _network.RunUntil(() => next.Component.Homes.Missing.HeardCount == 2);
        old.ReceiveDelay = null;
        old.Stall(length);
        return (old, next);
    }

    private RelayMachine Create() => _network.Start(_started++, folder: new VirtualFolder());

    private RelayMachine Start()
    {
        var relay = Create();
        relay.Start();
        return relay;
    }

    private RelayMachine[] StartWithRooms(int count)
    {
        RelayMachine[] relays = [.. Enumerable.Range(0, count).Select(_ => Start())];
        _network.RunFor(UnmetRelays.FoundingTime);
        var pages = Enumerable.Range(0, Rooms).Select(room => Enter($"ROOM-{room}", relays[0])).ToList();
        Run(5);
        pages.ForEach(page => page.Write("score", "41"));
        Run(1);
        pages.ForEach(page => page.Leave());
        Run(7);
        return relays;
    }

    /// <summary>Opens all rooms with pages that fill in a default.</summary>
    private VirtualPage[] Visit(RelayMachine relay)
    {
        VirtualPage[] pages = [.. Enumerable.Range(0, Rooms).Select(room => Enter($"ROOM-{room}", relay))];
        foreach (var page in pages)
            page.Entered = () => page.FillIn("score", "0");

        return pages;
    }

    private VirtualPage Enter(string code, RelayMachine relay) => new(_network, relay, new RoomJoinOptions(code) { StateRetention = Hour });

    private void Run(int seconds) => _network.RunFor(TimeSpan.FromSeconds(seconds));
}
