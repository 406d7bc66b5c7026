using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>A relay that cannot join serves rooms after a short wait, and what its pages write yields to the network's state.</summary>
public sealed class LoneRelayTests
{
    private readonly VirtualNetwork _network = VirtualNetwork.ForRelays();
    private ulong _started;

    public LoneRelayTests() => _network.TimerResolution = TimeSpan.FromMilliseconds(20);

    [Fact]
    public void A_page_waits_for_a_relay_that_joins_soon()
    {
        Keep(Start(), "score=41");
        var lone = StartAlone();
        var page = Connect(lone);
        Run(3);
        lone.Join();
        Run(5);

        Assert.Equal("score=41", page.FirstState);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(24)]
    public void A_default_yields_and_a_write_without_a_conflict_stays(int hoursAhead)
    {
        var other = Start();
        Keep(other, "score=41");
        var lone = StartAlone();
        var page = Enter(lone, hoursAhead);
        Assert.Equal("", page.FirstState);

        page.FillIn("score", "0");
        page.Write("note", "9");
        Run(1);
        page.Write("score", "1");
        page.Write("note", "7");
        Run(1);
        Assert.Equal("note=7 score=1", Enter(lone).FirstState);
        Join(lone);

        Assert.Equal("note=7 score=41", page.State);
        Assert.Equal("note=7 score=41", Enter(other).FirstState);
    }

    [Fact]
    public void A_stale_folder_is_served_and_only_keys_that_the_network_has_not_changed_keep_their_new_values()
    {
        var other = Start();
        var stale = Start();
        Keep(other, "changed=1 deleted=1 revived=1 revived= same=1");
        _network.Kill(stale);
        Keep(other, "added=2 changed=2 revived=2");
        _network.Kill(other);

        var lone = StartAlone(stale);
        var page = Enter(lone);
        Assert.Equal("changed=1 deleted=1 same=1", page.FirstState);
        Write(page, "added=3 changed=3 deleted= revived=3 same=0");
        Start(other);
        Join(lone);

        Assert.Equal("added=2 changed=2 revived=2 same=0", page.State);
    }

    [Fact]
    public void A_default_stays_provisional_in_the_folder()
    {
        var other = Start();
        Keep(other, "score=41");
        var lone = StartAlone();
        Keep(lone, "note=7 score=0");
        _network.Kill(lone);

        lone = StartAlone(lone);
        Assert.Equal("note=7 score=0", Keep(lone, "score=1").FirstState);
        _network.Kill(lone);
        Start(lone);

        Assert.Equal("note=7 score=41", Enter(other).FirstState);
    }

    [Fact]
    public void A_default_stays_provisional_in_a_page_that_fails_over()
    {
        var other = Start();
        Keep(other, "score=41");
        var page = Enter(StartAlone());
        Write(page, "note=7 score=0");

        Move(page, other);
        Assert.Equal("note=7 score=41", page.State);

        Write(page, "score=42");
        Assert.Equal("note=7 score=42", Enter(other).FirstState);
    }

    [Fact]
    public void What_a_page_writes_after_it_has_lost_the_lone_relay_is_provisional_too()
    {
        var other = Start();
        Keep(other, "score=41");
        var page = Enter(StartAlone());
        page.Break();
        page.FillIn("score", "0");
        page.Connect(other);
        Run(3);

        Assert.Equal("score=41", page.State);
    }

    [Fact]
    public void State_that_a_page_brings_to_a_lone_relay_does_not_become_provisional()
    {
        var other = Start();
        var page = Enter(other);
        Write(page, "score=41");
        Run(2);
        _network.Kill(other);
        page.Write("score", "42");
        var lone = StartAlone();
        Keep(lone, "score=0");

        Move(page, lone);
        Start(other);
        Join(lone);

        Assert.Equal("score=42", page.State);
    }

    [Theory]
    [InlineData("1", "2")]
    [InlineData("2", "1")]
    public void Of_two_lone_relays_that_have_created_a_key_the_earlier_wins(string earlier, string later)
    {
        var first = StartAlone();
        var second = StartAlone();
        var pageAtFirst = Enter(first);
        Write(pageAtFirst, $"first=1 score={earlier}");
        var pageAtSecond = Enter(second);
        Write(pageAtSecond, $"second=1 score=0 score=5 score={later}");

        Join(first, second);

        Assert.Equal($"first=1 score={earlier} second=1", pageAtFirst.State);
        Assert.Equal(pageAtFirst.State, pageAtSecond.State);
    }

    [Fact]
    public void A_room_stays_provisional_until_its_holders_have_responded()
    {
        var other = Start();
        Keep(other, "lives=3 score=41");
        var lone = StartAlone();
        var page = Enter(lone);
        other.ReceiveDelay = TimeSpan.FromSeconds(20);
        lone.Join();
        var latecomer = Connect(lone);
        Run(10);
        Assert.Equal("", latecomer.FirstState);

        page.FillIn("score", "0");
        latecomer.FillIn("lives", "0");
        other.ReceiveDelay = null;
        Run(30);

        Assert.Equal("lives=3 score=41", page.State);
    }

