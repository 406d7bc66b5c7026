using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>Clients that reconnect after their connection broke.</summary>
public sealed class SessionTests
{
    private readonly VirtualNetwork _network = VirtualNetwork.ForRelays();
    private readonly RelayMachine _relay;
    private readonly FakeClient _witness;

    public SessionTests()
    {
        _relay = _network.Start(0);
        _witness = _relay.Connect();
    }

    [Fact]
    public void A_client_that_comes_back_is_the_same_and_gets_what_it_has_missed()
    {
        var before = _relay.Connect("session");
        before.SendToRelay("""{"type":"room:create"}""");
        var code = before.Client.Room!;
        var member = _relay.Connect();
        member.SendToRelay($$"""{"type":"room:join","roomCode":"{{code}}"}""");
        member.Take();
        _witness.Take();

        before.Lose();
        member.SendToRelay("""{"type":"news"}""");
        member.SendToRelay($$"""{"type":"p2p","targetPeerId":"{{before.Id}}"}""");
        _network.RunFor(TimeSpan.FromSeconds(20));
        var after = _relay.Connect("session");

        Assert.Equal((before.Id, code), (after.Id, after.Client.Room));
        var told = after.Take();
        Assert.Equal($$"""{"type":"welcome","peerId":"{{after.Id}}","clientCount":3,"resumed":true}""", told[0]);
        Assert.Equal(
            [
                $$"""{"type":"room:joined","roomCode":"{{code}}"}""",
                $$"""{"type":"news","fromPeerId":"{{member.Id}}"}""",
                $$"""{"type":"p2p","targetPeerId":"{{after.Id}}","fromPeerId":"{{member.Id}}"}""",
            ],
            told[^3..]);
        Assert.Empty(member.Take());
        Assert.Empty(_witness.Take());

        after.SendToRelay("""{"type":"answer"}""");
        Assert.Equal([$$"""{"type":"answer","fromPeerId":"{{before.Id}}"}"""], member.Take());
    }

    [Fact]
    public void A_client_that_stays_away_has_left()
    {
        var away = _relay.Connect("session");
        _witness.Take();
        away.Lose();
        _network.RunFor(TimeSpan.FromSeconds(31));

        Assert.Equal([$$"""{"type":"peer:left","peerId":"{{away.Id}}"}"""], _witness.Take());
        Assert.NotEqual(away.Id, _relay.Connect("session").Id);
    }

    [Theory]
    [InlineData(null, 30)]
    [InlineData("session", 0)]
    public void Without_a_session_or_a_time_limit_a_client_has_left_at_once(string? session, int limit)
    {
        var relay = VirtualNetwork.ForRelays(settings: new RelaySettings { ResumeLimit = TimeSpan.FromSeconds(limit) }).Start(0);
        var (witness, lost) = (relay.Connect(), relay.Connect(session));
        witness.Take();
        lost.Lose();
        Assert.Equal([$$"""{"type":"peer:left","peerId":"{{lost.Id}}"}"""], witness.Take());
    }

    [Fact]
    public void A_client_that_reconnects_before_its_disconnect_is_noticed_takes_over_its_own_session()
    {
        var before = _relay.Connect("session");
        var after = _relay.Connect("session");
        Assert.Same(before, after.Replaced);
        Assert.Equal(before.Id, after.Id);
        Assert.Equal(2, _relay.Component.Clients);
    }

    [Fact]
    public void The_backlog_of_a_disconnected_client_should_be_bounded()
    {
        var away = _relay.Connect("session");
        away.Lose();
        var text = new string('x', 1000);
        for (var i = 0; i < 1000; i++)
            _witness.SendToRelay($$"""{"type":"{{text}}"}""");

        Assert.InRange(_relay.Component.Counters.AwayDropped, 700, 800);
        Assert.Equal(away.Id, _relay.Connect("session").Id);

        away.Lose();
        for (var i = 0; i < 1000; i++)
            _witness.SendToRelay($$"""{"type":"{{text}}","targetPeerId":"{{away.Id}}"}""");

        // Targeted messages must not be dropped, so the relay ends the session instead.
        Assert.NotEqual(away.Id, _relay.Connect("session").Id);
    }

    [Fact]
    public void A_welcome_names_relays_that_have_an_address()
    {
        var network = VirtualNetwork.ForRelays(settings: new RelaySettings { Address = "wss://relay.example" });
        var (first, _) = (network.Start(0), network.Start(1));
        network.RunFor(TimeSpan.FromSeconds(2));
        Assert.EndsWith(",\"relays\":[\"wss://relay.example\"]}", first.Connect().Take()[0], StringComparison.Ordinal);
    }

    [Fact]
    public void Welcomes_name_the_other_relays_in_changing_order_so_that_clients_spread_over_them()
    {
        var network = VirtualNetwork.ForRelays();
        var relay = network.Start(0);
        network.Polled.Add(new RelayMachine(network, PeerId.Derive(7, 1), new RelaySettings { Address = "wss://one.example" }));
        network.Polled.Add(new RelayMachine(network, PeerId.Derive(7, 2), new RelaySettings { Address = "wss://two.example" }));
        network.RunFor(TimeSpan.FromSeconds(2));

        var lists = Enumerable.Range(0, 200).Select(_ => relay.Connect().Take()[0].Split("\"relays\":")[1]).CountBy(list => list).ToArray();
        Assert.Equal(
            ["[\"wss://one.example\",\"wss://two.example\"]}", "[\"wss://two.example\",\"wss://one.example\"]}"],
            lists.Select(list => list.Key).Order());
        Assert.All(lists, list => Assert.InRange(list.Value, 80, 120));
    }
}
