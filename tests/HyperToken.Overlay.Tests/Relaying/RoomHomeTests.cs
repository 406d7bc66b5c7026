using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>A room lives at three relays, and any relay finds it.</summary>
public sealed class RoomHomeTests
{
    private VirtualNetwork _network = VirtualNetwork.ForRelays();
    private ulong _started;

    [Fact]
    public void Rooms_without_members_live_in_three_folders_and_in_no_memory()
    {
        Limit(new RoomSettings { MaxBytes = 100_000 });
        var relays = Start(5, hasFolders: true);
        for (var room = 0; room < 60; room++)
            Keep([room], relays[0]);

        Assert.All(relays, relay => Assert.Equal((0, 0L), (relay.Component.Rooms.All.Count, relay.Component.Rooms.Budget.Bytes)));
        Assert.Equal(3 * 60, relays.Sum(relay => relay.Folder!.Files.Count));
        AssertKept(10, relays[1]);

        Run(3700);
        Assert.All(relays, relay => Assert.Empty(relay.Folder!.Files));
    }

    [Fact]
    public void A_relay_keeps_a_room_until_its_new_homes_have_saved_it()
    {
        var first = Start(1, hasFolders: true)[0];
        Keep(Enumerable.Range(0, 30), first);
        var others = Start(8, hasFolders: true, seconds: 0);
        Array.ForEach(others, relay => relay.Folder!.IsFull = true);
        Run(30);
        Assert.Equal(30, first.Folder!.Files.Count);

        Array.ForEach(others, relay => relay.Folder!.IsFull = false);
        _network.RunFor(RelayDrain.Probation);
        Run(30);
        Assert.Equal(3 * 30, _network.Relays.Sum(relay => relay.Folder!.Files.Count));
    }

    [Fact]
    public void New_homes_do_not_call_a_room_new_before_its_earlier_holder_has_responded()
    {
        var first = Start(1)[0];
        Keep(Enumerable.Range(0, 30), first);
        first.ReceiveDelay = TimeSpan.FromSeconds(3);

        AssertKept(30, Start(8, seconds: 0)[0]);
    }

    [Fact]
    public void Defaults_yield_to_an_earlier_holder_that_responds_too_late()
    {
        var first = Start(1)[0];
        Keep(Enumerable.Range(0, 30), first);
        first.ReceiveDelay = TimeSpan.FromSeconds(20);

        AssertDefaultsYield(30, Start(8, seconds: 0)[0]);
    }

    [Fact]
    public void Defaults_at_a_relay_that_is_cut_off_yield_to_the_saved_state()
    {
        Keep(Enumerable.Range(0, 30), Start(5)[0]);
        var relay = Start(1, seconds: 10)[0];
        relay.Side = 1;
        _network.After(TimeSpan.FromMinutes(1), () => relay.Side = 0);

        AssertDefaultsYield(30, relay);
    }

    [Fact]
    public void Defaults_at_the_first_relay_to_restart_yield_to_the_folders_of_the_others()
    {
        var relays = Start(9, hasFolders: true);
        _network.RunFor(UnmetRelays.FoundingTime);
        Keep(Enumerable.Range(0, 30), relays[0]);
        Array.ForEach(relays, _network.Kill);
        var first = _network.Start(_started++, folder: relays[0].Folder);
        foreach (var relay in relays[1..])
            _network.After(TimeSpan.FromSeconds(5 * relay.Index), () => _network.Start(_started++, folder: relay.Folder));

        AssertDefaultsYield(30, first);
    }

    [Fact]
    public void Six_of_nine_relays_that_stop_at_once_hand_their_rooms_over()
    {
        var relays = Start(9);
        Keep(Enumerable.Range(0, 30), relays[0]);
        Array.ForEach(relays[3..], relay => relay.LifeCycle.Stop(TimeSpan.FromSeconds(3)));
        _network.RunUntil(() => _network.Relays.Count() == 3);

        AssertKept(30, relays[0]);
    }

    [Fact]
    public void The_last_write_of_a_room_arrives_although_its_broadcast_is_lost()
    {
        var relays = Start(3);
        var (writer, reader) = (Enter(0, relays[0]), Enter(0, relays[1]));
        Run(2);
        relays[1].Side = 1;
        writer.Write("turn", "2");
        Run(1);
        relays[1].Side = 0;
        Run(5);

        Assert.Equal("turn=2", reader.State);
    }