    [Fact]
    public void After_the_relays_have_met_the_last_writer_wins_again()
    {
        var other = Start();
        var lone = StartAlone();
        var page = Enter(lone);
        var pageAtOther = Enter(other);
        Join(lone);

        pageAtOther.Write("score", "1");
        _network.RunFor(TimeSpan.FromMilliseconds(5));
        Write(page, "score=2");

        Assert.Equal("score=2", pageAtOther.State);
    }

    [Fact]
    public void A_lone_relay_does_not_wait_for_the_relays_that_its_folder_expects()
    {
        var lone = StartAlone();
        lone.Component.Homes.Unmet.Expect(9);

        Assert.Equal("", Enter(lone).FirstState);
    }

    [Fact]
    public void A_default_yields_at_a_relay_without_bootstrap_peers_that_restarts_empty()
    {
        var other = Start();
        Keep(other, "score=41");
        _network.Kill(other);
        var restarted = Create(earlier: null);
        restarted.Start();
        var page = Enter(restarted);
        page.FillIn("score", "0");
        Run(7);

        Start(other);
        _network.RunFor(UnmetRelays.FoundingTime);

        Assert.Equal(("score=41", 0), (page.State, page.View.NewKeyStamp));
    }

    [Fact]
    public void A_relay_without_bootstrap_peers_serves_at_once_and_stops_doubting_if_nobody_finds_it()
    {
        var relay = Create(earlier: null);
        relay.Start();
        var page = Connect(relay);
        Run(1);
        Assert.True(page.Client.IsInRoom);
        Assert.True(page.View.NewKeyStamp > 0);

        _network.RunFor(UnmetRelays.FoundingTime);

        Assert.Equal(0, page.View.NewKeyStamp);
    }

    [Fact]
    public void Broadcasts_from_before_the_relays_have_met_reach_the_pages_on_both_sides()
    {
        var other = Start();
        var far = Enter(other);
        var unknown = Create(earlier: null);
        unknown.Side = 1;
        unknown.Component.Start(_network.Now, hasNetwork: false);
        var near = Enter(unknown);
        near.Broadcast();
        far.Broadcast();
        Run(10);

        unknown.Side = 0;
        for (var second = 0; second < 10; second++)
        {
            near.Broadcast();
            far.Broadcast();
            Run(1);
        }

        Assert.Equal(Enumerable.Range(1, 11), far.PayloadsBySender[near.Id]);
        Assert.Equal(Enumerable.Range(1, 11), near.PayloadsBySender[far.Id]);
    }

    [Fact]
    public void A_page_that_knows_no_provisional_stamps_is_refused()
    {
        var page = new VirtualPage(_network, Start(), new RoomJoinOptions("ROOM")) { OmitsKnowsProvisional = true };
        Run(1);

        Assert.StartsWith("refused: This copy of hypertoken.js is too old", Assert.Single(page.Events));
    }

    private void Run(int seconds) => _network.RunFor(TimeSpan.FromSeconds(seconds));

    /// <summary>Creates a new relay, or an earlier one with its id and its folder.</summary>
    private RelayMachine Create(RelayMachine? earlier)
    {
        _started++;
        return _network.Start(earlier?.Index ?? _started, incarnation: _started, earlier?.Folder ?? new());
    }

    /// <summary>The first relay runs until its rooms are no longer provisional.</summary>
    private RelayMachine Start(RelayMachine? earlier = null)
    {
        var relay = Create(earlier);
        relay.Start();
        if (_started == 1)
            _network.RunFor(UnmetRelays.FoundingTime);

        Run(4);
        return relay;
    }

    private RelayMachine StartAlone(RelayMachine? earlier = null)
    {
        var relay = Create(earlier);
        relay.StartAlone();
        return relay;
    }

    private void Join(params RelayMachine[] relays)
    {
        Array.ForEach(relays, relay => relay.Join());
        Run(10);
    }

    private VirtualPage Connect(RelayMachine relay, int hoursAhead = 0) =>
        new(_network, relay, new RoomJoinOptions("ROOM") { StateRetention = TimeSpan.FromHours(1) })
        {
            ClockError = TimeSpan.FromHours(hoursAhead),
        };

    private VirtualPage Enter(RelayMachine relay, int hoursAhead = 0)
    {
        var page = Connect(relay, hoursAhead);
        Run(5);
        Assert.True(page.Client.IsInRoom, "The page still waits.");
        return page;
    }

    private void Move(VirtualPage page, RelayMachine relay)
    {
        page.Break(isNoticed: true);
        page.Connect(relay);
        Run(3);
    }

    /// <summary>Makes writes such as "a=1 b=", of which the second deletes its key.</summary>
    private void Write(VirtualPage page, string writes)
    {
        foreach (var write in writes.Split(' ').Select(each => each.Split('=')))
            page.Write(write[0], write[1]);

        Run(1);
    }

    private VirtualPage Keep(RelayMachine relay, string writes)
    {
        var page = Enter(relay);
        Write(page, writes);
        page.Leave();
        Run(7);
        return page;
    }
}
