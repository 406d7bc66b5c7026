using System.Text.Json;
using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Relaying;
using static HyperToken.Overlay.Tests.Relaying.RelayComponentTests;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>Relay features for clients with <c>hypertoken.js</c>. They must not affect other clients.</summary>
public sealed class ModuleClientTests
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(300);
    private static readonly RelaySettings Settings = new()
    {
        Ice = new IceSettings { Servers = ["stun:s.example"] },
        RateLimit = (100, TimeSpan.FromSeconds(1)),
    };

    /// <summary>The end of a welcome with these settings.</summary>
    private const string Extras = """
        ,"iceServers":[{"urls":["stun:s.example"]}],"isStrict":true,"rateLimit":{"maxMessages":100,"windowMs":1000}}
        """;

    private readonly VirtualNetwork _network = VirtualNetwork.ForRelays(settings: Settings);
    private readonly RelayMachine _relay;

    public ModuleClientTests() => _relay = _network.Start(0);

    [Fact]
    public void The_welcome_names_ICE_servers_and_the_rate_limit()
    {
        var client = _relay.ConnectModule();

        Assert.Equal([$$"""{"type":"welcome","peerId":"{{client.Id}}","clientCount":1""" + Extras], client.Take());
    }

    [Fact]
    public void The_welcome_says_that_there_is_no_limit()
    {
        var client = VirtualNetwork.ForRelays().Start(0).ConnectModule();

        Assert.Equal(
            [$$"""{"type":"welcome","peerId":"{{client.Id}}","clientCount":1,"isStrict":true,"rateLimit":null}"""], client.Take());
    }

    [Fact]
    public void A_client_that_comes_back_is_told_the_same()
    {
        var client = _relay.ConnectModule("a session of the client");
        client.Lose();

        var back = _relay.ConnectModule("a session of the client");

        Assert.Equal($$"""{"type":"welcome","peerId":"{{client.Id}}","clientCount":1,"resumed":true""" + Extras, back.Take()[0]);
    }

    [Fact]
    public void All_hear_at_every_relay_which_clients_have_the_module()
    {
        var other = _network.Start(1);
        var (plain, far) = (_relay.Connect(), other.Connect());
        _network.RunFor(Moment);
        plain.Take();
        far.Take();

        var client = _relay.ConnectModule();
        _network.RunFor(Moment);

        var joined = $$"""{"type":"peer:joined","peerId":"{{client.Id}}","client":1}""";
        Assert.Equal([joined], plain.Take());
        Assert.Equal([joined], far.Take());
        Assert.Contains(joined, other.Connect().Take());
    }

    [Fact]
    public void A_relay_that_comes_late_learns_which_clients_have_the_module()
    {
        var client = _relay.ConnectModule();
        _network.RunFor(TimeSpan.FromSeconds(5));

        var late = _network.Start(1).Connect();
        _network.RunFor(TimeSpan.FromSeconds(3));

        Assert.Contains($$"""{"type":"peer:joined","peerId":"{{client.Id}}","client":1}""", late.Take());
    }

    [Fact]
    public void Fresh_credentials_for_TURN_follow_the_clock()
    {
        var ice =
            new IceSettings { Servers = ["turn:t.example"], TurnSecret = "north-of-sixteen-letters", TurnLifetime = TimeSpan.FromHours(1) };
        var network = VirtualNetwork.ForRelays(settings: new RelaySettings { Ice = ice });
        var relay = network.Start(0);
        relay.Component.TimeOrigin = DateTimeOffset.FromUnixTimeSeconds(1_000_000);
        var client = relay.ConnectModule();
        client.Take();
        network.RunFor(TimeSpan.FromMinutes(1));

        client.SendToRelay("""{"type":"relay:ice"}""");

        var answer = JsonDocument.Parse(Assert.Single(client.Take())).RootElement;
        Assert.Equal("relay:ice", answer.GetProperty("type").GetString());
        var now = 1_000_000 + (network.Now.Micros / 1_000_000);
        Assert.Equal($"{now + 3600}:{client.Id}", answer.GetProperty("iceServers")[0].GetProperty("username").GetString());
    }

    [Fact]
    public void Requests_mean_nothing_if_other_clients_make_them()
    {
        var (a, b) = (_relay.Connect(), _relay.ConnectModule());
        a.Take();
        b.Take();

        a.SendToRelay("""{"type":"relay:ice"}""");
        a.SendToRelay($$"""{"type":"chat","directPeerIds":["{{b.Id}}"]}""");
        a.SendToRelay("""{"type":"room:join","roomCode":"ABCD-EFGH","create":true}""");

        Assert.Equal(["""{"type":"room:error","message":"Room not found"}"""], a.Take());
        Assert.Equal(
            [
                $$"""{"type":"relay:ice","fromPeerId":"{{a.Id}}"}""",
                $$"""{"type":"chat","directPeerIds":["{{b.Id}}"],"fromPeerId":"{{a.Id}}"}""",
            ],
            b.Take());
    }

    [Theory]
    [InlineData("""{"type":"relay:unknown"}""")]
    [InlineData("""{"type":"relay:paths"}""")]
    [InlineData("""{"type":"relay:paths","payload":[1]}""")]
    [InlineData("""{"type":"relay:paths","payload":{"relay":1,"direct":-1,"turn":0}}""")]
    [InlineData("""{"type":"relay:paths","payload":{"\ud800":1,"relay":"1","direct":1,"turn":0}}""")]
    public void A_wrong_request_is_answered_with_an_error_and_goes_to_nobody(string request)
    {
        var (a, b) = (_relay.ConnectModule(), _relay.Connect());
        a.Take();
        b.Take();

        a.SendToRelay(request);

        Assert.Equal(["""{"cmd":"error","message":"The relay does not understand this request."}"""], a.Take());
        Assert.Empty(b.Take());
        Assert.Equal(1, _relay.Component.Counters.Unreadable);
    }

    [Fact]
    public void Paths_of_clients_are_summed_up_by_the_best_that_each_has()
    {
        SayPaths(relay: 5, direct: 1, turn: 1, roundTrip: "10");
        SayPaths(relay: 5, direct: 0, turn: 1, roundTrip: "30");
        SayPaths(relay: 5, direct: 0, turn: 0, roundTrip: "20.5");
        SayPaths(relay: 0, direct: 0, turn: 0, roundTrip: "null");
        SayPaths(relay: 0, direct: 0, turn: 0, roundTrip: "0");
        SayPaths(relay: 0, direct: 0, turn: 0, roundTrip: "0");
        _relay.ConnectModule();
        var gone = SayPaths(relay: 0, direct: 7, turn: 0, roundTrip: "1000");
        gone.Disconnect();

        Assert.Equal(new PathReport(1, 1, 1, TimeSpan.FromMilliseconds(20.5)), _relay.Component.Paths);
    }

    [Fact]
    public void A_room_that_nobody_is_in_any_more_is_made_again()
    {
        var (a, b) = (_relay.ConnectModule(), _relay.Connect());
        a.Take();
        b.Take();

        a.SendToRelay("""{"type":"room:join","payload":{"roomCode":"k7qf-3mxa","create":true}}""");
        b.SendToRelay("""{"type":"room:join","payload":{"roomCode":"K7QF-3MXA"}}""");

        Assert.Equal(["""{"type":"room:joined","roomCode":"K7QF-3MXA"}""", Joined(b)], a.Take());
        Assert.Contains("""{"type":"room:joined","roomCode":"K7QF-3MXA"}""", b.Take());
    }

    [Fact]
    public void Clients_that_make_the_same_room_at_two_relays_meet_in_it()
    {
        var other = _network.Start(1);
        _network.RunFor(TimeSpan.FromSeconds(3));
        var (a, b) = (_relay.ConnectModule(), other.ConnectModule());
        _network.RunFor(Moment);
        a.Take();
        b.Take();

        a.SendToRelay("""{"type":"room:join","roomCode":"K7QF-3MXA","create":true}""");
        b.SendToRelay("""{"type":"room:join","roomCode":"K7QF-3MXA","create":true}""");
        _network.RunFor(Moment);
        a.SendToRelay("""{"type":"chat"}""");
        _network.RunFor(Moment);

        const string joined = """{"type":"room:joined","roomCode":"K7QF-3MXA"}""";
        Assert.Equal([joined, $$"""{"type":"peer:joined","peerId":"{{b.Id}}","client":1}"""], a.Take());
        Assert.Equal(
            [joined, $$"""{"type":"peer:joined","peerId":"{{a.Id}}","client":1}""", $$"""{"type":"chat","fromPeerId":"{{a.Id}}"}"""],
            b.Take());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Relays_spare_the_clients_that_got_a_broadcast_directly(bool isInRoom)
    {
        var other = _network.Start(1);
        _network.RunFor(TimeSpan.FromSeconds(3));
        FakeClient[] clients =
        [
            _relay.ConnectModule(), _relay.ConnectModule(), _relay.ConnectModule(), _relay.Connect(), other.ConnectModule(),
            other.ConnectModule(), other.Connect(),
        ];
        foreach (var client in clients)
        {
            if (isInRoom)
                client.SendToRelay("""{"type":"room:join","roomCode":"ROOM","create":true}""");

            _network.RunFor(Moment);
        }

        foreach (var client in clients)
            client.Take();

        // The ids of clients without the module change nothing, because they cannot have got the message directly.
        var direct = string.Join("\",\"", new[] { 1, 3, 4, 6 }.Select(index => clients[index].Id));
        clients[0].SendToRelay($$"""{"type":"stroke","directPeerIds":["{{direct}}"],"x":1}""");
        _network.RunFor(Moment);

        var stroke = $$"""{"type":"stroke","x":1,"fromPeerId":"{{clients[0].Id}}"}""";
        Assert.Equal([[], [], [stroke], [stroke], [], [stroke], [stroke]], clients.Select(client => client.Take()));
        Assert.Equal((1, 1), (_relay.Component.Counters.Direct, other.Component.Counters.Direct));
    }

    private FakeClient SayPaths(int relay, int direct, int turn, string roundTrip)
    {
        var client = _relay.ConnectModule();
        client.SendToRelay(
            $$"""{"type":"relay:paths","payload":{"roundTrip":{{roundTrip}},"relay":{{relay}},"direct":{{direct}},"turn":{{turn}} } }""");
        return client;
    }
}
