using HyperToken.Rooms.Relaying;
using HyperToken.Rooms.Wire;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>Old state does not undo new state, and only what the relays can prove obsolete is set aside.</summary>
public sealed class OldFolderTests
{
    private const string Game = "GAME";

    private readonly RoomWorld _world = new();

    public OldFolderTests()
    {
        _world.StartEmpty(3);
        _world.Network.RunFor(UnmetRelays.FoundingTime);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_expired_game_stays_out_of_the_next_one_under_its_code(bool lacksEndsAndStamps)
    {
        var old = MissExpiry();
        if (lacksEndsAndStamps)
            old.Files[Game] = new RoomWrites(old.Files[Game]) { KnownEnds = null, Stamps = null };

        var player = _world.Enter(Game, RoomWorld.Short);
        player.Write("turn", "1");
        _world.StartAll(old);

        Assert.Equal("turn=1", player.State);
        Assert.Equal("winner", Assert.Single(Assert.Single(old.SetAside).Entries).Key);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_visit_at_a_relay_that_is_still_alone_does_not_revive_an_expired_game(bool isBootstrapRelay)
    {
        var lone = _world.Start(MissExpiry());
        lone.StartAlone();
        lone.Component.SetJoining(!isBootstrapRelay, lone.Now);
        var visitor = _world.Enter(Game, RoomWorld.Short, lone);
        _world.Settle();
        lone.Join();
        _world.Settle();

        Assert.Equal("", visitor.State);
        Assert.Equal("", _world.Read(Game));
    }

    [Fact]
    public void A_game_stays_expired_after_more_expiries_than_the_relays_remember()
    {
        _world.Write("PLAN", RoomWorld.Long, "text");
        var old = MissExpiry();
        var ends = _world.Relays[0].Component.Rooms.Ends;
        for (var room = 0UL; room <= EndTable.Capacity; room++)
            ends.AddExpiry(room, new StampRange(1, 1, 0), _world.Network.Now);

        _world.Settle();
        Assert.Null(ends.Expiries.Find(RoomEnds.IdOf(Game)));
        _world.StartAll(old);

        Assert.Equal("", _world.Read(Game));
        Assert.Equal(Game, Assert.Single(old.SetAside).Room);
        Assert.All(_world.Relays, relay => Assert.Equal(EndTable.Capacity, relay.Component.Rooms.Ends.Expiries.All.Count));
    }

    [Fact]
    public void A_key_stays_deleted_after_more_deletions_than_its_room_remembers()
    {
        _world.Write(Game, RoomWorld.Long, "board");
        _world.Write(Game, RoomWorld.Long, "insult");
        var old = _world.TakeAway(_world.Relays[0]);
        var moderator = _world.Enter(Game, RoomWorld.Long);
        moderator.Write("insult", "");
        _world.Churn(moderator);
        _world.StartAll(old);

        Assert.Equal("board=1", moderator.State);
        Assert.Contains(old.Files[Game].Entries, entry => entry.Key == "board");
    }

    [Fact]
    public void Relays_that_stood_still_for_a_month_open_whole_even_a_game_whose_pages_were_behind()
    {
        MissExpiry();
        _world.ClockError = () => TimeSpan.FromDays(-1);
        _world.Write(Game, RoomWorld.Short, "turn");
        _world.StartAll(_world.StandStill(TimeSpan.FromDays(30)));

        Assert.Equal("turn=1", _world.Read(Game));
    }

    [Fact]
    public void A_backup_opens_whole_among_relays_with_empty_folders()
    {
        var backup = MissExpiry();
        _world.StandStill(TimeSpan.FromDays(30));
        _world.StartEmpty(3);
        _world.StartAll(backup);

        Assert.Equal("winner=1", _world.Read(Game));
    }

    [Fact]
    public void A_relay_that_has_missed_visits_cannot_end_a_room_that_lives_on()
    {
        _world.Write(Game, RoomWorld.Short, "board");
        var cutOff = _world.Relays[0];
        cutOff.Side = 1;
        _world.Settle();
        var reader = _world.Enter(Game, RoomWorld.Short, _world.Relays[1]);
        _world.Network.RunFor(RoomWorld.Short);
        _world.Leave(reader);
        cutOff.Side = 0;
        _world.Settle();
        _world.StartAll(_world.StandStill(TimeSpan.Zero));

        Assert.Equal("board=1", _world.Read(Game));
    }

    [Fact]
    public void An_erasure_reaches_deleted_keys_members_and_whoever_was_away()
    {
        _world.Write(Game, RoomWorld.Long, "address");
        var old = _world.TakeAway(_world.Relays[0]);
        var present = _world.Enter(Game, RoomWorld.Long);
        var absent = _world.Enter(Game, RoomWorld.Long);
        present.Write("name", "");
        _world.Settle();
        absent.Break(isNoticed: true);
        present.Broadcast();
        _world.Settle();

        Assert.Null(_world.Erase(Game).Obstacle);
        Assert.Empty(_world.StoredKeys);

        _world.StartAll(old);
        absent.Connect(_world.Relays[^1]);
        present.Write("fresh", "1");
        _world.Settle();
        Assert.All([present, absent], page => Assert.Equal("fresh", Assert.Single(page.View.State.Entries).Key));
        Assert.Empty(absent.PayloadsBySender);
        Assert.Equal(["fresh"], _world.StoredKeys.Distinct());
    }

    [Fact]
    public void An_erasure_is_not_confirmed_while_a_folder_hangs_and_is_completed_afterwards()
    {
        _world.Write(Game, RoomWorld.Long, "address");
        var folder = _world.Relays[0].Folder!;
        folder.Hangs = true;
        Assert.NotNull(_world.Erase(Game).Obstacle);

        folder.Hangs = false;
        _world.Settle();
        Assert.Empty(_world.StoredKeys);
    }

    [Fact]
    public void The_deletions_of_an_erased_game_do_not_make_the_next_one_obsolete()
    {
        _world.Write(Game, RoomWorld.Long, "board");
        _world.ClockError = () => TimeSpan.FromDays(1000);
        var vandal = _world.Enter(Game, RoomWorld.Long);
        _world.ClockError = () => TimeSpan.Zero;
        _world.Churn(vandal);
        _world.Leave(vandal);
        _world.Settle();
        var old = _world.TakeAway(_world.Relays[0]);
        Assert.Null(_world.Erase(Game).Obstacle);
        _world.Write(Game, RoomWorld.Long, "turn");
        _world.StartAll(old);

        Assert.Equal("turn=1", _world.Read(Game));
    }

    [Fact]
    public void A_full_table_takes_the_end_of_a_relay_whose_clock_is_behind()
    {
        var table = new EndTable();
        for (var room = 1UL; room <= EndTable.Capacity; room++)
            table.Merge(new RoomEnd { Room = room, At = 1000 });

        Assert.NotNull(table.Merge(new RoomEnd { Room = 0, At = table.NextTimeOf(room: 0, date: 1) }));
    }

    [Fact]
    public void Another_relay_stands_in_for_a_home_whose_disk_is_full()
    {
        _world.StartEmpty(1);
        _world.Write(Game, RoomWorld.Long, "board");
        _world.Relays.First(relay => relay.Folder!.Files.ContainsKey(Game)).Folder!.IsFull = true;
        _world.Write(Game, RoomWorld.Long, "turn");

        Assert.Equal(RoomPlacement.HomeCount, _world.StoredKeys.Count(key => key == "turn"));
    }

    /// <summary>Returns the folder of a relay that was away while a game expired.</summary>
    private VirtualFolder MissExpiry()
    {
        _world.Write(Game, RoomWorld.Short, "winner");
        var old = _world.TakeAway(_world.Relays[0]);
        _world.Network.RunFor(RoomWorld.Short);
        return old;
    }
}
