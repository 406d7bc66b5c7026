using System.Text;
using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Relaying;
using static HyperToken.Overlay.Tests.Relaying.RelayComponentTests;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>Relays keep a room's members, state and history, at one message for each member and within their limits.</summary>
public sealed class KeptRoomTests
{
    private static readonly RoomJoinOptions Wish = new("ROOM");
    private static readonly RoomJoinOptions Lasting = Wish with { StateRetention = TimeSpan.FromMinutes(1) };
    private static readonly RoomPermit NoLobby = new(Room: null, MayEnter: false, MayPublish: false, MayWrite: false);

    private VirtualNetwork _network = null!;
    private RelayMachine _x = null!;
    private RelayMachine _y = null!;

    public KeptRoomTests() => Start(new RoomSettings());

    [Fact]
    public void A_write_and_a_departure_cost_each_of_200_members_one_message()
    {
        var pages = Enumerable.Range(0, 200).Select(i => new VirtualPage(_network, i % 2 == 0 ? _x : _y, Wish)).ToArray();
        Run(3);
        var (sent, received) = (pages.Sum(page => page.Sent), pages.Sum(page => page.Received));

        pages[0].Write("round", "2");
        Run(1);
        Assert.Equal((sent + 1, received + 199), (pages.Sum(page => page.Sent), pages.Sum(page => page.Received)));

        pages[0].Leave();
        Run(1);
        Assert.Equal((sent + 1, received + (2 * 199)), (pages.Sum(page => page.Sent), pages.Sum(page => page.Received)));
        Assert.All(pages[1..], page => Assert.Equal(("round=2", 198), (page.State, page.View.Peers.Count)));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_busy_room_with_3000_members_at_a_relay_costs_each_under_two_messages_a_second()
    {
        var pages = Enumerable.Range(0, 3000).Select(_ => new VirtualPage(_network, _x, Wish with { WantsMemberList = false })).ToArray();
        Run(5);
        var received = pages[1].Received;
        for (var i = 0; i < 60; i++)
        {
            pages[0].Broadcast();
            _network.RunFor(TimeSpan.FromMilliseconds(50));
        }

        Run(1);
        Assert.Equal(Enumerable.Range(1, 60), pages[1].PayloadsBySender[pages[0].Id]);
        Assert.Equal(6, pages[1].Received - received);
    }

    [Fact]
    public void A_page_that_goes_straight_into_a_room_hears_of_nobody_elsewhere()
    {
        var original = _x.Connect();
        Enter(_x, new RoomJoinOptions("OTHER"));
        var page = Enter(_x);
        original.SendToRelay("""{"type":"for the lobby"}""");
        _x.Connect();
        Run(1);

        Assert.Equal(2, page.Received);
        Assert.DoesNotContain(original.Take(), notice => notice.Contains(page.Id));
    }

    [Fact]
    public void Plain_clients_and_members_hear_each_other()
    {
        var (page, original) = (Enter(_x), _y.Connect());
        original.Take();
        original.SendToRelay("""{"type":"room:join","roomCode":"room"}""");
        original.SendToRelay("""{"type":"number","payload":7}""");
        page.Broadcast();
        Run(1);

        Assert.Equal([7], page.PayloadsBySender[original.Id]);
        Assert.Equal([$"joined {original.Id}"], page.Events);
        Assert.Equal($$"""{"type":"number","payload":1,"fromPeerId":"{{page.Id}}"}""", original.Take()[^1]);
    }

    [Theory]
    [InlineData("""{"type":"number","payload":7,"\ud800aaaaaaaaaaaa":1}""")]
    [InlineData("""{"from\u0050eerId":"","type":"number","payload":7,"items":5}""")]
    [InlineData("""{"type":"hypertoken:broadcasts","payload":[null,{"type":5},{"type":"number","payload":7,"broadcast":"x"}]}""")]
    public void No_message_of_a_client_troubles_server_code(string message)
    {
        var (member, client) = (Enter(_x), _x.Connect());
        client.SendToRelay("""{"type":"room:join","roomCode":"room"}""");
        client.SendToRelay(message);
        Run(1);

        Assert.Equal([7], member.PayloadsBySender[client.Id]);
    }

    [Fact]
    public void A_member_that_does_not_come_back_leaves_and_is_the_youngest_when_it_does()
    {
        var (first, second) = (Enter(_x), Enter(_y));
        second.Events.Clear();
        _network.Kill(_x);
        first.Break();
        second.Broadcast();
        Run(12);
        Assert.Equal([$"left {first.Id}"], second.Events);

        first.Connect(_y);
        Run(1);
        Assert.Equal([1], first.PayloadsBySender[second.Id]);
        Assert.Equal((second.Id, second.Id), (first.View.HostPageId, second.View.HostPageId));
    }

    [Fact]
    public void A_member_that_returns_to_a_deserted_room_does_not_say_everything_again()
    {
        var sleeper = Enter(_x, Lasting);
        sleeper.Write("score", "41");
        sleeper.Broadcast();
        Run(15);
        Enter(_y).Leave();
        Run(1);
        sleeper.Break(isNoticed: true);
        Run(15);

        var newcomer = Enter(_x);
        sleeper.Connect(_x);
        Run(1);

        Assert.Equal([$"joined {sleeper.Id}"], newcomer.Events);
        Assert.Empty(newcomer.PayloadsBySender);
    }

    [Fact]
    public void Server_code_hears_nobody_outside_its_room()
    {
        var server = new VirtualPage(_network, _x, Wish, new ClientTraits { IsInProcess = true });
        var (member, outsider) = (Enter(_y), Enter(_y, new RoomJoinOptions("OTHER")));
        outsider.Client.SendTo(server.Id, "number", "1"u8);
        member.Client.SendTo(server.Id, "number", "2"u8);
        Run(1);

        Assert.Equal([member.Id], server.PayloadsBySender.Keys);
    }

    [Fact]
    public void A_key_with_a_lone_surrogate_costs_no_other_write()
    {
        var (writer, reader) = (Enter(_x), Enter(_y));
        writer.Send("""{"type":"room:write","entries":[["\ud83d",1,"1"],["score",1,"5"]]}"""u8.ToArray());
        Run(1);

        Assert.Equal("5", reader.View.State.Find("score")?.Value);
    }

    [Fact]
    public void A_member_is_told_how_much_the_history_no_longer_has()
    {
        Start(new RoomSettings { HistoryBytes = 2000 });
        var (speaker, sleeper) = (Enter(_x), Enter(_y));
        speaker.Broadcast();
        Run(1);
        sleeper.Events.Clear();
        sleeper.Break(isNoticed: true);
        for (var i = 0; i < 10; i++)
            speaker.Broadcast();

        Run(1);
        sleeper.Connect(_x);
        Run(1);

        Assert.Equal(["missed 7"], sleeper.Events);
        Assert.Equal([1, 9, 10, 11], sleeper.PayloadsBySender[speaker.Id]);
    }

    [Fact]
    public void State_ends_with_the_last_member_or_after_the_time_that_one_has_asked_for()
    {
        WriteAndLeave(Wish);
        Assert.Equal("", Visit(_y));

        WriteAndLeave(Lasting);
        Run(50);
        var late = _network.Start(2);
        late.Component.Start(_network.Now, hasNetwork: true);
        Assert.Equal("score=41", Visit(late));

        Run(61);
        Assert.All(_network.Relays, relay => Assert.Equal((0, 0L), (relay.Component.Rooms.All.Count, relay.Component.Rooms.Budget.Bytes)));
    }

    [Fact]
    public void A_new_relay_does_not_take_a_room_for_empty_because_the_heartbeats_of_the_others_are_late()
    {
        WriteAndLeave(Lasting);
        var late = _network.Start(2);
        late.Side = 1;
        late.Component.Start(_network.Now, hasNetwork: true);
        _network.After(TimeSpan.FromSeconds(2.5), () => late.Side = 0);

        Assert.Equal("score=41", Visit(late));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void All_relays_have_the_same_state_if_one_enters_just_as_the_last_leaves(bool entersFirst)
    {
        var z = _network.Start(2);
        var last = Enter(_x);
        last.Write("score", "41");
        Run(3);

        var newcomer = entersFirst ? new VirtualPage(_network, _y, Wish) : null;
        _network.RunFor(TimeSpan.FromMilliseconds(entersFirst ? 21 : 0));
        last.Leave();
        _network.RunFor(TimeSpan.FromMilliseconds(30));
        newcomer ??= new VirtualPage(_network, _y, Wish);
        Run(3);

        Assert.All([_x, _y, z], relay => Assert.Equal(newcomer.State, Visit(relay)));
    }

    [Fact]
    public void Pages_and_writes_beyond_a_limit_are_refused_with_the_reason()
    {
        Start(new RoomSettings { MaxMembers = 2, MaxProfileBytes = 10, MaxBytes = 10_000, MaxKeepState = TimeSpan.FromSeconds(1) });
        var page = Enter(_x);
        Assert.Equal(["refused: The room has no space left for this 'me'"], Enter(_x, Wish with { ProfileJson = "12345678901" }).Events);
        Assert.Equal(["refused: The relay keeps a room's state for at most 1000 ms"], Enter(_x, Lasting).Events);

        page.Write("map", "1");
        page.Write("map", new string('2', 10_000));
        Run(1);
        Assert.Equal(["failed: The state is too large for the room, or for the relay's memory."], page.Events);
        Assert.Equal(("map=1", "map=1"), (page.State, Enter(_y).State));
        Assert.Equal(["refused: The room is full"], Enter(_x).Events);
        Assert.Equal(4, _x.Component.Counters.OverLimit);
    }

    [Fact]
    public void A_client_does_only_what_its_permit_allows_and_has_the_user_that_its_relay_names()
    {
        var writer = EnterAs("ann", _x, new RoomPermit("ROOM", MayEnter: true, MayPublish: true, MayWrite: true));
        var reader = EnterAs("ben", _y, new RoomPermit("ROOM", MayEnter: true, MayPublish: false, MayWrite: false));
        var stranger = EnterAs("eve", _y, NoLobby with { Room = "ROOM" });
        var elsewhere = Enter(_y, new RoomJoinOptions("OTHER"));

        reader.Broadcast();
        reader.Write("score", "99");
        stranger.Client.SendTo(writer.Id, "number", "1"u8);
        elsewhere.Client.SendTo(writer.Id, "number", "1"u8);
        writer.Client.SendTo(reader.Id, "number", "5"u8);
        Run(1);

        Assert.Equal(["refused: This client may not enter the room"], stranger.Events);
        Assert.Equal(["failed: This client may not broadcast here.", "failed: This client may not write here."], reader.Events[1..]);
        Assert.Equal(("", "", "ben"), (writer.State, reader.State, writer.View.Peers.Single().Value.User));
        Assert.Empty(writer.PayloadsBySender);
        Assert.Equal([5], reader.PayloadsBySender[writer.Id]);
    }

    [Theory]
    [InlineData(false, false, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    public void A_checked_client_neither_has_a_session_nor_takes_one_over(bool wasChecked, bool isChecked, bool resumes)
    {
        _x.Component.Remember(_x.Component.Connect(new DeafPort(wasChecked), _x.Now), "session");

        Assert.Equal(resumes, _x.Component.Resume(new DeafPort(isChecked), "session", _x.Now, out _) is not null);
    }

    [Fact]
    public void Members_cannot_broadcast_the_types_of_the_protocol()
    {
        string[] reserved = ["welcome", "p2p", "peer:left", "room:", "relay:ice", "hypertoken:a:b"];
        string[] free = ["", "room", "welcome\n", "welcome:home", "rooms:list", "my:room:join", "Room:join"];

        Assert.Equal(reserved, reserved.Concat(free).Where(RoomClient.IsReserved));
    }

    [Theory]
    [InlineData("""{"type":"room:join","roomCode":"ROOM","member":{"id":"VICTIM","key":"guess","entry":9,"stay":1}}""", "refused: The key")]
    [InlineData("""{"type":"room:join","roomCode":"ROOM","member":{"id":7}}""", "refused: The relay does not understand")]
    [InlineData("""{"type":"room:write","entries":[["key",1,"{no json"]]}""", "failed: A value is not JSON")]
    [InlineData("""{"type":"room:write","entries":[["key",1e300,"1"]]}""", "failed: A value is not JSON, or a stamp")]
    [InlineData("""{"type":"room:write","entries":[["key"]]}""", "failed: The relay does not understand")]
    [InlineData("""{"type":"room:me","rank":"first"}""", "failed: The relay does not understand")]
    public void A_wrong_request_costs_only_its_sender(string request, string answer)
    {
        var (victim, sender) = (Enter(_x), Enter(_y));
        victim.Events.Clear();
        sender.Send(Encoding.UTF8.GetBytes(request.Replace("VICTIM", victim.Id)));
        Run(1);

        Assert.StartsWith(answer, sender.Events[^1]);
        Assert.Empty(victim.Events);
        Assert.Equal("", victim.State);
    }

    [Fact]
    public void An_invalid_write_does_not_cost_the_others_in_its_message()
    {
        var (reader, writer) = (Enter(_x), Enter(_y));
        writer.Send("""{"type":"room:write","entries":[["bad",1,"{no json"],["good",1,"7"]]}"""u8.ToArray());
        Run(1);

        Assert.Equal("good=7", reader.State);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_original_client_gets_back_into_its_room_at_a_relay_that_has_just_started(bool knowsOthers)
    {
        var member = _x.Connect();
        member.SendToRelay("""{"type":"room:create"}""");
        var code = member.Client.Room!;
        var restarted = _network.Start(2);
        restarted.Component.Start(_network.Now, knowsOthers);
        var client = restarted.Connect();
        client.SendToRelay($$"""{"type":"room:join","roomCode":"{{code}}"}""");
        Run(3);

        Assert.Equal([Joined(member), $$"""{"type":"room:joined","roomCode":"{{code}}"}"""], client.Take()[^2..]);
    }

    [Fact]
    public void A_broadcast_reaches_other_relays_that_a_new_relay_has_not_heard_from_yet()
    {
        var reader = Enter(_x);
        var late = _network.Start(2);
        late.ReceiveDelay = TimeSpan.FromSeconds(15);
        late.Component.Start(_network.Now, hasNetwork: true);
        var writer = Enter(late);
        Run(9);
        Assert.Equal(0, late.Component.Relays);

        writer.Broadcast();
        Run(30);

        Assert.Equal([1], reader.PayloadsBySender[writer.Id]);
    }

    private void Start(RoomSettings rooms)
    {
        _network = VirtualNetwork.ForRelays(settings: new RelaySettings { Rooms = rooms });
        (_x, _y) = (_network.Start(0), _network.Start(1));
        Run(2);
    }

    private void Run(int seconds) => _network.RunFor(TimeSpan.FromSeconds(seconds));

    private VirtualPage Enter(RelayMachine relay, RoomJoinOptions? wish = null)
    {
        var page = new VirtualPage(_network, relay, wish ?? Wish);
        Run(1);
        return page;
    }

    private VirtualPage EnterAs(string user, RelayMachine relay, RoomPermit permit)
    {
        var page = new VirtualPage(_network, relay, Wish, new ClientTraits { User = user, LobbyPermit = NoLobby }) { Permit = permit };
        Run(1);
        return page;
    }

    private void WriteAndLeave(RoomJoinOptions wish)
    {
        var page = Enter(_x, wish);
        page.Write("score", "41");
        Run(1);
        page.Leave();
        Run(1);
    }

    /// <summary>Returns the state that a newcomer finds.</summary>
    private string Visit(RelayMachine relay)
    {
        var page = new VirtualPage(_network, relay, Wish);
        _network.RunUntil(() => page.FirstState is not null);
        page.Leave();
        Run(1);
        return page.FirstState!;
    }

    private sealed class DeafPort(bool isChecked) : IClientPort, IClientTraits
    {
        public ClientTraits Traits { get; } = new() { LobbyPermit = isChecked ? NoLobby : null };

        public void Send(ReadOnlyMemory<byte> message, MessageFormat format, Urgency urgency)
        {
        }
    }
}
