using System.Text;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Relaying;
using HyperToken.Rooms.Wire;
using static HyperToken.Overlay.Tests.Relaying.RelayComponentTests;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>Several relays that form one network.</summary>
public sealed class FederationTests
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(300);
    private readonly VirtualNetwork _network = VirtualNetwork.ForRelays();

    [Fact]
    public void Clients_hear_of_those_at_other_relays()
    {
        var (x, y) = (_network.Start(0), _network.Start(1));
        var (a, b) = (x.Connect(), y.Connect());
        _network.RunFor(Moment);

        Assert.Contains(Joined(b), a.Take());
        Assert.Contains(Joined(a), b.Take());
        var c = x.Connect();
        Assert.Equal([$$"""{"type":"welcome","peerId":"{{c.Id}}","clientCount":3}""", Joined(a), Joined(b)], c.Take());

        b.Disconnect();
        _network.RunFor(Moment);
        Assert.Equal([Left(b)], c.Take());
    }

    [Fact]
    public void A_relay_that_comes_late_learns_who_is_there()
    {
        var x = _network.Start(0);
        var clients = Enumerable.Range(0, 10).Select(_ => x.Connect()).ToArray();
        _network.RunFor(TimeSpan.FromSeconds(5));

        var late = _network.Start(1).Connect();
        _network.RunFor(TimeSpan.FromSeconds(3));

        Assert.Equal(clients.Select(Joined).Order(), late.Take().Skip(1).Order());
        Assert.Equal([Joined(late)], clients[0].Take().TakeLast(1));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void Of_a_relay_with_too_many_clients_some_are_remembered_and_its_roster_is_asked_for_once(int maxRemoteClients)
    {
        var network = VirtualNetwork.ForRelays(settings: new RelaySettings { MaxRemoteClients = maxRemoteClients });
        var x = network.Start(0);
        for (var i = 0; i < 5; i++)
            x.Connect();
        network.RunFor(TimeSpan.FromSeconds(5));

        var late = network.Start(1);
        network.RunFor(TimeSpan.FromSeconds(10));

        Assert.Equal(maxRemoteClients, late.Component.RemoteClients);
        Assert.Equal(1, late.SentToRelays);
    }

    [Fact]
    public void Broadcasts_reach_every_client_once_and_in_order_although_the_overlay_mixes_them_up()
    {
        var relays = Enumerable.Range(0, 3).Select(index => _network.Start((ulong)index)).ToArray();
        var clients = relays.SelectMany(relay => new[] { relay.Connect(), relay.Connect() }).ToArray();
        _network.RunFor(TimeSpan.FromSeconds(3));
        foreach (var client in clients)
            client.Take();

        for (var i = 0; i < 200; i++)
        {
            foreach (var client in clients)
                client.SendToRelay($$"""{"type":"count","payload":{{i}}}""");
            _network.RunFor(TimeSpan.FromMilliseconds(2));
        }

        _network.RunFor(Moment);
        foreach (var client in clients)
        {
            var heard = client.Take();
            foreach (var sender in clients)
            {
                var expected = sender == client
                    ? []
                    : Enumerable.Range(0, 200).Select(i => $$"""{"type":"count","payload":{{i}},"fromPeerId":"{{sender.Id}}"}""");
                Assert.Equal(expected, heard.Where(message => message.Contains(sender.Id, StringComparison.Ordinal)));
            }
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(30)]
    public void A_message_for_one_client_arrives_once_and_in_order_whatever_is_lost_on_the_way(int lossPercent)
    {
        _network.LossPercent = lossPercent;
        var (x, y) = (_network.Start(0), _network.Start(1));
        var (a, b) = (x.Connect(), y.Connect());

        // The id is enough to route to the client. This relay does not know the other relay yet.
        for (var i = 0; i < 100; i++)
        {
            a.SendToRelay($$"""{"targetPeerId":"{{b.Id}}","payload":{{i}}}""");
            if (i % 10 == 0)
                _network.RunFor(TimeSpan.FromMilliseconds(20));
        }

        _network.RunFor(TimeSpan.FromSeconds(30));
        Assert.Equal(
            Enumerable.Range(0, 100).Select(i => $$"""{"targetPeerId":"{{b.Id}}","payload":{{i}},"fromPeerId":"{{a.Id}}"}"""),
            b.Take().Where(message => message.Contains("payload", StringComparison.Ordinal)));
        Assert.Equal(0, x.Component.Counters.LettersLost);
    }

    [Fact]
    public void A_message_for_one_client_does_not_hold_up_the_broadcasts_after_it()
    {
        var (x, y) = (_network.Start(0), _network.Start(1));
        var (a, b) = (x.Connect(), y.Connect());
        _network.RunFor(TimeSpan.FromSeconds(2));
        b.Take();

        a.SendToRelay($$"""{"targetPeerId":"{{b.Id}}"}""");
        a.SendToRelay("""{"type":"to all"}""");
        _network.RunFor(Moment);

        Assert.Contains($$"""{"type":"to all","fromPeerId":"{{a.Id}}"}""", b.Take());
    }

    [Fact]
    public void Rooms_span_relays_also_a_moment_after_they_were_made()
    {
        var (x, y) = (_network.Start(0), _network.Start(1));
        var (a, b, outside) = (x.Connect(), y.Connect(), y.Connect());
        _network.RunFor(TimeSpan.FromSeconds(2));
        a.Take();
        b.Take();
        outside.Take();

        a.SendToRelay("""{"type":"room:create"}""");
        var code = CodeIn(Assert.Single(a.Take()));
        b.SendToRelay($$"""{"type":"room:join","roomCode":"{{code}}"}""");
        b.SendToRelay("""{"type":"hello"}""");
        _network.RunFor(2 * Moment);

        Assert.Equal([Joined(a), $$"""{"type":"room:joined","roomCode":"{{code}}"}"""], b.Take());
        Assert.Equal([Joined(b), $$"""{"type":"hello","fromPeerId":"{{b.Id}}"}"""], a.Take());
        a.SendToRelay("""{"type":"hello back"}""");
        _network.RunFor(Moment);
        Assert.Equal([$$"""{"type":"hello back","fromPeerId":"{{a.Id}}"}"""], b.Take());

        a.Disconnect();
        _network.RunFor(Moment);
        Assert.Equal([Left(a)], b.Take());
        Assert.Equal([Left(a), Left(b)], outside.Take());
    }

    [Fact]
    public void A_message_that_is_too_long_for_other_relays_is_refused_and_holds_up_nobody()
    {
        var network = VirtualNetwork.ForRelays(settings: new RelaySettings { MaxPayloadBytes = 1024 });
        var (x, y) = (network.Start(0), network.Start(1));
        var (a, b, c) = (x.Connect(), y.Connect(), x.Connect());
        network.RunFor(TimeSpan.FromSeconds(2));
        foreach (var client in new[] { a, b, c })
            client.Take();

        var text = new string('x', 900);
        a.SendToRelay($$"""{"type":"p2p","targetPeerId":"{{b.Id}}","payload":"{{text}}"}""");
        a.SendToRelay($$"""{"type":"all","payload":"{{text}}"}""");
        a.SendToRelay($$"""{"type":"p2p","targetPeerId":"{{b.Id}}","payload":1}""");
        network.RunFor(Moment);

        Assert.Contains("\"payload\":1,", Assert.Single(b.Take()));
        Assert.StartsWith("""{"type":"all",""", Assert.Single(c.Take()));
        Assert.All(
            a.Take(),
            told => Assert.Matches(
                """^\{"cmd":"error","message":"The message is too long for clients of other relays: 9\d\d bytes; allowed: 824\."\}$""",
                told));
        Assert.Equal(2, x.Component.Counters.LettersLost);
    }

    [Fact]
    public void A_message_that_is_longer_than_all_that_may_wait_for_a_relay_should_arrive_after_earlier_ones()
    {
        var network = VirtualNetwork.ForRelays(settings: new RelaySettings { MaxWaitingBytes = 1024 });
        var (a, b) = (network.Start(0).Connect(), network.Start(1).Connect());
        network.RunFor(TimeSpan.FromSeconds(2));
        b.Take();

        foreach (var payload in (string[])["first", "second", new string('x', 10_000)])
            a.SendToRelay($$"""{"payload":"{{payload}}","targetPeerId":"{{b.Id}}"}""");

        network.RunFor(TimeSpan.FromSeconds(1));
        Assert.Collection(
            b.Take(),
            message => Assert.Contains("first", message, StringComparison.Ordinal),
            message => Assert.Contains("second", message, StringComparison.Ordinal),
            message => Assert.Contains("xxx", message, StringComparison.Ordinal));
    }

    [Fact]
    public void A_message_that_is_too_long_for_a_relay_not_known_yet_should_be_refused_and_counted()
    {
        var x = VirtualNetwork.ForRelays(settings: new RelaySettings { MaxPayloadBytes = 1024 }).Start(0);
        var a = x.Connect();
        a.Take();

        a.SendToRelay($$"""{"targetPeerId":"{{ClientId.Create(PeerId.Derive(7, 1), 1)}}","payload":"{{new string('x', 900)}}"}""");

        Assert.Contains("too long", Assert.Single(a.Take()), StringComparison.Ordinal);
        Assert.Equal(1, x.Component.Counters.TooLong);
    }

    [Fact]
    public void Messages_of_a_relay_that_has_crashed_and_started_again_in_the_same_peer_should_arrive()
    {
        for (ulong seed = 1; seed <= 20; seed++)
        {
            var network = VirtualNetwork.ForRelays(seed);
            var (x, y) = (network.Start(0), network.Start(1));
            var (a, b) = (x.Connect(), y.Connect());
            network.RunFor(TimeSpan.FromSeconds(2));

            // This message may arrive after the farewell.
            a.SendToRelay($$"""{"type":"before","targetPeerId":"{{b.Id}}"}""");
            x.Component.Leave(network.Now, x);
            network.Kill(x);
            network.RunFor(Moment);
            network.Start(0).Connect().SendToRelay($$"""{"type":"after","targetPeerId":"{{b.Id}}"}""");
            network.RunFor(TimeSpan.FromSeconds(4));

            Assert.Single(b.Take(), message => message.Contains("after", StringComparison.Ordinal));
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1000)]
    public void Nobody_gets_a_message_of_a_client_he_has_not_heard_of(int haste)
    {
        for (ulong seed = 1; seed <= 50; seed++)
        {
            var network = VirtualNetwork.ForRelays(seed);
            var (x, y) = (network.Start(0), network.Start(1));
            var b = y.Connect();
            network.RunFor(TimeSpan.FromSeconds(2));
            b.Take();

            var a = x.Connect();
            network.RunFor(TimeSpan.FromMicroseconds(haste));
            for (var i = 0; i < 3; i++)
                a.SendToRelay($$"""{"type":"p2p","targetPeerId":"{{b.Id}}","payload":{{i}}}""");
            network.RunFor(TimeSpan.FromSeconds(1));

            var heard = b.Take();
            Assert.Equal(Joined(a), heard[0]);
            Assert.Equal(["0", "1", "2"], heard.Skip(1).Select(message => message.Split("\"payload\":")[1][..1]));
        }
    }

    [Fact]
    public void Messages_wait_for_news_of_their_senders_only_for_so_long()
    {
        var early = new EarlyLetters();
        early.Add(new Letters { Sequence = 1, Version = 5 }, new Instant(2_000));
        early.Add(new Letters { Sequence = 2, Version = 4 }, new Instant(3_000));
        Assert.Null(early.DequeueReady(version: 4, new Instant(1_999)));
        Assert.Equal(new Instant(2_000), early.NextDeadline);

        Assert.Equal(1ul, early.DequeueReady(version: 4, new Instant(2_000))?.Sequence);
        Assert.Equal(2ul, early.DequeueReady(version: 4, new Instant(2_000))?.Sequence);
        Assert.Equal(Instant.Never, early.NextDeadline);
    }

    [Fact]
    public void A_client_that_joins_a_room_before_its_relay_knows_it_enters_once_the_room_is_announced()
    {
        var (x, y) = (_network.Start(0), _network.Start(1));
        var (a, b) = (x.Connect(), y.Connect());
        _network.RunFor(TimeSpan.FromSeconds(2));
        a.Take();
        b.Take();

        _network.Latency = TimeSpan.FromSeconds(2.5);
        a.SendToRelay("""{"type":"room:create"}""");
        var code = CodeIn(Assert.Single(a.Take()));
        b.SendToRelay($$"""{"type":"room:join","roomCode":"{{code}}"}""");
        _network.RunFor(TimeSpan.FromSeconds(20));

        Assert.Contains($$"""{"type":"room:joined","roomCode":"{{code}}"}""", b.Take());
    }

    [Fact]
    public void Messages_that_overflow_the_queue_of_a_pending_join_are_dropped_and_counted()
    {
        var (x, _) = (_network.Start(0), _network.Start(1));
        var a = x.Connect();
        _network.RunFor(TimeSpan.FromSeconds(2));

        a.SendToRelay("""{"type":"room:join","roomCode":"AAAA-AAAA"}""");
        for (var i = 0; i < 4; i++)
            a.SendToRelay("""{"type":"chat"}""".PadRight(500_000));

        Assert.Equal(2, x.Component.Counters.MeanwhileDropped);
    }

    [Fact]
    public void Nobody_enters_a_room_that_no_relay_knows()
    {
        var (x, y) = (_network.Start(0), _network.Start(1));
        var (a, b) = (x.Connect(), y.Connect());
        _network.RunFor(TimeSpan.FromSeconds(2));
        a.Take();
        b.Take();

        a.SendToRelay("""{"type":"room:join","roomCode":"AAAA-AAAA"}""");
        a.SendToRelay("""{"type":"to all"}""");
        _network.RunFor(TimeSpan.FromSeconds(4));

        Assert.Equal(["""{"type":"room:error","message":"Room not found"}"""], a.Take());
        Assert.Equal([$$"""{"type":"to all","fromPeerId":"{{a.Id}}"}"""], b.Take());
    }

    [Fact]
    public void When_a_relay_dies_its_clients_are_gone_within_seconds_and_when_it_returns_they_are_back()
    {
        var (x, y) = (_network.Start(0), _network.Start(1));
        var (a, b) = (x.Connect(), y.Connect());
        _network.RunFor(TimeSpan.FromSeconds(2));
        a.Take();

        _network.Kill(y);
        _network.RunFor(TimeSpan.FromSeconds(7));
        Assert.Equal([Left(b)], a.Take());
        Assert.Equal(0, x.Component.Relays);

        var again = _network.Start(1, incarnation: 2).Connect();
        _network.RunFor(TimeSpan.FromSeconds(2));
        Assert.Equal([Joined(again)], a.Take());
    }

    [Fact]
    public void A_relay_that_stood_still_itself_takes_nobody_for_gone()
    {
        var (x, y) = (_network.Start(0), _network.Start(1));
        var (a, _) = (x.Connect(), y.Connect());
        _network.RunFor(TimeSpan.FromSeconds(2));
        a.Take();

        // The messages that the other relay has sent meanwhile arrive after this.
        x.Component.Advance(_network.Now + TimeSpan.FromMinutes(1), x);
        _network.RunFor(TimeSpan.FromMinutes(2));

        Assert.Empty(a.Take());
    }

    [Fact]
    public void A_relay_that_leaves_in_order_takes_its_clients_with_it_at_once()
    {
        var (x, y) = (_network.Start(0), _network.Start(1));
        var (a, b) = (x.Connect(), y.Connect());
        _network.RunFor(TimeSpan.FromSeconds(2));
        a.Take();

        y.Component.Leave(_network.Now, y);
        _network.Kill(y);
        _network.RunFor(Moment);

        Assert.Equal([Left(b)], a.Take());
    }

    [Fact]
    public void Above_the_limit_clients_hear_of_those_at_their_own_relay_only()
    {
        var network = VirtualNetwork.ForRelays(settings: new RelaySettings { MaxPresence = 3 });
        var (x, y) = (network.Start(0), network.Start(1));
        var a = x.Connect();
        var others = Enumerable.Range(0, 5).Select(_ => y.Connect()).ToArray();
        network.RunFor(TimeSpan.FromSeconds(2));

        Assert.Equal(2, a.Take().Count(message => message.Contains("peer:joined", StringComparison.Ordinal)));
        Assert.Equal(3, x.Component.Counters.PresenceWithheld);
        Assert.Equal(5, x.Component.RemoteClients);

        a.SendToRelay($$"""{"targetPeerId":"{{others[^1].Id}}"}""");
        network.RunFor(Moment);
        Assert.Contains(others[^1].Take(), message => message.Contains(a.Id, StringComparison.Ordinal));
    }

    [Fact]
    public void Whether_a_remote_client_is_announced_is_decided_when_it_connects()
    {
        var network = VirtualNetwork.ForRelays(settings: new RelaySettings { MaxPresence = 2 });
        var (x, y) = (network.Start(0), network.Start(1));
        var a = x.Connect();
        var told = y.Connect();
        network.RunFor(TimeSpan.FromSeconds(2));
        y.Connect();
        network.RunFor(TimeSpan.FromSeconds(2));

        Assert.Equal([Joined(a), Joined(told)], x.Connect().Take().Skip(1));
        told.Disconnect();
        a.Disconnect();
        network.RunFor(TimeSpan.FromSeconds(2));
        Assert.Single(x.Connect().Take(), message => message.Contains("peer:joined", StringComparison.Ordinal));
    }

    [Fact]
    public void A_client_and_a_peer_that_is_no_relay_write_to_each_other()
    {
        var x = _network.Start(0);
        var a = x.Connect();
        a.Take();
        var peer = PeerId.Derive(9, 9);
        Assert.Equal(x.Id.Prefix, ClientLetter.HomeOf(a.Id).Prefix);

        var letter = ClientLetter.Write(a.Id, "question", "how are you?"u8.ToArray());
        x.Component.Hear(
            new EnvelopeBody(peer, 1, EnvelopeBody.FirstDirectSequence, 0, RelayComponent.MessageType, letter, x.Id), _network.Now, x);
        a.SendToRelay($$"""{"type":"answer","targetPeerId":"{{peer}}"}""");

        Assert.Equal([$$"""{"type":"question","payload":"how are you?","targetPeerId":"{{a.Id}}","fromPeerId":"{{peer}}"}"""], a.Take());
        Assert.Equal([$$"""{{a.Id}} to {{peer}}: answer {"type":"answer","targetPeerId":"{{peer}}"}"""], x.SentToPeers);
    }

    [Fact]
    public void Peers_that_are_no_relays_are_heard_and_cannot_pose_as_clients_or_relays()
    {
        var x = _network.Start(0);
        var a = x.Connect();
        a.Take();
        var peer = PeerId.Derive(9, 9);
        Hear(1, "line", "hello");
        Hear(2, "data", """{"x":[1,2]}""");
        Hear(3, "peer:left", "hello");
        Hear(4, "chat", """{"type":"chat"}""", clientId: a.Id);
        Hear(5, ClaimConflict.MessageType, "hello");
        _network.RunFor(Moment);

        Assert.Equal(
            [
                $$"""{"type":"line","payload":"hello","fromPeerId":"{{peer}}"}""",
                $$"""{"type":"data","payload":{"x":[1,2]},"fromPeerId":"{{peer}}"}""",
            ],
            a.Take());
        Assert.Equal(2, x.Component.Counters.Refused);

        void Hear(ulong sequence, string type, string payload, string? clientId = null)
        {
            _network.Latency = TimeSpan.FromMicroseconds(1);
            _network.Broadcast(
                from: null, new EnvelopeBody(peer, 1, sequence, 0, type, Encoding.UTF8.GetBytes(payload), ClientId: clientId));
            _network.RunFor(TimeSpan.FromMilliseconds(1));
        }
    }
}