    [Fact]
    public void A_room_that_a_partition_has_split_grows_together()
    {
        var relays = Start(7);
        var pages = Array.ConvertAll(relays, relay => Enter(0, relay));
        Run(2);
        relays[0].Side = relays[1].Side = 1;
        for (var second = 0; second < 50; second++)
        {
            relays[0].Side = relays[1].Side = second < 35 ? 1 : 0;
            pages[second % 7].Broadcast();
            pages[second % 7].Write($"{second}", "1");
            Run(1);
        }

        Assert.All(pages, page => Assert.Equal((7, 50), (page.View.Size, page.View.State.Entries.Count)));
        Assert.All(pages, page => Assert.Equal(50, page.Broadcasts + page.PayloadsBySender.Sum(each => each.Value.Count)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(9)]
    public void A_page_that_was_offline_gets_the_lines_of_one_that_has_left(int relayCount)
    {
        var relays = Start(relayCount);
        for (var room = 0; room < 10; room++)
        {
            var (sleeper, writer) = (Enter(room, relays[0], isKept: false), Enter(room, relays[^1], isKept: false));
            Run(2);
            sleeper.Break(isNoticed: true);
            for (var line = 0; line < 3; line++)
                writer.Broadcast();

            Run(1);
            writer.Leave();
            Run(14);
            sleeper.Connect(relays[0]);
            Run(2);

            Assert.Equal([1, 2, 3], sleeper.PayloadsBySender.GetValueOrDefault(writer.Id) ?? []);
        }
    }

    [Theory]
    [InlineData(3)]
    [InlineData(9)]
    public void Of_six_pages_that_enter_at_once_two_get_the_two_seats(int relayCount)
    {
        Limit(new RoomSettings { MaxMembers = 2 });
        var relays = Start(relayCount);
        for (var room = 0; room < 30; room++)
        {
            var pages = Enumerable.Range(0, 6).Select(page => Enter(room, relays[page % 3])).ToArray();
            Run(2);
            Assert.Equal(2, pages.Count(page => page.Client.IsInRoom));
            Assert.Equal(4, pages.Count(page => page.Events is ["refused: The room is full"]));

            pages.First(page => page.Client.IsInRoom).Leave();
            Run(1);
            var next = Enter(room, relays[^1]);
            Run(2);
            Assert.True(next.Client.IsInRoom);
        }
    }

    [Theory]
    [InlineData(5)]
    [InlineData(500)]
    public void Any_relay_lists_the_rooms_of_all(int kept)
    {
        var relays = Start(9, hasFolders: true);
        Keep(Enumerable.Range(0, kept), relays[0]);
        Array.ForEach(relays[..2], relay => Enter(1000, relay));
        Run(2);

        var seen = new List<(int, string, int)>();
        foreach (var relay in relays)
            relay.Component.Homes.Census.Take(rooms => seen.Add((rooms.Count, rooms.Largest[0].Code, rooms.Largest[0].Size)), relay.Now);

        Run(1);
        Assert.Equal(Enumerable.Repeat((kept + 1, "ROOM-1000", 2), 9), seen);
    }

    private void Limit(RoomSettings rooms) => _network = VirtualNetwork.ForRelays(settings: new RelaySettings { Rooms = rooms });

    private void Run(int seconds) => _network.RunFor(TimeSpan.FromSeconds(seconds));

    private RelayMachine[] Start(int count, bool hasFolders = false, int seconds = 4)
    {
        _network.TimerResolution = TimeSpan.FromMilliseconds(20);
        var relays = new RelayMachine[count];
        for (var i = 0; i < count; i++)
        {
            relays[i] = _network.Start(_started++, folder: hasFolders ? new() : null);
            relays[i].Start();
        }

        if (seconds > 0)
            Run(seconds);

        return relays;
    }

    private VirtualPage Enter(int room, RelayMachine relay, bool isKept = true) =>
        new(_network, relay, new RoomJoinOptions($"ROOM-{room}") { StateRetention = TimeSpan.FromHours(isKept ? 1 : 0) });

    private void Keep(IEnumerable<int> rooms, RelayMachine relay)
    {
        var pages = rooms.Select(room => Enter(room, relay)).ToList();
        Run(2);
        pages.ForEach(page => page.Write("score", "41"));
        Run(1);
        pages.ForEach(page => page.Leave());
        Run(7);
    }

    private void AssertDefaultsYield(int rooms, RelayMachine relay)
    {
        var pages = Enumerable.Range(0, rooms).Select(room => Enter(room, relay)).ToList();
        Run(15);
        Assert.All(pages, page => Assert.True(page.Client.IsInRoom));
        Assert.Contains(pages, page => page.FirstState == "");

        pages.ForEach(page => page.FillIn("score", "0"));
        Run(60);
        Assert.All(pages, page => Assert.Equal("score=41", page.State));
    }

    private void AssertKept(int rooms, RelayMachine relay)
    {
        var pages = Enumerable.Range(0, rooms).Select(room => Enter(room, relay)).ToList();
        _network.RunUntil(() => pages.TrueForAll(page => page.FirstState is not null));
        Assert.All(pages, page => Assert.Equal("score=41", page.FirstState));
        pages.ForEach(page => page.Leave());
    }
}
